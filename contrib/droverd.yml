# Settings of droverd(8). Each one stands here with its default, commented out; remove the "#" in
# front of a key to change it. "droverd --check-config" checks the file, and "systemctl reload
# droverd" applies what can change without a restart.

# reference:begin
# Unix socket of this host's Docker Engine. Takes unix:///PATH. Default:
# unix:///var/run/docker.sock.
#engine: unix:///var/run/docker.sock

# Addresses to listen on for clients; may be repeated. tcp:// always requires a client certificate.
# plain-tcp:// is unauthenticated and limited to loopback. fd:// uses systemd socket activation.
# unix:// may end in ?mode=0660&owner=root&group=docker; with auth=peer, each client has the roles
# of its unix account instead of being an administrator. Takes a list of unix:///PATH,
# tcp://ADDR:PORT, plain-tcp://127.0.0.1:PORT, fd://. Default: unix:///run/drover/docker.sock.
#listen:
#  - unix:///run/drover/docker.sock

# Owner of the unix sockets. Takes a name or a number. Default: root.
#socket_owner: root

# Group of the unix sockets; root if the group does not exist. Its members have root-equivalent
# access. Takes a name or a number. Default: docker.
#socket_group: docker

# File mode of the unix sockets. Takes an octal file mode such as 0660. Default: 0660.
#socket_mode: 0660

# Directory for state that must survive a reboot. Takes a path. Default: /var/lib/drover.
#state_dir: /var/lib/drover

# Unique name of this node. Takes a name of at most 63 letters, digits, '-', '_' and '.', with a
# letter or digit at both ends. Default: the host name.
#name: ""

# PEM file with the CAs whose client certificates are accepted, in addition to the cluster's CA.
# Takes a path. Default: none.
#tls_ca: ""

# PEM file with the server's certificate and its chain. Takes a path. Default: the node's cluster
# certificate.
#tls_cert: ""

# PEM file with the server's private key. Takes a path. Default: the key of the node's cluster
# certificate.
#tls_key: ""

# Nodes to join if this host is not in a cluster yet, each HOST or HOST:PORT. They are tried in
# order until one accepts. Takes a list, each item an address with or without a port. Default: none.
#join:
#  - ""

# File with the token for the join setting, as printed by "docker swarm join-token". Takes a path.
# Default: none.
#join_token_file: ""

# Address to listen on for other nodes when this host joins through the join setting. With docker
# swarm init and docker swarm join, use --listen-addr. Takes an address with or without a port.
# Default: 0.0.0.0:2377.
#cluster_listen: 0.0.0.0:2377

# Address or network interface to advertise to other nodes when this host joins through the join
# setting. With docker swarm init and docker swarm join, use --advertise-addr. Takes an address with
# or without a port. Default: the local address used to reach the cluster.
#cluster_advertise: ""

# UDP port for the cluster's gossip, the same on every node. Takes a whole number from 1 to 65535.
# Default: 7946.
#gossip_port: 7946

# Labels of this node, KEY=VALUE, in addition to those set by docker node update. Takes a list, each
# item KEY=VALUE. Default: none.
#node_labels:
#  - ""

# Whether clients see the cluster as an active swarm. Turn it off for tools that expect no swarm;
# docker node, swarm, service and stack then show nothing. Takes on or off. Default: on.
#swarm_api: on

# Whether to report this host's load to other nodes. The load breaks ties between nodes with equal
# reservations. Turn it off when several nodes share a machine. Takes on or off. Default: on.
#measure_load: on

# Address for Prometheus metrics and the load balancer's status page, over plain HTTP. Takes
# ADDR:PORT. Default: off.
#metrics_listen: ""

# Address on which external systems call service webhooks, over plain HTTP. It serves nothing else.
# Takes ADDR:PORT. Default: off.
#webhook_listen: ""

# Address on which users sign in and use the web UI, over HTTPS. It never asks for a client
# certificate. Takes ADDR:PORT. Default: off.
#web_listen: ""

# Minimum log level. Takes one of trace, debug, info, warn, error. Default: info.
#log_level: info

# Format of the log lines. Takes one of text, json. Default: text.
#log_format: text

# Maximum number of client connections; additional ones are closed immediately. Takes a whole number
# from 1 to 1000000. Default: 20000.
#max_connections: 20000

# Maximum size of a request line with its headers; larger ones get status 431. Takes a size from
# 1KiB to 1MiB, such as 65536, 64KiB or 1MiB. Default: 64KiB.
#max_header_bytes: 64KiB

# Maximum number of headers in a request; more get status 431. Takes a whole number from 10 to
# 10000. Default: 200.
#max_headers: 200

# Maximum size of a body that droverd parses, such as the engine's container list; a larger one is
# forwarded unparsed. Bodies that are only forwarded have no limit. Takes a size from 64KiB to 1GiB,
# such as 65536, 64KiB or 1MiB. Default: 16MiB.
#max_body_bytes: 16MiB

# How long a client may take to send the request line and headers. Takes a duration from 100ms to
# 1h, such as 500ms, 30s or 5m. Default: 30s.
#header_timeout: 30s

# How long a connection may stay open without a request. Takes a duration from 1s to 24h, such as
# 500ms, 30s or 5m. Default: 5m.
#idle_timeout: 5m

# How long to wait for the engine to accept a connection. Takes a duration from 100ms to 10m, such
# as 500ms, 30s or 5m. Default: 5s.
#connect_timeout: 5s

# How long open streams may continue after SIGTERM. Takes a duration from 0ms to 1h, such as 500ms,
# 30s or 5m. Default: 10s.
#shutdown_timeout: 10s

# Default placement strategy: spread picks the node with the most free capacity, binpack the fullest
# node that fits the container, random any eligible node. Must be the same on every node. Takes one
# of spread, binpack, random. Default: spread.
#placement_strategy: spread

# With together, the containers of a Compose project run on the node of its first container, except
# additional replicas and containers with placement labels. With spread, each is placed
# independently. Must be the same on every node. Takes one of together, spread. Default: together.
#compose_placement: together

# Percentage by which CPU and memory reservations may exceed a node's capacity. The node label
# io.drover.overcommit overrides it. Must be the same on every node. Takes a whole number from 0 to
# 1000. Default: 5.
#overcommit_percent: 5

# How often to check whether nodes are loaded unevenly and to move a container labeled
# io.drover.rebalance=true; 0 disables it. The value on the node with the lowest ID applies. Takes a
# duration from 0ms to 24h, such as 500ms, 30s or 5m. Default: 30s.
#rebalance_interval: 30s

# Whether containers are rescheduled on another node when their node fails. The label
# io.drover.reschedule overrides it. Must be the same on every node. Takes on or off. Default: off.
#reschedule: off

# How long a node may be partitioned from the majority before it stops its containers labeled
# io.drover.fence=strict. Must be the same on every node. Takes a duration from 1s to 1h, such as
# 500ms, 30s or 5m. Default: 10s.
#fence_after: 10s

# URLs to post to and programs to run on events, such as a container that dies or becomes unhealthy,
# a node that goes down or recovers, or a nearly full disk. Test them with "docker drover notify
# test". Takes a list, each item url=URL or exec=PATH with options, such as
# url=https://example.com,format=slack,event=node-down. Default: none.
#hooks:
#  - ""

# Whether the networks that clients create are overlay networks, so that containers reach each other
# across nodes and ports are published on every node. Must be the same on every node. Takes on or
# off. Default: on.
#overlay_networks: on

# Address pool for networks that are created without a subnet. Takes a subnet, such as 10.0.0.0/8.
# Default: 10.192.0.0/10.
#network_pool: 10.192.0.0/10

# Prefix length of the subnets allocated from the pool; 22 allows 1,021 containers. Takes a whole
# number from 8 to 29. Default: 22.
#network_prefix: 22

# Whether containers that specify no network join the cluster's default network. The label
# io.drover.network overrides it. Takes on or off. Default: off.
#cluster_network: off

# Subnet of the cluster's default network, which is created when the first container needs it. Takes
# a subnet, such as 10.0.0.0/8. Default: 10.42.0.0/16.
#cluster_network_subnet: 10.42.0.0/16

# Whether traffic between nodes is encrypted for networks created without --opt encrypted=true or
# encrypted=false. Takes on or off. Default: on.
#network_encryption: on

# UDP port for encrypted traffic between nodes. Takes a whole number from 1 to 65535. Default: 7949.
#wireguard_port: 7949

# UDP port for overlay network traffic. Unencrypted networks use the next port. Must be the same on
# every node. Takes a whole number from 1 to 65534. Default: 7947.
#vxlan_port: 7947

# Whether droverd admits the traffic on its own devices in a host firewall that denies by default,
# such as ufw or firewalld. Takes on or off. Default: on.
#firewall_exceptions: on

# Subnets of the clients that may use published ports. The label io.drover.publish.allow overrides
# it, and it does not cover the load balancer's entrypoints. Must be the same on every node. Takes a
# list, each item an address or a subnet, such as 10.0.0.0/8. Default: everyone.
#publish_allow:
#  - ""

# IP addresses of the upstream DNS servers for names outside the cluster, in order of preference.
# Takes a list, each item an address with or without a port. Default: the servers in the host's
# /etc/resolv.conf.
#dns_servers:
#  - ""

# Whether droverd answers containers that send many DNS queries inside their network namespace,
# which skips the engine's forwarder. Takes on or off. Default: on.
#dns_fast_path: on

# Entrypoints of the load balancer, as NAME=PORT with an optional /tls, /tcp or /udp. A port is
# opened when a route uses it. With the suffix /proxy, lb_trusted_proxies pass the client's address
# by the PROXY protocol. Must be the same on every node. Takes a list of entrypoints, such as
# web=80, websecure=443/tls, db=5432/tcp. Default: web=80, websecure=443/tls.
#lb_entrypoints: web=80, websecure=443/tls

# Only nodes with this label (docker node update --label-add) open the entrypoints. A key without a
# value matches any value. Takes KEY=VALUE. Default: all nodes.
#balance_nodes: ""

# Directory of HTTPS certificates. Each file NAME.pem holds a certificate chain and its key. Changes
# are applied automatically. Takes a path. Default: /etc/drover/certificates.
#balance_certificates: /etc/drover/certificates

# Subnets of proxies in front of the nodes whose X-Forwarded-* headers are trusted. The headers of
# other clients are replaced. Takes a list, each item a subnet, such as 10.0.0.0/8. Default: none.
#lb_trusted_proxies:
#  - ""

# Syslog destination of the JSON access log: /dev/log, or ADDR:PORT for UDP. Takes a socket path or
# ADDR:PORT. Default: none.
#balance_access_log: ""

# Approximate number of client connections that the load balancer of a node accepts at the same
# time. Further clients wait. Takes a whole number from 1000 to 500000. Default: 32000.
#lb_max_connections: 32000

# Maximum number of HAProxy workers that finish their connections after reloads. Beyond it, the
# worker with the fewest connections is ended. Each has up to 8 threads, which count against
# TasksMax of droverd's unit. Takes a whole number from 1 to 1000. Default: 24.
#lb_max_old_workers: 24

# ACME server (RFC 8555) that issues certificates for HTTPS hosts that have none. Setting it accepts
# the server's terms of service. Takes letsencrypt, or the URL of an ACME directory. Default: none.
#acme_server: ""

# Contact address of the ACME account, which some servers require. Let's Encrypt sends no expiry
# notices to it. Takes an email address. Default: none.
#acme_email: ""

# Key ID for external account binding, which ACME servers such as ZeroSSL and Google Trust Services
# require. Needs acme_eab_key_file. Takes the key ID that the CA issued. Default: none.
#acme_eab_kid: ""

# File with the HMAC key for external account binding, in base64url as the CA issued it. Must exist
# on every node. Takes a path. Default: none.
#acme_eab_key_file: ""

# Program that creates DNS records for the DNS-01 challenge, so that the ACME server does not need
# to reach the hosts. It has the interface of a dehydrated hook; these exist for most DNS providers.
# Must be installed on every node. Takes a path. Default: the HTTP-01 challenge.
#acme_dns_hook: ""

# Use the TLS-ALPN-01 challenge on port 443 instead of HTTP-01 on port 80. No effect with
# acme_dns_hook. Takes on or off. Default: off.
#acme_tls_alpn: off

# How long the snapshots of a removed volume are kept. Takes a duration from 0ms to 8760h, such as
# 500ms, 30s or 5m. Default: 168h.
#storage_keep_removed: 168h

# How long a snapshot or a backup that was taken by hand is kept at least. Takes a duration from 0ms
# to 8760h, such as 500ms, 30s or 5m. Default: 24h.
#storage_keep_manual: 24h

# Percentage of a disk that syncs, snapshots and restores leave free. They fail instead of using it.
# Takes a whole number from 0 to 100. Default: 10.
#storage_min_free: 10

# The restic program, version 0.17.1 or later. Takes a path. Default: the one in
# /usr/libexec/drover, /usr/local/libexec/drover or the PATH.
#storage_restic: ""

# Whether this node keeps 30 days of resource usage and 7 days of events in history.db in the state
# directory. Current usage is sampled in either case. Takes on or off. Default: on.
#history: on

# Maximum size of history.db. The oldest data is deleted first. Takes a size from 1MiB to 64GiB,
# such as 65536, 64KiB or 1MiB. Default: 256MiB.
#history_max_bytes: 256MiB

# Compose 2.17 or later, which reads the files of `docker drover stack deploy`. Takes a path.
# Default: the system's Docker CLI plugin.
#compose_program: ""

# Buildx 0.19 or later, which builds the images of stacks from Git. Takes a path. Default: the one
# in drover's package, or else the system's Docker CLI plugin.
#buildx_program: ""

# How long a build of a stack from Git may run on this node. Takes a duration from 1s to 24h, such
# as 500ms, 30s or 5m. Default: 30m.
#build_timeout: 30m

# Free disk space that this node needs to accept a build of a stack from Git. Takes a size from 0 to
# 1048576GiB, such as 65536, 64KiB or 1MiB. Default: 1GiB.
#build_min_free: 1GiB

# Origin under which browsers reach web_listen, for links, OAuth callbacks and WebSockets. With
# acme_server, its host name gets a certificate. Takes an origin, such as
# https://drover.example.com:8443. Default: this node's address with the port of web_listen.
#web_url: ""

# Accept the certificates of `droverd client-cert` and of tls_ca, whose holders are administrators.
# Takes on or off. Default: on.
#admin_certificates: on

# Let people sign in on this node with a local password, or choose one. Turn it off to require a
# sign-in provider. Takes on or off. Default: on.
#local_passwords: on

# Whether this node records changes, refusals and sensitive reads in the audit log. With auto it
# starts when the cluster has a user, an environment or a sign-in provider. Takes one of auto, on,
# off. Default: auto.
#audit: auto

# How long entries of the audit log are kept, such as 90d. Takes a duration from 1h to 24000h, such
# as 500ms, 30s or 5m. Default: 2160h.
#audit_keep: 2160h

# Maximum size of this node's audit log. The oldest entries are deleted first. Takes a size from
# 1MiB to 16GiB, such as 65536, 64KiB or 1MiB. Default: 1GiB.
#audit_max_bytes: 1GiB

# The syslog server that receives a copy of the audit log. Takes unix:///PATH or tls://HOST:PORT.
# Default: no export.
#audit_syslog: ""

# PEM file with the CA that signs the certificate of a tls:// server in audit_syslog. Takes a path.
# Default: the system's CAs.
#audit_syslog_ca: ""

# The directory of your own providers for node pools and DNS zones. They take precedence over those
# of the package. Takes a path. Default: /etc/drover/providers.
#provider_dir: /etc/drover/providers

# Which unused images this node removes by itself. With managed, those that droverd has pulled,
# copied or built. Takes one of managed, all, off. Default: managed.
#cleanup: managed

# Percentage of the engine's disk space or inodes at which unused images are removed, until the use
# is ten points lower. Takes a whole number from 1 to 100. Default: 80.
#cleanup_above: 80

# Images that have been unused for this long are removed although the disk has room; 0 disables
# that. Takes a duration from 0ms to 24000h, such as 500ms, 30s or 5m. Default: 168h.
#cleanup_unused_for: 168h

# Images that the cleanup never removes. Takes a list, each item a name or a repository, with * and
# ?. Default: none.
#cleanup_keep:
#  - ""

# Size to which the cleanup trims the engine's build cache; 0 leaves the cache to the engine. Takes
# a size from 0 to 1048576GiB, such as 65536, 64KiB or 1MiB. Default: 0.
#cleanup_build_cache: 0

# Disk space for the compressed logs of removed containers on this node; 0 keeps none. Takes a size
# from 0 to 1024GiB, such as 65536, 64KiB or 1MiB. Default: 256MiB.
#kept_logs_size: 256MiB

# How long the log of a removed container is kept. Takes a duration from 1s to 24000h, such as
# 500ms, 30s or 5m. Default: 168h.
#kept_logs_age: 168h

# reference:end
