x-drover:
  version: "3"
  questions:
    - variable: HOST
      label: Host name
      description: Point this name at your nodes.
      type: hostname
      required: true
    - variable: USERS
      label: Users
      description: The output of "htpasswd -nB NAME"; the hash that it prints without -B does not work. Separate several users with commas.
      type: password
      required: true
      pattern: '[^:,\s]+:\$(2[aby]|[156])\$[^,\s]+(, *[^:,\s]+:\$(2[aby]|[156])\$[^,\s]+)*'
    - variable: HTTP_SECRET
      label: Key that signs the state of uploads
      type: password
      generate: 32
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  registry:
    image: registry:3
    restart: unless-stopped
    environment:
      REGISTRY_HTTP_SECRET: ${HTTP_SECRET:?}
      REGISTRY_HTTP_RELATIVEURLS: "true"
      REGISTRY_LOG_LEVEL: info
      REGISTRY_STORAGE_DELETE_ENABLED: "true"
      OTEL_TRACES_EXPORTER: none
    volumes:
      - data:/var/lib/registry
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:5000/v2/"]
      interval: 10s
      timeout: 5s
      start_period: 1m
    labels:
      io.drover.lb.registry.host: ${HOST:?}
      io.drover.lb.registry.port: "5000"
      io.drover.lb.registry.tls: redirect
      io.drover.lb.registry.users: ${USERS:?}
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

volumes:
  data:
