#include "overlay/network_service.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "base/json.h"
#include "base/rfc3339.h"
#include "cluster/catalog/fan_out.h"
#include "cluster/secret.h"
#include "docker/heads.h"
#include "overlay/model/allocation.h"
#include "overlay/model/default_network.h"
#include "overlay/model/engine_part.h"
#include "overlay/model/network_request.h"

namespace overlay {
namespace {

using ClaimVerdict = cluster::ClaimResult::Verdict;

constexpr std::string_view overlaps = "Pool overlaps with other one on this address space";
// Somebody who has claimed the name makes a network of it, or gives it back.
constexpr base::milliseconds claimWait(2'000), claimRetry(20);
// A node reports within this time that a route is gone.
constexpr base::milliseconds routeWait(2'000);
constexpr base::milliseconds removeTimeout(30'000);
// Of ours, so that they are nobody else's (swarm mode begins at 4096).
constexpr uint32_t firstVni = 0x800000, vnis = 0x7fffff;

// As engines draw ids.
std::string drawnId() {
  std::array<unsigned char, 32> bytes{};
  cluster::fillRandom(bytes.data(), bytes.size());
  constexpr std::string_view digits = "0123456789abcdef";
  std::string id;
  for (unsigned char each : bytes) id.append({digits[each >> 4], digits[each & 15]});
  return id;
}

std::string nameInUse(const std::string& name) {
  return "network with name " + name + " already exists";
}

}  // namespace

base::Task<base::Status> NetworkService::joinDefault(docker::CreateRequest& request,
                                                     std::optional<bool> isWanted) {
  base::Status refusal;
  bool joins = isOn() && isWanted.value_or(parts_.settings.clusterNetwork);
  if (!joins || !usesOnlyDefaultBridge(request)) co_return refusal;
  std::string name(defaultNetwork);
  if (!parts_.directory.find(name)) {
    Network network;
    network.name = name;
    Subnet subnet = *Subnet::parse(parts_.settings.clusterNetworkSubnet);
    network.pools.push_back({subnet, subnet.at(1), std::nullopt, {}});
    Created created = co_await create(std::move(network));
    // Somebody else may have been faster.
    if (!parts_.directory.find(name)) refusal = std::move(created.refusal);
  }
  if (refusal.ok()) replaceDefaultBridge(request, name);
  co_return refusal;
}

base::Task<NetworkService::Created> NetworkService::create(Network network) {
  Created created;
  if (std::string why = whyPolicyIsRefused(network); !why.empty()) {
    created.refusal = {400, std::move(why)};
    co_return created;
  }
  co_await awaitRemovedRoutes(network.pools);
  std::string key = cluster::leaseOf("network-name/" + network.name);
  std::string holder = std::string(parts_.nodes.self().text()) + "/" + drawnId();
  cluster::ClaimResult claim;
  for (base::Time until = parts_.loop.now() + claimWait;;) {
    if (isUsed(network.name)) break;
    claim = co_await parts_.claims.claim(key, holder);
    if (claim.verdict != ClaimVerdict::held || parts_.loop.now() >= until) break;
    co_await base::sleepFor(parts_.loop, claimRetry);
  }
  // Without a majority it is made all the same: who knows of both settles it.
  if (isUsed(network.name) || claim.verdict == ClaimVerdict::held) {
    created.refusal = {409, nameInUse(network.name)};
  } else {
    std::string subnetKey;
    created.refusal = co_await claimPools(network, holder, subnetKey);
    if (created.refusal.ok()) created = co_await createNamed(std::move(network));
    if (!subnetKey.empty()) parts_.claims.release(subnetKey, holder);
  }
  parts_.claims.release(key, holder);
  co_return created;
}

std::string NetworkService::whyPolicyIsRefused(const Network& network) const {
  const auto problem =
      labels::networkDefaultOf({network.labels.begin(), network.labels.end()}).problem;
  return problem ? problem->message() : parts_.here.whyNoPolicy(policyLabelIn(network.labels));
}

bool NetworkService::isUsed(const std::string& name) const {
  const Network* known = parts_.directory.find(name);
  return (known && known->name == name) ||
         !parts_.held.holders(docker::ObjectKind::network, name).empty();
}

// A client may have just removed a single-host network in order to create this one in its place.
base::Task<> NetworkService::awaitRemovedRoutes(std::vector<Pool> pools) const {
  const auto isBlocked = [this](const Pool& each) { return !routeOverlapOf(each.subnet).empty(); };
  const base::Time until = parts_.loop.now() + routeWait;
  while (std::ranges::any_of(pools, isBlocked) && parts_.loop.now() < until)
    co_await base::sleepFor(parts_.loop, claimRetry);
}

// As choosePools(), and no other network gets the first of them until the claim `key` is released,
// when all know of this one.
base::Task<base::Status> NetworkService::claimPools(Network& network, std::string holder,
                                                    std::string& key) {
  std::vector<Subnet> claimed;  // by others
  for (;;) {
    Network chosen = network;
    base::Status refusal = choosePools(chosen, claimed);
    if (!refusal.ok()) co_return refusal;
    Subnet subnet = chosen.pools.front().subnet;
    key = cluster::leaseOf("network-subnet/" + subnet.text());
    cluster::ClaimResult claim = co_await parts_.claims.claim(key, holder);
    // Somebody else's may have come to be known meanwhile.
    bool isFree = claim.verdict != ClaimVerdict::held && overlapOf(subnet).empty();
    if (isFree) {
      network = std::move(chosen);
      co_return refusal;
    }
    if (claim.verdict != ClaimVerdict::held) parts_.claims.release(key, holder);
    key.clear();
    claimed.push_back(subnet);
  }
}

base::Task<NetworkService::Created> NetworkService::createNamed(Network network) {
  Created created;
  network.id = drawnId();
  network.created = base::rfc3339Now();
  network.maker = parts_.nodes.self();
  chooseWay(network);
  created.refusal = co_await base::statusOf(
      parts_.store.create(networkKind, network.id, network, catalog::Wait::quorum, network.name));
  if (created.refusal.code() == 400) created.refusal = {503, "the cluster has too many networks"};
  if (!created.refusal.ok()) co_return created;
  // Our engine checks what is asked for as it would for one of its own.
  created.refusal = co_await parts_.here.make(network.id);
  if (!created.refusal.ok()) {
    const base::Status erased = co_await base::statusOf(
        parts_.store.erase(networkKind, network.id, catalog::Wait::quorum, network.name));
    if (!erased.ok())
      parts_.log.warn("failed to remove a rejected network", {{"reason", erased.why()}});
    co_return created;
  }
  co_await parts_.store.awaitPropagation(networkKind.key(network.id), 1);
  parts_.log.info("network created", {{"network", network.id},
                                      {"name", network.name},
                                      {"subnet", network.pools.front().subnet.text()}});
  if (network.mtu > containerMtu(parts_.dataPath.pathMtu(), network.encrypted, false))
    created.warning =
        "IPv6 needs an MTU of 1280, which is more than fits between the nodes; large "
        "packets other than TCP are fragmented";
  created.id = std::move(network.id);
  co_return created;
}

// The subnets that are asked for, if they are free, and else free ones; none of `claimed`.
base::Status NetworkService::choosePools(Network& network,
                                         const std::vector<Subnet>& claimed) const {
  for (const Pool& each : network.pools) {
    std::string overlap = overlapOf(each.subnet);
    if (overlap.empty() && std::find(claimed.begin(), claimed.end(), each.subnet) != claimed.end())
      overlap = overlaps;
    if (!overlap.empty()) return {403, overlap};
  }
  if (!network.pool(32)) {
    std::optional<Subnet> free = freeDefaultSubnet(claimed);
    if (!free)
      return {403,
              "could not find an available, non-overlapping IPv4 address pool among the "
              "defaults to assign to the network; see the setting network_pool"};
    network.pools.insert(network.pools.begin(), Pool{*free, free->at(1), std::nullopt, {}});
  }
  if (network.ipv6 && !network.pool(128)) {
    // A unique local one (RFC 4193) that is as unlikely to be another's as an id.
    std::string drawn = drawnId();
    std::string text = "fd" + drawn.substr(0, 2) + ":" + drawn.substr(2, 4) + ":" +
                       drawn.substr(6, 4) + ":" + drawn.substr(10, 4) + "::/64";
    Subnet subnet = *Subnet::parse(text);
    network.pools.push_back({subnet, subnet.at(1), std::nullopt, {}});
  }
  return {};
}

// The pools of `docker swarm init --default-addr-pool` take precedence over the settings.
std::optional<Subnet> NetworkService::freeDefaultSubnet(const std::vector<Subnet>& claimed) const {
  const cluster::ClusterOptions given = parts_.clusterOptions(), defaults;
  std::vector<std::string> pools{parts_.settings.networkPool};
  int prefix = parts_.settings.networkPrefix;
  if (given.addressPools != defaults.addressPools || given.subnetSize != defaults.subnetSize) {
    pools = given.addressPools;
    prefix = static_cast<int>(given.subnetSize);
  }
  for (const std::string& each : pools) {
    std::optional<Subnet> pool = Subnet::parse(each);
    std::optional<Subnet> free = pool ? freeSubnet(*pool, prefix, taken(claimed)) : std::nullopt;
    if (free) return free;
  }
  return std::nullopt;
}

// In an engine's words, and what it is that is there; empty if nothing is.
std::string NetworkService::overlapOf(const Subnet& subnet) const {
  for (const auto& [id, network] : parts_.directory.all()) {
    for (const Pool& each : network.pools) {
      if (each.subnet.overlaps(subnet)) return std::string(overlaps) + ": network " + network.name;
    }
  }
  return routeOverlapOf(subnet);
}

// An unknown bridge of ours may have no network in its engine, so only that engine can refuse.
std::string NetworkService::routeOverlapOf(const Subnet& subnet) const {
  for (const auto& [node, facts] : parts_.dataPath.hosts()) {
    for (const MeshFacts::Route& each : facts.routes) {
      if (!each.to.overlaps(subnet) || isBridgeName(each.interface)) continue;
      std::string name(node.text());
      for (const cluster::Node& known : parts_.nodes.nodes()) {
        if (known.id == node) name = known.name;
      }
      return std::string(overlaps) + ": " + each.to.text() + " on interface " + each.interface +
             " of node " + name;
    }
  }
  return {};
}

std::vector<Subnet> NetworkService::taken(std::vector<Subnet> all) const {
  for (const auto& [id, network] : parts_.directory.all()) {
    for (const Pool& each : network.pools) {
      if (each.subnet.first.bits == 32) all.push_back(each.subnet);
    }
  }
  for (const auto& [node, facts] : parts_.dataPath.hosts()) {
    for (const MeshFacts::Route& each : facts.routes) {
      if (each.to.first.bits == 32) all.push_back(each.to);
    }
  }
  return all;
}

// How its traffic goes between nodes, and who gives which addresses.
void NetworkService::chooseWay(Network& network) const {
  std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  network.encrypted = askedEncryption(network).value_or(parts_.settings.networkEncryption);
  bool overV6 = std::any_of(nodes.begin(), nodes.end(), [](const cluster::Node& each) {
    return each.address.find(':') != each.address.npos;
  });
  network.mtu = containerMtu(parts_.dataPath.pathMtu(), network.encrypted, overV6);
  auto asked = network.options.find("com.docker.network.driver.mtu");
  uint32_t mtu = 0;
  if (asked != network.options.end()) {
    const std::string& text = asked->second;
    std::from_chars(text.data(), text.data() + text.size(), mtu);
  }
  if (network.pool(128)) network.mtu = std::max(network.mtu, leastMtuOfV6);
  if (mtu > 0) network.mtu = std::min(network.mtu, mtu);
  uint32_t drawn = 0;
  auto isUsed = [&](const auto& each) { return each.second.vni == firstVni + drawn; };
  const NetworkDirectory::All& all = parts_.directory.all();
  do {
    cluster::fillRandom(&drawn, sizeof drawn);
    drawn %= vnis;
  } while (std::any_of(all.begin(), all.end(), isUsed));
  network.vni = firstVni + drawn;
  network.blockBits = blockBitsFor(network.pools.front().subnet, nodes.size());
  // Ahead of need: so a node that finds no majority later can go on.
  for (const cluster::Node& each : nodes) {
    std::optional<uint32_t> block = freeBlock(network);
    if (block) network.blocks.emplace(*block, each.id);
    giveHostIp(network, each.id);
  }
}

base::Task<std::vector<catalog::NodeReply>> NetworkService::askOthers(std::string target,
                                                                      std::string body,
                                                                      base::milliseconds timeout) {
  std::vector<cluster::Node> others = parts_.nodes.nodes();
  std::erase_if(others, [](const cluster::Node& each) { return each.self || !each.up; });
  base::HttpCall call = catalog::changeCall("POST", std::move(target), std::move(body), timeout);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(parts_.nodeClient.engine(), std::move(others), std::move(call));
  co_return replies;
}

base::Task<base::Status> NetworkService::remove(std::string id) {
  const Network* network = parts_.directory.find(id);
  if (!network) co_return base::Status{404, "network " + id + " not found"};
  Network removed = *network;
  base::Status refusal = co_await parts_.here.remove(removed);
  if (!refusal.ok()) co_return refusal;
  base::JsonWriter json;
  json.object().member("network", id).endObject();
  std::vector<catalog::NodeReply> replies =
      co_await askOthers("/drover/v1/networks/remove-part", json.text(), removeTimeout);
  for (const catalog::NodeReply& each : replies) {
    if (each.done) continue;
    if (each.status == 0)
      co_return base::Status{
          503, "node " + each.node.name +
                   " is not responding, so it is unknown whether its containers use network " +
                   removed.name + ": " + each.fault};
    co_return base::Status{each.status, docker::errorMessage(each.body)};
  }
  co_return co_await discard(std::move(removed));
}

base::Task<base::Status> NetworkService::discard(Network network) {
  const base::Status erased = co_await base::statusOf(
      parts_.store.erase(networkKind, network.id, catalog::Wait::allNodes, network.name));
  if (erased.ok())
    parts_.log.info("network removed", {{"network", network.id}, {"name", network.name}});
  co_return erased;
}

base::Task<> NetworkService::removePart(std::string request) {
  rapidjson::Document json = base::parseJson(request);
  const Network* network = parts_.directory.find(base::text(json, "network"));
  if (!network) co_return;
  Network removed = *network;
  base::Status refusal = co_await parts_.here.remove(removed);
  refusal.throwIfFailed();
}

}  // namespace overlay
