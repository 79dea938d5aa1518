x-drover:
  version: "2"
  questions:
    - variable: HOST
      label: Host name
      description: Point this name at your nodes.
      type: hostname
      required: true
    - variable: TLS
      label: HTTPS
      description: With "redirect", HTTP requests are redirected to HTTPS.
      type: enum
      options: [redirect, "true", "false"]
      default: redirect
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  uptime-kuma:
    image: louislam/uptime-kuma:2
    restart: unless-stopped
    environment:
      UPTIME_KUMA_DB_TYPE: sqlite
    volumes:
      - data:/app/data
    healthcheck:
      test: [CMD, extra/healthcheck]
      interval: 10s
      timeout: 5s
      start_period: 3m
    labels:
      io.drover.lb.uptime-kuma.host: ${HOST:?}
      io.drover.lb.uptime-kuma.port: "3001"
      io.drover.lb.uptime-kuma.tls: ${TLS:-redirect}
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

volumes:
  data:
