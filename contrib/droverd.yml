# Settings of droverd(8). Each one stands here with its default, commented out; remove the "#" in
# front of a key to change it. "droverd --check-config" checks the file, and "systemctl reload
# droverd" applies what can change without a restart.

# reference:begin
# Unix socket of this host's Docker Engine. Takes unix:///PATH. Default:
# unix:///var/run/docker.sock.
#engine: unix:///var/run/docker.sock

# Where clients connect; may be given more than once. tcp:// always asks for a client certificate.
# plain-tcp:// is unprotected and only for loopback. fd:// takes the sockets that systemd opened.
# unix:// may end in ?mode=0660&owner=root&group=docker. Takes a list of unix:///PATH,
# tcp://ADDR:PORT, plain-tcp://127.0.0.1:PORT, fd://. Default: unix:///run/drover/docker.sock.
#listen:
#  - unix:///run/drover/docker.sock

# Owner of the unix sockets. Takes a name or a number. Default: root.
#socket_owner: root

# Group of the unix sockets; root if there is no such group. Its members are as good as root. Takes
# a name or a number. Default: docker.
#socket_group: docker

# File mode of the unix sockets. Takes an octal file mode such as 0660. Default: 0660.
#socket_mode: 0660

# Directory for state that must survive a reboot. Takes a path. Default: /var/lib/drover.
#state_dir: /var/lib/drover

# Unique name of this node. Takes a name of at most 63 letters, digits, '-', '_' and '.', with a
# letter or digit at both ends. Default: the host name.
#name: ""

# PEM file with the authorities whose client certificates are accepted, in addition to the
# cluster's. Takes a path. Default: none.
#tls_ca: ""

# PEM file with the server's certificate and its chain. Takes a path. Default: the node's own in the
# cluster.
#tls_cert: ""

# PEM file with the server's private key. Takes a path. Default: the node's own in the cluster.
#tls_key: ""

# Nodes of the cluster to join if this host is not in one yet, each HOST or HOST:PORT; they are
# tried in turn until one accepts. Takes a list, each item an address with or without a port.
# Default: none.
#join:
#  - ""

# File with the join token for join, as "docker swarm join-token" prints it. Takes a path. Default:
# none.
#join_token_file: ""

# Address to listen on for other nodes, when this host joins by the setting join; docker swarm init
# and docker swarm join have --listen-addr for it. Takes an address with or without a port. Default:
# 0.0.0.0:2377.
#cluster_listen: 0.0.0.0:2377

# Address or network interface to advertise to other nodes, when this host joins by the setting
# join; docker swarm init and docker swarm join have --advertise-addr for it. Takes an address with
# or without a port. Default: the address from which it reaches the cluster.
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

# Whether to tell other nodes how busy this host is, which decides between nodes with equal
# reservations. Turn it off where several nodes share a machine. Takes on or off. Default: on.
#measure_load: on

# Where to serve Prometheus metrics, and a page that shows what the balancer does, in plain HTTP.
# Takes ADDR:PORT. Default: off.
#metrics_listen: ""

# Where programs outside of the cluster call webhooks of services, in plain HTTP; nothing else is
# served there. Takes ADDR:PORT. Default: off.
#webhook_listen: ""

# Minimum log level. Takes one of trace, debug, info, warn, error. Default: info.
#log_level: info

# Format of the log lines. Takes one of text, json. Default: text.
#log_format: text

# Maximum number of client connections; more are closed at once. Takes a whole number from 1 to
# 1000000. Default: 20000.
#max_connections: 20000

# Maximum size of a request line with its headers; larger ones get status 431. Takes a size from
# 1KiB to 1MiB, such as 65536, 64KiB or 1MiB. Default: 64KiB.
#max_head_bytes: 64KiB

# Maximum number of headers in a request; more get status 431. Takes a whole number from 10 to
# 10000. Default: 200.
#max_headers: 200

# Maximum size of a body that droverd reads itself, such as the engine's list of containers; a
# larger one is passed on unread. Bodies that are only passed on have no limit. Takes a size from
# 64KiB to 1GiB, such as 65536, 64KiB or 1MiB. Default: 16MiB.
#max_body_bytes: 16MiB

# How long a client may take to send the request line and headers. Takes a duration from 100ms to
# 1h, such as 500ms, 30s or 5m. Default: 30s.
#head_timeout: 30s

# How long a connection may stay open without a request. Takes a duration from 1s to 24h, such as
# 500ms, 30s or 5m. Default: 5m.
#idle_timeout: 5m

# How long to wait for the engine to accept a connection. Takes a duration from 100ms to 10m, such
# as 500ms, 30s or 5m. Default: 5s.
#connect_timeout: 5s

# How long open streams may continue after SIGTERM. Takes a duration from 0ms to 1h, such as 500ms,
# 30s or 5m. Default: 10s.
#grace_time: 10s

# How to choose a node for a container whose labels do not say: spread takes the one with the most
# room, binpack the fullest on which it fits, random any. Must be the same on every node. Takes one
# of spread, binpack, random. Default: spread.
#placement_strategy: spread

# With together, the containers of a Compose project run on the node that received its first one,
# except further replicas and containers with placement labels. With spread, each is placed by
# itself. Must be the same on every node. Takes one of together, spread. Default: together.
#compose_placement: together

# How many percent more processors and memory than a node has its containers may reserve, unless its
# label io.drover.overcommit says otherwise. Must be the same on every node. Takes a whole number
# from 0 to 1000. Default: 5.
#overcommit_percent: 5

# How often to check whether nodes are loaded unevenly and a container with io.drover.rebalance=true
# should move; 0 for never. The setting of the node with the lowest ID counts. Takes a duration from
# 0ms to 24h, such as 500ms, 30s or 5m. Default: 30s.
#rebalance_interval: 30s

# Whether containers are created again on another node when their node fails, unless their label
# io.drover.reschedule says otherwise. Must be the same on every node. Takes on or off. Default:
# off.
#reschedule: off

# For how long a node may be cut off from most others before it stops its containers with the label
# io.drover.fence=strict. Must be the same on every node. Takes a duration from 1s to 1h, such as
# 500ms, 30s or 5m. Default: 10s.
#fence_after: 10s

# URLs to post to, and programs to run, when a container dies or is unhealthy, a node goes down or
# comes back, or a disk is nearly full; see docs/design/hooks.md. Takes a list, each item url=URL or
# exec=PATH with options, such as url=https://example.com,format=slack,event=node-down. Default:
# none.
#hooks:
#  - ""

# Whether the networks that clients create span all nodes, so that their containers reach each other
# wherever they run, and published ports answer on every node. Must be the same on every node. Takes
# on or off. Default: on.
#spanning_networks: on

# Addresses from which networks get their subnets if none is asked for. Takes a subnet, such as
# 10.0.0.0/8. Default: 10.192.0.0/10.
#network_pool: 10.192.0.0/10

# The length of the prefix of such subnets: 22 for 1,021 containers. Takes a whole number from 8 to
# 29. Default: 22.
#network_prefix: 22

# Whether containers that ask for no network are on the cluster's default one, unless their label
# io.drover.network says otherwise. Takes on or off. Default: off.
#cluster_network: off

# The subnet of the cluster's default network, which is made when the first container needs it.
# Takes a subnet, such as 10.0.0.0/8. Default: 10.42.0.0/16.
#cluster_network_subnet: 10.42.0.0/16

# Whether networks are encrypted between nodes that are created without --opt encrypted=true or
# encrypted=false. Takes on or off. Default: on.
#network_encryption: on

# UDP port for the encrypted traffic between nodes. Takes a whole number from 1 to 65535. Default:
# 7949.
#wireguard_port: 7949

# UDP port for the traffic of networks, the same on every node. The next one is for networks that
# are not encrypted. Takes a whole number from 1 to 65534. Default: 7947.
#vxlan_port: 7947

# IP addresses of the name servers that are asked for names outside the cluster, in this order.
# Takes a list, each item an address with or without a port. Default: those of the host's
# /etc/resolv.conf.
#name_servers:
#  - ""

# Where requests come in that labels lead to containers: names and ports, as web=80,
# websecure=443/tls, db=5432/tcp, dns=53/udp. A port is opened when a container asks for it. Must be
# the same on every node. With /proxy behind it those of balance_trust say by the PROXY protocol who
# asks. Takes a list of entries, such as web=80, websecure=443/tls, db=5432/tcp. Default: web=80,
# websecure=443/tls.
#balance_entries: web=80, websecure=443/tls

# Only nodes with this label (docker node update --label-add) open entries. Without a value any will
# do. Takes KEY=VALUE. Default: all nodes.
#balance_nodes: ""

# Directory with certificates for https, each a file NAME.pem with its chain and its key. Changes
# are noticed. Takes a path. Default: /etc/drover/certificates.
#balance_certificates: /etc/drover/certificates

# Subnets of proxies in front of the nodes, whose X-Forwarded-* headers are kept. Those of others
# are replaced. Takes a list, each item a subnet, such as 10.0.0.0/8. Default: none.
#balance_trust:
#  - ""

# A syslog server that is told of each request, as JSON: /dev/log, or an address with a port for
# UDP. Takes a path. Default: none.
#balance_access_log: ""

# Where certificates are ordered for hosts that containers serve by https and that have none:
# letsencrypt, or the URL of a server's directory (RFC 8555). Whoever sets it accepts the server's
# terms. Takes a path. Default: nowhere.
#acme_server: ""

# To whom that server writes about certificates that end. Takes a path. Default: nobody.
#acme_email: ""

# A program that puts the records into your DNS by which that server knows that hosts are yours, so
# that it need not reach them: a hook of dehydrated, as there are for most DNS providers. On every
# node. Takes a path. Default: the server asks the hosts by HTTP.
#acme_dns_hook: ""

# Whether that server verifies hosts at port 443 (TLS-ALPN-01) instead of port 80. No effect with
# acme_dns_hook. Takes on or off. Default: off.
#acme_tls_alpn: off

# reference:end
