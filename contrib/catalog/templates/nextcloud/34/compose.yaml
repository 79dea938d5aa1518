x-drover:
  version: "34"
  upgrade_from: ">=33 <35"
  questions:
    - variable: HOST
      label: Host name
      description: Point this name at your nodes.
      type: hostname
      required: true
    - variable: ADMIN_USER
      label: Administrator
      description: Applies only at the first start.
      default: admin
      required: true
      pattern: "[A-Za-z_][A-Za-z0-9_]*"
    - variable: ADMIN_PASSWORD
      label: Password of the administrator
      description: Applies only at the first start.
      type: password
      generate: 32
    - variable: DB_PASSWORD
      label: Database password
      description: Applies only at the first start.
      type: password
      generate: 32
    - variable: CRON
      label: Run background jobs every five minutes
      type: boolean
      default: true
      profile: cron
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  nextcloud:
    image: &image nextcloud:34-apache
    restart: unless-stopped
    depends_on:
      db:
        condition: service_healthy
    environment: &environment
      POSTGRES_HOST: db
      POSTGRES_DB: nextcloud
      POSTGRES_USER: nextcloud
      POSTGRES_PASSWORD: ${DB_PASSWORD:?}
      NEXTCLOUD_ADMIN_USER: ${ADMIN_USER:-admin}
      NEXTCLOUD_ADMIN_PASSWORD: ${ADMIN_PASSWORD:?}
      NEXTCLOUD_TRUSTED_DOMAINS: ${HOST:?}
      # The image reads the trusted domains only at the first start. Nextcloud always trusts this host.
      OVERWRITEHOST: ${HOST:?}
      OVERWRITEPROTOCOL: https
      OVERWRITECLIURL: https://${HOST:?}
    volumes:
      - files:/var/www/html
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://127.0.0.1/status.php"]
      interval: 10s
      timeout: 5s
      start_period: 10m
    labels:
      io.drover.lb.nextcloud.host: ${HOST:?}
      io.drover.lb.nextcloud.port: "80"
      io.drover.lb.nextcloud.tls: redirect
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}
      io.drover.snapshot.group: nextcloud

  cron:
    image: *image
    profiles: [cron]
    restart: unless-stopped
    entrypoint: /cron.sh
    depends_on:
      nextcloud:
        condition: service_healthy
    environment: *environment
    volumes:
      - files:/var/www/html

  db:
    image: postgres:18
    restart: unless-stopped
    stop_grace_period: 1m
    environment:
      POSTGRES_DB: nextcloud
      POSTGRES_USER: nextcloud
      POSTGRES_PASSWORD: ${DB_PASSWORD:?}
    volumes:
      - db:/var/lib/postgresql
    healthcheck:
      test: [CMD-SHELL, 'pg_isready -q -h 127.0.0.1 -U "$$POSTGRES_USER" -d "$$POSTGRES_DB"']
      interval: 10s
      timeout: 5s
      start_period: 2m
    labels:
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}
      io.drover.snapshot.group: nextcloud

volumes:
  files:
  db:
