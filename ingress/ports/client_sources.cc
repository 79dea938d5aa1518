#include "ingress/ports/client_sources.h"

#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/sources.h"

namespace ingress {

ClientSources clientSources(const std::map<cluster::NodeId, overlay::MeshFacts>& nodes,
                            const cluster::NodeId& self, std::string_view clusterId,
                            std::vector<overlay::Subnet> networks) {
  ClientSources sources;
  const auto own = nodes.find(self);
  const bool hasTunnel = own != nodes.end() && own->second.clients.hasTunnel;
  for (const auto& [id, facts] : nodes) {
    const overlay::ClientFacts& clients = facts.clients;
    networks.insert(networks.end(), clients.bridges.begin(), clients.bridges.end());
    std::set<overlay::Address> mesh{overlay::meshAddress(clusterId, id)};
    if (facts.addressV4) mesh.insert(*facts.addressV4);
    if (id == self) sources.self = mesh;
    if (id == self || !hasTunnel || !clients.hasTunnel) continue;
    for (const overlay::Address& each : mesh) sources.tunneled[each] = clients.addresses;
  }
  // No outside client may appear as a node of the mesh or of the tunnel.
  networks.push_back(*overlay::Subnet::parse("169.254.0.0/16"));
  networks.push_back(*overlay::Subnet::parse(overlay::meshAddress(clusterId, self).text() + "/48"));
  sources.containerSubnets = overlay::widest(std::move(networks));
  return sources;
}

overlay::Address destinationOf(const ClientSources& sources, const Targets& targets,
                               const overlay::Address& target) {
  const bool isTunneled = targets.keepsSource && sources.tunneled.contains(target);
  return isTunneled ? overlay::clientTunnelAddress(target) : target;
}

std::string sourceNatRules(const ClientSources& sources, const SharedPorts& ports, int bits) {
  const std::string ip = bits == 32 ? "ip" : "ip6";
  std::string rewrite = " masquerade\n";
  for (const overlay::Address& each : sources.self) {
    if (each.bits == bits) rewrite = " snat to " + each.text() + "\n";
  }
  std::map<std::string, std::string> lists;  // by what they are compared with
  const auto add = [&lists](const std::string& key, const std::string& element) {
    lists[key].append(lists[key].empty() ? "" : ", ").append(element);
  };
  for (const overlay::Subnet& each : sources.containerSubnets) {
    if (each.first.bits == bits) add(ip + " saddr", each.text());
  }
  const std::string hostAndClient = ip + " daddr . " + ip + " saddr";
  for (const auto& [mesh, addresses] : sources.tunneled) {
    for (const overlay::Address& each : addresses) {
      if (mesh.bits == bits && each.bits == bits)
        add(hostAndClient, overlay::clientTunnelAddress(mesh).text() + " . " + each.text());
    }
  }
  for (const auto& [port, targets] : ports) {
    if (port.bits == bits && !targets.keepsSource)
      add("meta l4proto " + port.protocol + " ct original proto-dst", std::to_string(port.number));
  }
  std::string rules = "fib saddr type local" + rewrite;
  // A container can connect before the subnet of its new network is listed.
  rules += "iifname \"drv-b*\"" + rewrite;
  for (const auto& [key, list] : lists)
    rules.append(key).append(" { ").append(list).append(" }").append(rewrite);
  return rules;
}

}  // namespace ingress
