x-drover:
  version: "1.12"

services:
  node-exporter:
    image: prom/node-exporter:v1.12.1
    restart: unless-stopped
    read_only: true
    hostname: "{{.Node.Hostname}}" # reported as nodename
    command:
      - --path.rootfs=/host
      - --path.procfs=/host/proc
      - --path.sysfs=/host/sys
      # These would report the container's network instead of the node's.
      - --no-collector.netdev
      - --no-collector.netstat
      - --no-collector.sockstat
    volumes:
      - /:/host:ro,rslave
    healthcheck:
      test: [CMD, wget, -q, -O, /dev/null, "http://127.0.0.1:9100/"]
      interval: 10s
      timeout: 5s
      start_period: 1m
    labels:
      io.drover.metrics: "9100"
    deploy:
      mode: global
