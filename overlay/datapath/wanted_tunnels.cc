#include "overlay/datapath/wanted_tunnels.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "overlay/kernel/mesh.h"
#include "overlay/model/engine_part.h"

namespace overlay {
namespace {

// The engine keeps the containers of such a network apart with firewall rules of the host.
bool isolatesContainers(const Network& network) {
  const auto icc = network.options.find("com.docker.network.bridge.enable_icc");
  return icc != network.options.end() && icc->second == "false";
}

void add(Tunnel& tunnel, const Network& network, const TunnelHost& host,
         const catalog::Endpoint& endpoint) {
  std::optional<Address> v4 = Address::parse(endpoint.address);
  std::optional<Address> v6 = Address::parse(endpoint.addressV6);
  std::optional<Mac> mac = parseMac(endpoint.mac);
  if (!mac && v4) mac = macOf(*v4);
  if (!mac) return;
  bool isAny = false;
  for (const std::optional<Address>& each : {v4, v6}) {
    if (!each || network.ownerOf(*each) != host.id) continue;
    const Pool* pool = network.pool(each->bits);
    if (*each == pool->gateway) continue;  // which every node has for itself
    tunnel.answers[*each] = *mac;
    isAny = true;
  }
  if (!isAny) return;
  tunnel.hosts[*mac] = network.encrypted ? host.mesh : host.plain;
  if (!isolatesContainers(network)) tunnel.containers.insert(*mac);
}

// Of the device at a host, which so takes in what is sent to the host: drawn as its address in the
// mesh is.
Mac macOfHost(const TunnelHost& host) {
  Mac mac{0x06};  // locally administered
  for (size_t i = 1; i < mac.size(); i++)
    mac[i] = static_cast<uint8_t>(host.mesh.number >> (8 * (i - 1)));
  return mac;
}

// What this host answers to for services, and by which the others do that.
void addVirtualIps(Tunnel& tunnel, const Network& network, const TunnelHost& self,
                   const std::vector<TunnelHost>& others) {
  tunnel.hasIpv6 = network.pool(128) != nullptr;
  for (const TunnelHost& host : others) {
    auto address = network.hostIps.find(host.id);
    if (address == network.hostIps.end()) continue;
    Mac mac = macOfHost(host);
    tunnel.answers[address->second] = mac;
    std::optional<Address> six = network.virtualV6(address->second);
    if (six && !network.virtualIps.empty()) tunnel.answers[*six] = mac;
    tunnel.hosts[mac] = network.encrypted ? host.mesh : host.plain;
  }
  auto own = network.hostIps.find(self.id);
  if (own == network.hostIps.end()) return;
  tunnel.ownIps.insert(own->second);
  for (const auto& [service, address] : network.virtualIps) tunnel.ownIps.insert(address);
  if (network.virtualIps.empty()) return;
  for (const Address& each : std::set(tunnel.ownIps)) {
    if (std::optional<Address> six = network.virtualV6(each)) tunnel.ownIps.insert(*six);
  }
}

// It is about to start, and may speak to others before they hear that it has.
bool isNew(const catalog::ContainerFacts& container) {
  return container.state == "created";
}

using Named = std::vector<std::pair<const Network*, Tunnel*>>;

// Of several networks with one name each host has one at most.
const Named::value_type* ofHost(const Named& named, const TunnelHost& host) {
  if (named.size() == 1) return &named.front();
  for (const Named::value_type& each : named) {
    bool isThere =
        std::find(host.parts.begin(), host.parts.end(), each.first->id) != host.parts.end();
    if (isThere) return &each;
  }
  return nullptr;
}

// Returns the addresses that each node may assign. The longest prefix agrees with ownerOf().
std::map<Subnet, cluster::NodeId> ownersOf(const Network& network) {
  std::map<Subnet, cluster::NodeId> owners;
  for (const Pool& pool : network.pools) {
    const int prefix = std::max(pool.subnet.prefix, pool.subnet.first.bits - network.blockBits);
    for (const auto& [block, node] : network.blocks) {
      const uint64_t first = uint64_t{block} << network.blockBits;
      if (first < pool.subnet.size()) owners[{pool.subnet.at(first), prefix}] = node;
    }
    for (const auto& [address, node] : network.fixed) {
      if (pool.subnet.contains(address)) owners[{address, address.bits}] = node;
    }
  }
  return owners;
}

// The blocks of such a network would take the mesh's own addresses from their peers.
bool overlapsMesh(const Network& network, const KernelPlan& plan) {
  for (const Subnet& address : plan.meshAddresses) {
    const Subnet mesh = *Subnet::parse(address.text());
    for (const Pool& pool : network.pools) {
      if (pool.subnet.overlaps(mesh)) return true;
    }
  }
  return false;
}

}  // namespace

Tunnels wantedTunnels(const NetworkDirectory::All& networks, const TunnelHost& self,
                      const std::vector<TunnelHost>& others, TunnelPorts ports) {
  Tunnels tunnels;
  std::unordered_map<std::string_view, Named> byName;
  for (const auto& [id, network] : networks) {
    Tunnel& tunnel = tunnels[tunnelName(network)];
    tunnel.bridge = bridgeName(network);
    tunnel.vni = network.vni;
    tunnel.port = network.encrypted ? ports.encrypted : ports.plain;
    tunnel.mtu = network.mtu;
    tunnel.local = network.encrypted ? self.mesh : self.plain;
    tunnel.mac = macOfHost(self);
    addVirtualIps(tunnel, network, self, others);
    byName[network.name].emplace_back(&network, &tunnel);
  }
  for (const TunnelHost& host : others) {
    for (const auto& [id, entry] : *host.containers) {
      if (!entry->second.running && !isNew(entry->second)) continue;
      for (const catalog::Endpoint& endpoint : entry->second.endpoints) {
        auto found = byName.find(endpoint.network);
        const Named::value_type* its =
            found == byName.end() ? nullptr : ofHost(found->second, host);
        if (its) add(*its->second, *its->first, host, endpoint);
      }
    }
  }
  return tunnels;
}

Tunnel openMesh(const TunnelHost& self, const std::vector<TunnelHost>& others, uint16_t port,
                uint32_t mtu) {
  Tunnel mesh;
  mesh.vni = openMeshVni;
  mesh.port = port;
  mesh.mtu = std::max(mtu, leastMtuOfV6);
  mesh.local = self.plain;
  mesh.mac = macOfHost(self);
  for (const TunnelHost& host : others) {
    Mac mac = macOfHost(host);
    mesh.hosts[mac] = host.plain;
    mesh.answers[host.mesh] = mac;
    if (host.meshV4) mesh.answers[*host.meshV4] = mac;
  }
  return mesh;
}

void addClientTunnel(KernelPlan& plan, const TunnelHost& self,
                     const std::vector<TunnelHost>& others, TunnelPorts ports) {
  const uint32_t mtu = plan.meshMtu - (plan.isEncrypted ? vxlanOverhead : 0);
  if (!self.meshV4 || mtu < leastMtuOfV6) return;
  // Inside WireGuard it uses IPv4, whose header is smaller.
  const auto carrier = [&plan](const TunnelHost& host) {
    return plan.isEncrypted ? *host.meshV4 : host.plain;
  };
  Tunnel& tunnel = plan.tunnels[clientDevice];
  tunnel.vni = clientTunnelVni;
  tunnel.port = plan.isEncrypted ? ports.encrypted : ports.plain;
  tunnel.mtu = mtu;
  tunnel.local = carrier(self);
  tunnel.mac = macOfHost(self);
  // Two nodes can have one IPv4 address for a moment, until one of them has drawn another.
  std::set<Address> taken{*self.meshV4};
  for (const TunnelHost& host : others) {
    if (!host.meshV4 || !taken.insert(*host.meshV4).second) continue;
    const Mac mac = macOfHost(host);
    tunnel.hosts[mac] = carrier(host);
    for (const Address& each : {*host.meshV4, host.mesh})
      tunnel.answers[clientTunnelAddress(each)] = mac;
    plan.returnPaths.push_back({mac, *host.meshV4, host.mesh});
  }
}

void addRoutedPath(KernelPlan& plan, const NetworkDirectory::All& networks, const TunnelHost& self,
                   const std::vector<TunnelHost>& others) {
  std::map<cluster::NodeId, Address> meshOf;
  std::set<Address> accepting;
  for (const TunnelHost& host : others) {
    meshOf[host.id] = host.mesh;
    if (self.acceptsRouted && host.acceptsRouted) accepting.insert(host.mesh);
  }
  for (const auto& [id, network] : networks) {
    if (!network.encrypted || isolatesContainers(network) || overlapsMesh(network, plan)) continue;
    Tunnel& tunnel = plan.tunnels.at(tunnelName(network));
    for (const Pool& pool : network.pools) tunnel.routed.subnets.push_back(pool.subnet);
    for (const auto& [block, owner] : ownersOf(network)) {
      if (meshOf.contains(owner)) tunnel.routed.blocks[meshOf[owner]].insert(block);
    }
    // Only the tunnel tells a container that its packet is too large.
    if (accepting.empty() || network.mtu > plan.meshMtu) continue;
    for (const auto& [address, mac] : tunnel.answers) {
      if (tunnel.containers.contains(mac) && accepting.contains(tunnel.hosts.at(mac)))
        tunnel.routed.targets[address] = mac;
    }
  }
}

}  // namespace overlay
