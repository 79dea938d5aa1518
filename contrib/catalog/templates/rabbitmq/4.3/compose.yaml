x-drover:
  version: "4.3"
  questions:
    - variable: BROKER_USER
      label: Administrator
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
  rabbitmq:
    image: rabbitmq:4.3-management-alpine
    restart: unless-stopped
    stop_grace_period: 1m
    hostname: rabbitmq # RabbitMQ names its data directory after it
    environment:
      RABBITMQ_DEFAULT_USER: ${BROKER_USER:-app}
      RABBITMQ_DEFAULT_PASS: ${PASSWORD:?}
    volumes:
      - data:/var/lib/rabbitmq
    healthcheck:
      test: [CMD, nc, -z, 127.0.0.1, "5672"]
      interval: 10s
      timeout: 5s
      start_period: 2m
    labels:
      io.drover.metrics: "15692"
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

networks:
  default:
    attachable: true

volumes:
  data:
