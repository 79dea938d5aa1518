# Scrapes every node of a drover cluster, and every container with the label io.drover.metrics.
# Replace the addresses with those of one or more nodes that have metrics_listen set.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: drover
    http_sd_configs: &nodes
      - url: http://10.0.0.1:9323/targets
    relabel_configs:
      - source_labels: [__meta_drover_kind]
        regex: node
        action: keep

  - job_name: containers
    http_sd_configs: *nodes
    relabel_configs:
      - source_labels: [__meta_drover_kind]
        regex: container
        action: keep
