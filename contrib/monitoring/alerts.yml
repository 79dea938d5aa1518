# Prometheus alert rules for drover. They expect the job and the labels of prometheus.yml.
groups:
  - name: drover
    rules:
      - alert: DroverNodeDown
        expr: up{job="drover"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "droverd on {{ $labels.node }} does not respond."}

      - alert: DroverEngineDown
        expr: drover_engine_up == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The Docker Engine on {{ $labels.node }} does not respond."}

      - alert: DroverStateNotSaved
        expr: drover_state_saved == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The state directory on {{ $labels.node }} is not writable."}

      - alert: DroverMeshDown
        expr: drover_network_peers_unreachable > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Container traffic from {{ $labels.node }} does not reach every node."}

      - alert: DroverServiceDegraded
        expr: max by (service) (drover_service_tasks_running < drover_service_tasks_desired)
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Service {{ $labels.service }} has fewer running tasks than desired."}

      - alert: DroverUpdatePaused
        expr: max by (service) (drover_service_update_paused) == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The update of service {{ $labels.service }} is paused."}

      - alert: DroverDiskFull
        expr: drover_node_disk_usage_bytes / drover_node_disk_size_bytes > 0.9
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} uses more than 90% of its disk space."}

      - alert: DroverInodesExhausted
        expr: drover_node_inodes_used / drover_node_inodes > 0.9
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} uses more than 90% of its inodes."}

      - alert: DroverMemoryHigh
        expr: drover_node_memory_usage_bytes / drover_node_memory_size_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} uses more than 90% of its memory."}

      - alert: DroverCpuHigh
        expr: drover_node_cpu_usage_cores / drover_node_cpus > 0.9
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} uses more than 90% of its processors."}

      - alert: DroverContainerMemoryHigh
        expr: drover_container_memory_usage_bytes / (drover_container_memory_limit_bytes > 0) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Container {{ $labels.name }} uses more than 90% of its memory limit."}

      - alert: DroverRouteErrors
        expr: sum by (route) (increase(drover_route_requests_total{status="5xx"}[5m]))
          / (sum by (route) (increase(drover_route_requests_total[5m])) >= 100) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "More than 5% of the requests to route {{ $labels.route }} fail."}

      - alert: DroverCertificateExpiring
        expr: min by (name) (drover_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Certificate {{ $labels.name }} expires within 14 days."}

      - alert: DroverHistoryNotSaved
        expr: drover_history_write_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} cannot save its monitoring history."}
