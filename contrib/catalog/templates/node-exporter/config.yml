name: Node exporter
description: Reports every node's hardware and kernel metrics to Prometheus.
category: Monitoring
