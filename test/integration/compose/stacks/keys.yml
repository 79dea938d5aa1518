# The keys that both `docker stack deploy` and Compose read, in the forms in which the two could differ.
version: "3.9"

services:
  all:
    image: busybox
    entrypoint: [sh, -c]
    command: ["echo $$HOME; exec sleep 1d"]
    hostname: "task-{{.Task.Slot}}"
    user: "33:33"
    working_dir: /tmp
    init: true
    tty: true
    stdin_open: true
    read_only: true
    stop_signal: SIGKILL
    stop_grace_period: 1m30s
    environment: [B=2, A=1, EMPTY=, "SLOT={{.Task.Slot}}"]
    labels: {team: web}
    cap_add: [net_admin, CAP_CHOWN]
    cap_drop: [ALL, chown]
    sysctls: {net.core.somaxconn: 512}
    ulimits: {nproc: 512, nofile: {soft: 1024, hard: 2048}}
    dns: [192.0.2.53]
    dns_search: example.com
    extra_hosts: ["zeta:192.0.2.2", "alpha:192.0.2.1"]
    logging: {driver: json-file, options: {max-size: 1m}}
    healthcheck: {test: "true", interval: 1s, timeout: 500ms, retries: 2, start_period: 1s}
    ports: ["5111:81/udp", "5110:80", "82"]
    networks:
      named: {aliases: [second, first]}
      default:
    volumes:
      - "named:/named:ro"
      - /anonymous
      - {type: volume, source: options, target: /options, volume: {nocopy: true}}
      - {type: bind, source: /etc, target: /host, bind: {propagation: rprivate}}
      - {type: tmpfs, target: /scratch, tmpfs: {size: 1000000}}
    secrets: [zeta, {source: alpha, target: /run/secrets/alpha, uid: "33", gid: "33", mode: 0440}]
    configs: [notes]
    deploy:
      endpoint_mode: vip
      resources:
        limits: {cpus: "0.3", memory: 64M, pids: 100}
        reservations: {cpus: "0.01", memory: 8M}
      placement: {max_replicas_per_node: 2, preferences: [{spread: node.labels.zone}]}
      update_config: {delay: 1s, monitor: 1s, max_failure_ratio: 0.3, order: start-first}
      rollback_config: {parallelism: 0, failure_action: continue}
  once:
    image: busybox
    command: "true"
    restart: on-failure:3
    healthcheck: {disable: true}
    deploy: {mode: global-job}

networks:
  named: {name: keys-named, attachable: true, labels: {zone: a}}
volumes:
  named: {name: keys-named, labels: {keep: "yes"}}
  options: {driver_opts: {type: tmpfs, device: tmpfs}}
secrets:
  alpha: {file: ./blog.yml}
  zeta: {file: ./blog.yml, name: keys-zeta}
configs:
  notes: {file: ./blog.yml, labels: {kind: text}}
