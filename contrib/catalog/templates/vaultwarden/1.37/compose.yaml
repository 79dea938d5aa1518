x-drover:
  version: "1.37"
  questions:
    - variable: HOST
      label: Host name
      description: Point this name at your nodes.
      type: hostname
      required: true
    - variable: SIGNUPS_ALLOWED
      label: Anyone may create an account
      type: boolean
      default: false
    - variable: ADMIN_TOKEN
      label: Token for /admin
      description: A token, or its Argon2 hash from "vaultwarden hash". By default, a random token is generated.
      type: password
      generate: 48
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  vaultwarden:
    image: vaultwarden/server:1.37.5
    restart: unless-stopped
    environment:
      DOMAIN: https://${HOST:?}
      SIGNUPS_ALLOWED: ${SIGNUPS_ALLOWED:-false}
      ADMIN_TOKEN: ${ADMIN_TOKEN:?}
    volumes:
      - data:/data
    healthcheck:
      test: [CMD, /healthcheck.sh]
      interval: 10s
      timeout: 5s
      start_period: 1m
    labels:
      io.drover.lb.vaultwarden.host: ${HOST:?}
      io.drover.lb.vaultwarden.port: "80"
      io.drover.lb.vaultwarden.tls: redirect
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

volumes:
  data:
