
engine: unix:///var/run/docker.sock

listen:
  - unix:///run/drover/docker.sock

socket_owner: root

socket_group: docker

socket_mode: 0660

state_dir: /var/lib/drover

name: ""

tls_ca: ""

tls_cert: ""

tls_key: ""

metrics_listen: ""
webhook_listen: ""

log_level: info

log_format: text

max_connections: 20000

max_header_bytes: 64KiB

max_headers: 200

max_body_bytes: 16MiB

header_timeout: 30s

idle_timeout: 5m

connect_timeout: 5s

shutdown_timeout: 10s

