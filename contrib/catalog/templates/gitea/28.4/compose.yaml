x-drover:
  version: "28.4"
  questions:
    - variable: HOST
      label: Host name
      description: Point this name at your nodes.
      type: hostname
      required: true
    - variable: DISABLE_REGISTRATION
      label: Only administrators create accounts
      type: boolean
      default: true
    - variable: SECRET_KEY
      label: Encryption key
      description: Do not change it after the first start.
      type: password
      generate: 32
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  gitea:
    image: gitea/gitea:28.4
    restart: unless-stopped
    environment:
      GITEA__actions__RUN_RETENTION_DAYS: "0" # by default, Gitea 28 deletes old runs of Actions
      GITEA__database__DB_TYPE: sqlite3
      GITEA__security__INSTALL_LOCK: "true"
      GITEA__security__SECRET_KEY: ${SECRET_KEY:?}
      GITEA__server__DISABLE_SSH: "true"
      GITEA__server__ROOT_URL: https://${HOST:?}/
      GITEA__service__DISABLE_REGISTRATION: ${DISABLE_REGISTRATION:-true}
    volumes:
      - data:/data
    healthcheck:
      test: [CMD, curl, -fsS, -o, /dev/null, "http://127.0.0.1:3000/api/healthz"]
      interval: 10s
      timeout: 5s
      start_period: 2m
    labels:
      io.drover.lb.gitea.host: ${HOST:?}
      io.drover.lb.gitea.port: "3000"
      io.drover.lb.gitea.tls: redirect
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

volumes:
  data:
