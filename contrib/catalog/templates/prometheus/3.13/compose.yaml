x-drover:
  version: "3.13"
  questions:
    - variable: HOST
      label: Host name of Grafana
      description: Point this name at your nodes.
      type: hostname
      required: true
    - variable: TLS
      label: HTTPS
      description: With "redirect", HTTP requests are redirected to HTTPS.
      type: enum
      options: [redirect, "true", "false"]
      default: redirect
    - variable: METRICS_ADDRESS
      label: Metrics address of a node
      description: Its address and the port of the setting metrics_listen, such as 10.0.0.1:9323.
      required: true
      pattern: '[A-Za-z0-9.-]+:[0-9]+'
    - variable: METRICS_ADDRESS_2
      label: Metrics address of a second node
      description: Prometheus uses it to find new targets while the first node is down.
      pattern: '[A-Za-z0-9.-]+:[0-9]+'
    - variable: RETENTION_DAYS
      label: Days to keep metrics
      type: int
      default: 15
      min: 1
      required: true
    - variable: ADMIN_PASSWORD
      label: Password of Grafana's user admin
      description: Applies only at the first start.
      type: password
      generate: 32
    - variable: SNAPSHOTS
      label: Snapshot schedule
      description: An interval such as 6h, cron fields, or "off".
      default: daily
      required: true

services:
  prometheus:
    image: prom/prometheus:v3.13.5
    restart: unless-stopped
    stop_grace_period: 1m
    command:
      - --config.file=/etc/prometheus/drover.yml
      - --storage.tsdb.path=/prometheus
      - --storage.tsdb.retention.time=${RETENTION_DAYS:-15}d
    configs:
      - source: prometheus
        target: /etc/prometheus/drover.yml
    volumes:
      - metrics:/prometheus
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9090/-/healthy"]
      interval: 10s
      timeout: 5s
      start_period: 5m
    labels:
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

  grafana:
    image: grafana/grafana:13.3
    restart: unless-stopped
    # Grafana needs its public URL for links in invitations and alerts. /run.sh is the image's entrypoint.
    entrypoint:
      - sh
      - -c
      - |
        if [ "$$TLS" = false ]; then scheme=http; else scheme=https; fi
        export GF_SERVER_ROOT_URL="$$scheme://$$GF_SERVER_DOMAIN/"
        exec /run.sh
    environment:
      TLS: ${TLS:-redirect}
      GF_SECURITY_ADMIN_PASSWORD: ${ADMIN_PASSWORD:?}
      GF_SERVER_DOMAIN: ${HOST:?}
    configs:
      - source: datasource
        target: /etc/grafana/provisioning/datasources/prometheus.yml
    volumes:
      - grafana:/var/lib/grafana
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:3000/api/health"]
      interval: 10s
      timeout: 5s
      start_period: 5m
    labels:
      io.drover.lb.grafana.host: ${HOST:?}
      io.drover.lb.grafana.port: "3000"
      io.drover.lb.grafana.tls: ${TLS:-redirect}
      io.drover.snapshot.schedule: ${SNAPSHOTS:-daily}

configs:
  prometheus:
    content: |
      global:
        scrape_interval: 15s
      scrape_configs:
        - job_name: drover
          http_sd_configs: &nodes
            - url: http://${METRICS_ADDRESS:?}/targets
            - url: http://${METRICS_ADDRESS_2:-${METRICS_ADDRESS}}/targets
          relabel_configs:
            - {source_labels: [__meta_drover_kind], regex: node, action: keep}
        - job_name: containers
          http_sd_configs: *nodes
          relabel_configs:
            - {source_labels: [__meta_drover_kind], regex: container, action: keep}
  datasource:
    content: |
      apiVersion: 1
      datasources:
        - name: Prometheus
          type: prometheus
          access: proxy
          url: http://prometheus:9090
          isDefault: true

volumes:
  metrics:
  grafana:
