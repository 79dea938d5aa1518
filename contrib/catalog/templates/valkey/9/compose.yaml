x-drover:
  version: "9"
  questions:
    - variable: PASSWORD
      label: Password
      type: password
      generate: 32
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  valkey:
    image: valkey/valkey:9-alpine
    restart: unless-stopped
    # The image's entrypoint drops root's privileges only for the command valkey-server.
    command:
      - sh
      - -c
      - exec docker-entrypoint.sh valkey-server --appendonly yes --requirepass "$$PASSWORD"
    environment:
      PASSWORD: ${PASSWORD:?}
    volumes:
      - data:/data
    healthcheck:
      test: [CMD-SHELL, 'valkey-cli --no-auth-warning -a "$$PASSWORD" ping | grep -q PONG']
      interval: 10s
      timeout: 5s
      start_period: 1m
    labels:
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

networks:
  default:
    attachable: true

volumes:
  data:
