x-drover:
  version: "1.11"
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
      default: "false"
    - variable: REPLICAS
      label: Replicas
      type: int
      default: 2
      min: 1
      max: 100
      required: true

services:
  whoami:
    image: traefik/whoami:v1.11
    restart: unless-stopped
    read_only: true
    labels:
      io.drover.lb.whoami.host: ${HOST:?}
      io.drover.lb.whoami.port: "80"
      io.drover.lb.whoami.tls: ${TLS:-false}
      # The image has no program for a health check, so the nodes probe it. They do not use /health,
      # whose status any visitor can set.
      io.drover.health.http: 80/
    deploy:
      replicas: ${REPLICAS:-2}
      update_config:
        order: start-first
