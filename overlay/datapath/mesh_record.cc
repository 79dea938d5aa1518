// What DataPath publishes in this node's mesh record: its keys, addresses, MTU and routes.

#include "overlay/datapath/data_path.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/wall_clock.h"
#include "overlay/model/engine_part.h"

namespace overlay {
namespace {

constexpr uint32_t usualMtu = 1500;

}  // namespace

void DataPath::tellFacts() {
  own_.publicKey = keys_->publicKey();
  own_.nextPublicKey = keys_->nextPublicKey();
  own_.port = static_cast<uint16_t>(parts_.settings.wireguardPort);
  own_.addressV4 = addressV4();
  own_.mtu = usualMtu;
  own_.dataPath = Address::parse(parts_.dataPathAddress());
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    std::optional<Address> address = each.self ? dataAddressOf(each) : std::nullopt;
    if (!address) continue;
    try {
      MeshFacts found = parts_.kernel.describe(*address);
      interfaceMtu_ = found.mtu;
      if (found.mtu > 0) own_.mtu = std::clamp<uint32_t>(found.mtu, leastMtuOfV6, UINT16_MAX);
      if (measuredMtu_ > 0) own_.mtu = std::min(own_.mtu, measuredMtu_);
      updateRoutes(std::move(found.routes));
      own_.clients = std::move(found.clients);
    } catch (const std::exception& failed) {
      parts_.log.warn("cannot read this host's MTU and routes", {{"reason", failed.what()}});
    }
  }
  parts_.records.put(meshRecord, encode(own_));
}

// Returns whether the routes have changed. The bridge of a deleted network can remain for a while,
// and must not block its subnet.
bool DataPath::updateRoutes(std::vector<MeshFacts::Route> routes) {
  std::erase_if(deletedRoutes_,
                [&](const auto& each) { return !std::ranges::contains(routes, each); });
  routes = foreignRoutes(std::move(routes), parts_.directory);
  std::erase_if(routes, [this](const MeshFacts::Route& route) {
    return std::ranges::any_of(deletedRoutes_, [&](const MeshFacts::Route& deleted) {
      return deleted.interface == route.interface && deleted.to.contains(route.to);
    });
  });
  return std::exchange(own_.routes, routes) != routes;
}

std::optional<Address> DataPath::dataAddressOf(const cluster::Node& node) const {
  auto facts = hosts_.find(node.id);
  std::optional<Address> given = node.self ? own_.dataPath : std::nullopt;
  if (!node.self && facts != hosts_.end()) given = facts->second.dataPath;
  return given ? given : Address::parse(node.address);
}

// The first of those that it may have that no node before it has.
Address DataPath::addressV4() const {
  cluster::NodeId self = parts_.nodes.self();
  for (int attempt = 0;; attempt++) {
    Address address = meshAddressV4(parts_.nodes.clusterId(), self, attempt);
    bool isTaken = std::any_of(hosts_.begin(), hosts_.end(), [&](const auto& each) {
      return each.first < self && each.second.addressV4 == address;
    });
    if (!isTaken) return address;
  }
}

// Of the cluster's authority that signed our certificate last.
std::string DataPath::issuer() const {
  for (const cluster::NodeView& each : parts_.nodes.nodeViews()) {
    if (each.self) return each.record.issuer;
  }
  return {};
}

void DataPath::rotateKeys() {
  std::string issuer = this->issuer();
  bool isNew = false;
  try {
    isNew = !issuer.empty() && keys_->rotate(issuer, cluster::wallNow(), parts_.loop.now());
  } catch (const std::exception& failed) {
    parts_.log.warn("failed to rotate the WireGuard key", {{"reason", failed.what()}});
  }
  if (isNew) {
    tellFacts();
    work_.wake();
  }
}

uint32_t DataPath::pathMtu() const {
  uint32_t least = own_.mtu ? own_.mtu : usualMtu;
  for (const auto& [id, facts] : hosts_) least = std::min(least, facts.mtu);
  return least;
}

// Others cannot know by a name alone which of several networks it is that this host has.
void DataPath::tellParts(const std::set<std::string>& tunnels) {
  std::vector<std::string> parts;
  for (const auto& [id, network] : parts_.directory.all()) {
    bool isShared = parts_.directory.countOf(network.name) > 1;
    if (isShared && tunnels.contains(tunnelName(network))) parts.push_back(id);
  }
  if (std::exchange(own_.parts, parts) != parts) parts_.records.put(meshRecord, encode(own_));
}

std::vector<MeshFacts::Route> foreignRoutes(std::vector<MeshFacts::Route> routes,
                                            const NetworkDirectory& networks) {
  std::set<std::string> bridges;
  for (const auto& [id, network] : networks.all()) bridges.insert(bridgeName(network));
  std::erase_if(routes, [&](const auto& each) { return bridges.contains(each.interface); });
  return routes;
}

}  // namespace overlay
