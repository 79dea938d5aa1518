x-drover:
  version: "12.3"
  questions:
    - variable: DATABASE
      label: Database
      description: Applies only at the first start.
      default: app
      required: true
      pattern: "[A-Za-z_][A-Za-z0-9_]*"
    - variable: DB_USER
      label: User
      description: Applies only at the first start.
      default: app
      required: true
      pattern: "[A-Za-z_][A-Za-z0-9_]*"
    - variable: PASSWORD
      label: Password
      description: Applies only at the first start.
      type: password
      generate: 32
    - variable: ROOT_PASSWORD
      label: Password of root
      description: Applies only at the first start.
      type: password
      generate: 32
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  mariadb:
    image: mariadb:12.3
    restart: unless-stopped
    stop_grace_period: 1m
    environment:
      MARIADB_DATABASE: ${DATABASE:-app}
      MARIADB_USER: ${DB_USER:-app}
      MARIADB_PASSWORD: ${PASSWORD:?}
      MARIADB_ROOT_PASSWORD: ${ROOT_PASSWORD:?}
      MARIADB_AUTO_UPGRADE: "1"
    volumes:
      - data:/var/lib/mysql
    healthcheck:
      test: [CMD, healthcheck.sh, --connect, --innodb_initialized]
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
