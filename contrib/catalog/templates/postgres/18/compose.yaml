x-drover:
  version: "18"
  upgrade_from: ">=18 <19"
  questions:
    - variable: DATABASE
      label: Database
      description: Applies only at the first start.
      default: app
      required: true
      pattern: "[A-Za-z_][A-Za-z0-9_]*"
    - variable: DB_USER
      label: Superuser
      description: Applies only at the first start.
      default: app
      required: true
      pattern: "[A-Za-z_][A-Za-z0-9_]*"
    - variable: PASSWORD
      label: Password
      description: Applies only at the first start.
      type: password
      generate: 32
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  postgres:
    image: postgres:18
    restart: unless-stopped
    stop_grace_period: 1m
    shm_size: 256m
    environment:
      POSTGRES_DB: ${DATABASE:-app}
      POSTGRES_USER: ${DB_USER:-app}
      POSTGRES_PASSWORD: ${PASSWORD:?}
    volumes:
      - data:/var/lib/postgresql
    healthcheck:
      test: [CMD-SHELL, 'pg_isready -q -h 127.0.0.1 -U "$$POSTGRES_USER" -d "$$POSTGRES_DB"']
      interval: 10s
      timeout: 5s
      start_period: 2m
    labels:
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

networks:
  default:
    attachable: true

volumes:
  data:
