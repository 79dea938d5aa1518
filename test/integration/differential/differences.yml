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
      - 'stderr: (none) -> *node ID is the current node; run "docker swarm leave" on it*'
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
      - 'network[ingress]: "(created)" -> (none)'
  - reason: The error also says what is wrong with the token.
    commands: ["2: swarm join --token nonsense *"]
    differences:
      - 'stderr: Error response from daemon: invalid join token -> (none)'
      - 'stderr: (none) -> Error response from daemon: invalid join token: *'
  - reason: The error has the same prefix as all other errors in a service's spec.
    since_engine: 29
    commands: ["service create * --memory-swap *"]
    differences:
      - 'stderr: Error response from daemon: memory swap provided* -> (none)'
      - 'stderr: (none) -> * InvalidArgument desc = memory swap provided, but no memory-limit was set'
  - reason: Every network spans all nodes, and each node takes addresses from it in blocks. The default subnet is a /22.
    commands: ["network *", "stack *", "service inspect *", "run *"]
    differences:
      - '*.IPPrefixLen: * -> 22'
      - '*.IPAM.Config.*.Subnet: "IP/*" -> "IP/22"'
      - '*.Addr: "IP/24" -> "IP/22"'
  - reason: The same, in the counts of addresses.
    since_engine: 29
    commands: ["network *", "stack *"]
    differences:
      - '*.Status.IPAM.Subnets.IP/*'
  - reason: Containers reach the outside through the network's own bridge, so there is no docker_gwbridge.
    commands: ["network ls*", "network connect *", "run *"]
    differences:
      - 'endpoint[*].Gateway: "" -> "*"'
      - 'stdout: *docker_gwbridge* -> (none)'
  - reason: The same, where only IDs are printed.
    commands: ["network ls --quiet"]
    differences:
      - 'stdout: ID -> (none)'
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
  - reason: The network ingress stands for the mesh, which has a fixed link-local subnet and is no VXLAN.
    commands: ["swarm init*"]
    differences:
      - 'network[ingress].IPAM.Config.0.*'
      - 'network[ingress].Options*'
  - reason: Nodes forward a published port straight to the tasks, so a service needs no virtual IP on ingress.
    commands: ["service inspect --format '{{len .Endpoint.VirtualIPs}}' web"]
    differences:
      - 'stdout: 2 -> (none)'
      - 'stdout: (none) -> 1'
  - reason: An update that changes nothing keeps PreviousSpec, so a repeated deploy does not make a rollback useless.
    commands: ["service update *", "stack deploy *"]
    differences:
      - 'service[*].PreviousSpec: *'
  - reason: drover stores secrets itself and calls no engine plugin, so a secret driver is rejected.
    commands: ["secret create --driver *"]
    differences:
      - 'stderr: *plugin "vault" not found -> (none)'
      - 'stderr: (none) -> *secret drivers are not supported'
  - reason: Empty maps of a network are {}, as for the engine's own networks. Earlier versions of drover offered that.
    commands: ["network *", "stack *", "swarm init*"]
    differences:
      - '*: null -> {}'
  - reason: A bridge network spans all nodes whatever its scope, so it has one subnet from the start.
    commands: ["network create --scope swarm *"]
    differences:
      - 'network[scoped].*'
  - reason: DefaultAddrPool is always a list, as docker-py expects. The default pool lies within the one that is shown.
    commands: ["swarm init*"]
    differences:
      - 'swarm[].DefaultAddrPool: null -> (none)'
      - 'swarm[].DefaultAddrPool.0: (none) -> "IP/8"'
  - reason: The cluster's CA has another name than swarm-ca.
    commands: ["node inspect *"]
    differences:
      - 'stdout: *Issuer Subject:*'
  - reason: A network shows its gateway even if the client named none, because all nodes must use the same one.
    commands: ["network create * six"]
    differences:
      - 'network[six].IPAM.Config.0.Gateway: (none) -> *'
  - reason: drover stores aliases in an endpoint's DriverOpts and hides them. Without other options, the member is null.
    commands: ["network connect *"]
    differences:
      - 'endpoint[*].DriverOpts: {} -> null'

defects: []
