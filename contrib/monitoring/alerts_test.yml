# promtool test rules alerts_test.yml
#
# Each rule has a series that must fire after its waiting time, and one that must not fire.
rule_files:
  - alerts.yml

tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="drover",node="a"}', values: 0x60}
      - {series: 'up{job="drover",node="b"}', values: 1x60}
    alert_rule_test:
      - {alertname: DroverNodeDown, eval_time: 0m}
      - alertname: DroverNodeDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: {job: drover, node: a, severity: critical}
            exp_annotations: {summary: "droverd on a does not respond."}

  - interval: 1m
    input_series:
      - {series: 'drover_engine_up{node="a"}', values: 0x60}
      - {series: 'drover_engine_up{node="b"}', values: 1x60}
    alert_rule_test:
      - {alertname: DroverEngineDown, eval_time: 0m}
      - alertname: DroverEngineDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations: {summary: "The Docker Engine on a does not respond."}

  - interval: 1m
    input_series:
      - {series: 'drover_state_saved{node="a"}', values: 0x60}
      - {series: 'drover_state_saved{node="b"}', values: 1x60}
    alert_rule_test:
      - {alertname: DroverStateNotSaved, eval_time: 0m}
      - alertname: DroverStateNotSaved
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations: {summary: "The state directory on a is not writable."}

  - interval: 1m
    input_series:
      - {series: 'drover_network_peers_unreachable{node="a"}', values: 1x60}
      - {series: 'drover_network_peers_unreachable{node="b"}', values: 0x60}
    alert_rule_test:
      - {alertname: DroverMeshDown, eval_time: 0m}
      - alertname: DroverMeshDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: critical}
            exp_annotations: {summary: "Container traffic from a does not reach every node."}

  - interval: 1m
    input_series:
      - {series: 'drover_service_tasks_running{service="a"}', values: 1x60}
      - {series: 'drover_service_tasks_desired{service="a"}', values: 2x60}
      - {series: 'drover_service_tasks_running{service="b"}', values: 2x60}
      - {series: 'drover_service_tasks_desired{service="b"}', values: 2x60}
    alert_rule_test:
      - {alertname: DroverServiceDegraded, eval_time: 4m}
      - alertname: DroverServiceDegraded
        eval_time: 5m
        exp_alerts:
          - exp_labels: {service: a, severity: warning}
            exp_annotations: {summary: "Service a has fewer running tasks than desired."}

  - interval: 1m
    input_series:
      - {series: 'drover_service_update_paused{service="a"}', values: 1x60}
      - {series: 'drover_service_update_paused{service="b"}', values: 0x60}
    alert_rule_test:
      - {alertname: DroverUpdatePaused, eval_time: 0m}
      - alertname: DroverUpdatePaused
        eval_time: 1m
        exp_alerts:
          - exp_labels: {service: a, severity: warning}
            exp_annotations: {summary: "The update of service a is paused."}

  - interval: 1m
    input_series:
      - {series: 'drover_node_disk_usage_bytes{node="a"}', values: 91x60}
      - {series: 'drover_node_disk_size_bytes{node="a"}', values: 100x60}
      - {series: 'drover_node_disk_usage_bytes{node="b"}', values: 89x60}
      - {series: 'drover_node_disk_size_bytes{node="b"}', values: 100x60}
    alert_rule_test:
      - {alertname: DroverDiskFull, eval_time: 0m}
      - alertname: DroverDiskFull
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations: {summary: "Node a uses more than 90% of its disk space."}

  - interval: 1m
    input_series:
      - {series: 'drover_node_inodes_used{node="a"}', values: 91x60}
      - {series: 'drover_node_inodes{node="a"}', values: 100x60}
      - {series: 'drover_node_inodes_used{node="b"}', values: 89x60}
      - {series: 'drover_node_inodes{node="b"}', values: 100x60}
    alert_rule_test:
      - {alertname: DroverInodesExhausted, eval_time: 0m}
      - alertname: DroverInodesExhausted
        eval_time: 1m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations: {summary: "Node a uses more than 90% of its inodes."}

  - interval: 1m
    input_series:
      - {series: 'drover_node_memory_usage_bytes{node="a"}', values: 91x60}
      - {series: 'drover_node_memory_size_bytes{node="a"}', values: 100x60}
      - {series: 'drover_node_memory_usage_bytes{node="b"}', values: 89x60}
      - {series: 'drover_node_memory_size_bytes{node="b"}', values: 100x60}
    alert_rule_test:
      - {alertname: DroverMemoryHigh, eval_time: 4m}
      - alertname: DroverMemoryHigh
        eval_time: 5m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations: {summary: "Node a uses more than 90% of its memory."}

  - interval: 1m
    input_series:
      - {series: 'drover_node_cpu_usage_cores{node="a"}', values: 91x60}
      - {series: 'drover_node_cpus{node="a"}', values: 100x60}
      - {series: 'drover_node_cpu_usage_cores{node="b"}', values: 89x60}
      - {series: 'drover_node_cpus{node="b"}', values: 100x60}
    alert_rule_test:
      - {alertname: DroverCpuHigh, eval_time: 14m}
      - alertname: DroverCpuHigh
        eval_time: 15m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations: {summary: "Node a uses more than 90% of its processors."}

  - interval: 1m
    input_series:
      - {series: 'drover_container_memory_usage_bytes{name="a"}', values: 91x60}
      - {series: 'drover_container_memory_limit_bytes{name="a"}', values: 100x60}
      - {series: 'drover_container_memory_usage_bytes{name="unlimited"}', values: 91x60}
      - {series: 'drover_container_memory_limit_bytes{name="unlimited"}', values: 0x60}
    alert_rule_test:
      - {alertname: DroverContainerMemoryHigh, eval_time: 4m}
      - alertname: DroverContainerMemoryHigh
        eval_time: 5m
        exp_alerts:
          - exp_labels: {name: a, severity: warning}
            exp_annotations: {summary: "Container a uses more than 90% of its memory limit."}

  - interval: 1m
    input_series:
      - {series: 'drover_route_requests_total{route="a",status="5xx"}', values: 0+10x60}
      - {series: 'drover_route_requests_total{route="a",status="2xx"}', values: 0+100x60}
      - {series: 'drover_route_requests_total{route="b",status="5xx"}', values: 0+1x60}
      - {series: 'drover_route_requests_total{route="b",status="2xx"}', values: 0+100x60}
      - {series: 'drover_route_requests_total{route="quiet",status="5xx"}', values: 0+1x60}
    alert_rule_test:
      - {alertname: DroverRouteErrors, eval_time: 4m}
      - alertname: DroverRouteErrors
        eval_time: 6m
        exp_alerts:
          - exp_labels: {route: a, severity: warning}
            exp_annotations: {summary: "More than 5% of the requests to route a fail."}

  - interval: 1m
    input_series:
      - {series: 'drover_certificate_expiry_timestamp_seconds{name="a"}', values: 1123200x60}
      - {series: 'drover_certificate_expiry_timestamp_seconds{name="b"}', values: 1296000x60}
    alert_rule_test:
      - {alertname: DroverCertificateExpiring, eval_time: 4m}
      - alertname: DroverCertificateExpiring
        eval_time: 5m
        exp_alerts:
          - exp_labels: {name: a, severity: warning}
            exp_annotations: {summary: "Certificate a expires within 14 days."}

  - interval: 1m
    input_series:
      - {series: 'drover_history_write_failed{node="a"}', values: 1x60}
      - {series: 'drover_history_write_failed{node="b"}', values: 0x60}
    alert_rule_test:
      - {alertname: DroverHistoryNotSaved, eval_time: 4m}
      - alertname: DroverHistoryNotSaved
        eval_time: 5m
        exp_alerts:
          - exp_labels: {node: a, severity: warning}
            exp_annotations: {summary: "Node a cannot save its monitoring history."}
