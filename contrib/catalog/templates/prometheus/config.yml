name: Prometheus and Grafana
description: Collects and charts the metrics of all nodes and of labeled containers.
category: Monitoring
