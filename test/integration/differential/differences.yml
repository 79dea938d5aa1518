# Every difference between swarm mode and drover that the commands in commands.txt show.
# A difference reads "FIELD: SWARM MODE'S VALUE -> DROVER'S VALUE". README.md describes the format.

intended:
  - reason: All nodes are equal. Each one is a manager, whichever token it joined with, and serves the whole API.
    commands: ["2: swarm join *", "2: node ls", "node ls*", "node promote *", "node inspect * $NODE2 *"]
    differences:
      - 'node[NODE2].Spec.Role: *'
      - 'stdout: *This node joined a swarm as a *'
      - 'stdout: *NODE* Ready Active *'
      - 'stdout: Node NODE2 promoted to a manager in the swarm. -> (none)'
      - 'stdout: (none) -> Node ID is already a manager.'
  - reason: There are no workers that refuse cluster commands.
    commands: ["2: node ls"]
    differences:
      - 'exit: 1 -> 0'
      - 'stderr: Error response from daemon: This node is not a swarm manager.* -> (none)'
      - 'stdout: (none) -> ID HOSTNAME *'
  - reason: A role only decides `node.role` constraints, so the last manager can be demoted.
    commands: ["node demote $NODE1"]
    differences:
      - 'exit: 1 -> 0'
      - 'node[NODE1].Spec.Role: (none) -> "worker"'
      - 'stderr: *attempting to demote the last manager of the swarm -> (none)'
      - 'stdout: (none) -> Manager NODE1 demoted in the swarm.'
  - reason: These errors name drover's remedy instead of Raft and managers.
    commands: ["node rm $NODE1", "swarm leave"]
    differences:
      - 'stderr: *is a member of the raft cluster* -> (none)'
      - 'stderr: (none) -> *node ID is this one; use "docker swarm leave" on it*'
      - 'stderr: *on a node that is participating as a manager* -> (none)'
      - 'stderr: (none) -> *attempting to leave the swarm on its last node*'
  - reason: A node also reports drover's version and its reserved and free resources.
    commands: ["node inspect *"]
    differences:
      - 'stdout.0.Drover.*: (none) -> *'
      - 'stdout.0.Description.Engine.Labels.io.drover.*: (none) -> *'
      - 'stdout: (none) -> Engine Labels:'
      - 'stdout: (none) -> - io.drover.*'
  - reason: Every node signs certificates with the cluster's own CA, so another CA is rejected.
    commands: ["swarm * --external-ca *", "swarm ca * --ca-cert *"]
    differences:
      - 'exit: 0 -> 1'
      - 'stderr: (none) -> Error response from daemon: --* not supported: *'
      - 'stderr: *there must be at least one valid, reachable external CA* -> (none)'
      - 'stdout: * -> (none)'
      - 'swarm[]* -> (none)'
      - 'node[NODE1]: "(created)" -> (none)'
  - reason: The error also says what is wrong with the token.
    commands: ["2: swarm join --token nonsense *"]
    differences:
      - 'stderr: Error response from daemon: invalid join token -> (none)'
      - 'stderr: (none) -> Error response from daemon: invalid join token: *'
  - reason: Every network spans all nodes, and each node takes addresses from it in blocks. The default subnet is a /22.
    commands: ["network *", "stack *", "service inspect *", "run *"]
    differences:
      - '*.IPPrefixLen: * -> 22'
      - '*.IPAM.Config.0.Subnet: "IP/*" -> "IP/22"'
      - '*.Addr: "IP/24" -> "IP/22"'
  - reason: Containers reach the outside through the network's own bridge, so there is no docker_gwbridge.
    commands: ["network ls*", "network connect *", "run *"]
    differences:
      - 'endpoint[*].Gateway: "" -> "*"'
      - 'stdout: *docker_gwbridge* -> (none)'
  - reason: The VXLAN ID is an option of the engine's overlay driver, which drover does not use.
    commands: ["network *", "stack *"]
    differences:
      - '*.Options.com.docker.network.driver.overlay.vxlanid_list: "ANY" -> (none)'
      - '*.Options: (none) -> {}'
      - '*.IPAM.Options.com.docker.network.ipam.serial: "true" -> (none)'
  - reason: Peers lists every node, because a network exists on all of them.
    commands: ["network inspect *"]
    differences:
      - 'stdout.0.Peers.*: (none) -> *'
  - reason: Swarm mode accepts an overlapping subnet and then never allocates the network. drover rejects it at once.
    commands: ["network create * overlapping"]
    differences:
      - 'exit: 0 -> 1'
      - 'network[overlapping]: "(created)" -> (none)'
      - 'stdout: ID -> (none)'
      - 'stderr: (none) -> *Pool overlaps with other one*'
  - reason: Swarm mode of Engine 28.5 never allocates this IPv6 network. drover does.
    commands: ["network create * ipv6"]
    differences:
      - 'network[ipv6].*'
  - reason: Swarm mode omits the auxiliary addresses from the response. drover shows them, as the engine does.
    commands: ["network create * auxiliary"]
    differences:
      - '*.AuxiliaryAddresses.router: (none) -> "192.168.4.9"'
  - reason: Any container can join any network, as on a single engine.
    commands: ["network connect closed box"]
    differences:
      - 'exit: 1 -> 0'
      - 'stderr: *not manually attachable* -> (none)'
      - 'endpoint[box@closed]: (none) -> "(created)"'
  - reason: IPAMConfig shows what the client requested. Swarm mode replaces it with the address that it allocated.
    commands: ["network connect *", "run *"]
    differences:
      - 'endpoint[*].IPAMConfig: (none) -> null'
      - 'endpoint[*].IPAMConfig.IPv4Address: "IP" -> (none)'
      - 'endpoint[*].IPAMConfig.LinkLocalIPs.0: (none) -> "169.254.7.7"'

defects:
  - reason: There is no network called ingress, and a service with a published port has no virtual IP on it.
    commands: ["swarm init*", "swarm leave*", "network ls*"]
    differences:
      - 'network[ingress]: * -> (none)'
      - 'stdout: *ingress* -> (none)'
  - reason: The same, where only IDs or counts are printed.
    commands: ["network ls --quiet", "service inspect --format '{{len .Endpoint.VirtualIPs}}' web"]
    differences:
      - 'stdout: ID -> (none)'
      - 'stdout: 2 -> (none)'
      - 'stdout: (none) -> 1'
  - reason: "`network create --ingress` is rejected with an error that names the wrong cause."
    commands: ["network create * --ingress *"]
    differences:
      - 'stderr: *ingress network (ID) is already present -> (none)'
      - 'stderr: (none) -> *need the setting spanning_networks*'
  - reason: Services cannot use the networks host and bridge.
    commands: ["service * on-host*", "service * on-bridge *"]
    differences:
      - 'exit: 0 -> 1'
      - 'service[on-*]: * -> (none)'
      - 'stdout: * -> (none)'
      - 'stderr: *'
  - reason: A spread preference outside node.labels is rejected.
    commands: ["service create * --name spread *", "service rm spread"]
    differences:
      - 'exit: 0 -> 1'
      - 'service[spread]: * -> (none)'
      - 'stdout: * -> (none)'
      - 'stderr: *'
  - reason: An update that changes nothing does not replace PreviousSpec, so a rollback goes back further.
    commands: ["service update *", "stack deploy *"]
    differences:
      - 'service[*].PreviousSpec: *'
  - reason: Endpoint.Spec has a mode before the service has any port or network.
    commands: ["service inspect web"]
    differences:
      - 'stdout.0.Endpoint.Spec: {} -> (none)'
      - 'stdout.0.Endpoint.Spec.Mode: (none) -> "vip"'
  - reason: These errors have another wording or gRPC code.
    commands: ["service ls --filter nonsense=1", "service create * --constraint nonsense *"]
    differences:
      - "stderr: *nvalid filter 'nonsense'*"
      - 'stderr: *constraint expected one operator*'
  - reason: Secret drivers are not supported.
    commands: ["secret create --driver *"]
    differences:
      - 'stderr: *plugin "vault" not found -> (none)'
      - 'stderr: (none) -> *drivers of secrets are not supported'
  - reason: Networks lack EnableIPv4.
    commands: ["network *", "stack *"]
    differences:
      - '*.EnableIPv4: true -> (none)'
  - reason: "`--ipv4=false` is ignored. Swarm mode rejects it."
    commands: ["network create * ipv6-only"]
    differences:
      - 'exit: 1 -> 0'
      - 'network[ipv6-only]: (none) -> "(created)"'
      - 'stdout: (none) -> ID'
      - 'stderr: * -> (none)'
  - reason: Empty members of a network are {} instead of null.
    commands: ["network *", "stack *"]
    differences:
      - '*: null -> {}'
  - reason: The default gateway is the first address of the subnet, not of `--ip-range`.
    commands: ["network create * range"]
    differences:
      - '*.Gateway: "192.168.3.128" -> "192.168.3.1"'
  - reason: A bridge network with `--scope swarm` gets a subnet at once. Swarm mode leaves that to each node.
    commands: ["network create --scope swarm *"]
    differences:
      - 'network[scoped].*'
  - reason: DefaultAddrPool shows the built-in pool. Swarm mode shows null unless a pool was given.
    commands: ["swarm init*"]
    differences:
      - 'swarm[].DefaultAddrPool: null -> (none)'
      - 'swarm[].DefaultAddrPool.0: (none) -> "IP/8"'
  - reason: A node does not list its engine's plugins.
    commands: ["node inspect *"]
    differences:
      - 'stdout.0.Description.Engine.Plugins.* -> (none)'
      - 'stdout: Plugins: -> (none)'
      - 'stdout: Log: * -> (none)'
      - 'stdout: Network: * -> (none)'
      - 'stdout: Volume: * -> (none)'
  - reason: No node is shown as the leader.
    commands: ["node inspect *", "node ls"]
    differences:
      - 'stdout.0.ManagerStatus.Leader: true -> (none)'
      - 'stdout: Leader: Yes -> (none)'
      - 'stdout: (none) -> Leader: No'
  - reason: TLSInfo lacks the issuer's subject and public key.
    commands: ["node inspect *", "swarm init*"]
    differences:
      - '*.TLSInfo.CertIssuer*: "ANY" -> *'
      - 'stdout: *Issuer Subject:*'
      - 'stdout: *Issuer Public Key:*'
  - reason: A network lists its IPv4 pool first. The engine lists the requested pool first.
    commands: ["network create * six"]
    differences:
      - 'network[six].IPAM.Config.*'
  - reason: An endpoint's DriverOpts are null instead of {}.
    commands: ["network connect *"]
    differences:
      - 'endpoint[*].DriverOpts: {} -> null'
  - reason: The DNSNames of an endpoint lack the alias of `network connect --alias`.
    commands: ["network connect --alias *"]
    differences:
      - 'endpoint[box@app].DNSNames.*'
