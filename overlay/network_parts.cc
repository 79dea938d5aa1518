#include "overlay/network_parts.h"

#include <algorithm>
#include <format>
#include <utility>

#include "base/fault.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/locator.h"
#include "docker/drawn_address.h"
#include "docker/kept_names.h"
#include "docker/merge_json.h"
#include "docker/version.h"
#include "labels/update_labels.h"
#include "overlay/model/allocation.h"
#include "overlay/model/endpoint_config.h"
#include "overlay/model/engine_part.h"
#include "overlay/model/recreation.h"
#include "overlay/model/service_address.h"

namespace overlay {
namespace {

constexpr base::milliseconds makeTimeout(60'000);
// Containers that left a network and have joined none since, as far as they are remembered.
constexpr size_t maxLeft = 1'000;
// A part that no container is on, be it a stopped one, is removed after so long.
constexpr base::milliseconds keptUnused(10 * 60'000), tidyEvery(5 * 60'000);
// Longer than a test container of `doctor` lives.
constexpr base::milliseconds retryRemovalFor(150'000), retryRemovalEvery(5'000);
// The API from which on a container has a MAC for each network.
constexpr std::string_view endpointMacs = "1.44";
// The API version of Engine 29, the first that can use nftables instead of iptables.
constexpr std::string_view nftablesBackend = "1.52";

// What is no address is for the engine to refuse; one of the container itself stays.
bool isOtherHost(const std::string& nameServer) {
  return Address::parse(nameServer) && !nameServer.starts_with("127.") && nameServer != "::1";
}

// A container that is created from the inspection of another one carries the MAC that was derived
// from that one's address. With a new address, it would share the MAC with the old address's next
// holder.
bool isDerivedMac(const std::string& text, const Network& network) {
  const std::optional<Mac> mac = parseMac(text);
  if (!mac) return false;
  Address address;
  for (size_t i = 2; i < mac->size(); i++) address.number = address.number << 8 | mac->at(i);
  return macOf(address) == *mac && network.pools.front().subnet.contains(address);
}

}  // namespace

NetworkParts::NetworkParts(Parts parts)
    : parts_(std::move(parts)),
      tidying_(
          parts_,
          {.name = "local-networks",
           .resync = tidyEvery,
           .grace = tidyEvery,
           .wakesOnNodes = false},
          [this] { return tidy(); }, [this] { unused_.clear(); }),
      tasks_(base::tellFaults(parts_.log, "local networks")) {
  // It may have been removed while we were away.
  parts_.directory.onChange([this](const Network& network, bool isGone) {
    if (isGone) tasks_.spawn(removeLeft(network));
  });
}

// Its engine keeps it while a container is on it.
base::Task<> NetworkParts::removeLeft(Network network) {
  base::Status refusal = co_await remove(network);
  unused_.erase(network.id);
  parts_.addresses.forget(network.id);
  // A part that stays blocks the next network with that subnet.
  for (const base::Time until = parts_.loop.now() + retryRemovalFor;
       !refusal.ok() && parts_.nodes.clustered() && parts_.loop.now() < until;) {
    co_await base::sleepFor(parts_.loop, retryRemovalEvery);
    if (!parts_.nodes.clustered() || parts_.directory.find(network.id)) co_return;
    refusal = co_await remove(network);
  }
  // After this node has left the cluster, its containers may still use the part.
  if (!refusal.ok() && parts_.nodes.clustered())
    parts_.log.warn("failed to remove the local bridge of a deleted network",
                    {{"network", network.name}, {"reason", refusal.why()}});
}

base::Task<> NetworkParts::tidy() {
  std::vector<std::string> ids;
  for (const auto& [id, network] : parts_.directory.all()) ids.push_back(id);
  for (const std::string& id : ids) {
    const Network* network = parts_.directory.find(id);
    if (network) co_await tidy(*network);
  }
}

base::Task<> NetworkParts::tidy(Network network) {
  std::set<Address> taken = parts_.addresses.takenOf(network);
  cluster::NodeId self = parts_.nodes.self();
  std::function<bool(Network&)> giveBack = [this, &taken, self](Network& now) {
    auto isLeft = [this](const auto& each) { return parts_.nodes.wasRemoved(each.second); };
    size_t blocks = std::erase_if(now.blocks, isLeft);
    size_t fixed = std::erase_if(now.fixed, [&](const auto& each) {
      return isLeft(each) || (each.second == self && !taken.contains(each.first));
    });
    return blocks + fixed > 0;
  };
  Network kept = network;
  if (giveBack(kept)) {
    base::Status given = co_await parts_.directory.edit(network.id, std::move(giveBack));
    if (!given.ok()) parts_.log.debug("failed to release addresses", {{"reason", given.why()}});
  }
  base::Time now = parts_.loop.now();
  if (!taken.empty()) {
    unused_.erase(network.id);
    co_return;
  }
  base::Time& since = unused_.try_emplace(network.id, now).first->second;
  if (since == base::Time::max() || now < since + keptUnused) co_return;
  since = base::Time::max();
  base::Status refusal = co_await remove(network);
  if (!refusal.ok())
    parts_.log.debug("failed to remove the unused local bridge of a network",
                     {{"reason", refusal.why()}});
}

base::Task<base::Status> NetworkParts::make(std::string id) {
  while (making_.contains(id)) co_await made_.wait();
  making_.insert(id);
  base::Status refusal;
  try {
    refusal = co_await makePart(id);
  } catch (...) {
    making_.erase(id);
    made_.fire();
    throw;
  }
  making_.erase(id);
  made_.fire();
  if (refusal.ok()) unused_.erase(id);
  co_return refusal;
}

base::Task<base::Status> NetworkParts::makePart(std::string id) {
  const Network* network = parts_.directory.find(id);
  if (!network) co_return base::Status{404, "network " + id + " not found"};
  cluster::Node here = catalog::NodeClient::here();
  std::string path = "/networks/" + base::encodeQueryValue(network->name);
  catalog::NodeReply found = co_await parts_.nodeClient.get(here, path, catalog::lookupTimeout);
  if (found.status == 200 && isPartOf(found.body, id)) co_return base::Status();
  if (found.status == 200) {
    std::string name(base::text(base::parseJson(found.body), "Name"));
    co_return base::Status{409, "this node's engine already has a local network " + name +
                                    "; remove it, or use another name"};
  }
  if (found.status != 404) co_return catalog::refusalOf(found);
  base::Status refusal = co_await takeBlock(id);
  if (!refusal.ok()) co_return refusal;
  EngineFirewall firewall = EngineFirewall::iptables;
  if (!docker::isOlderVersion(parts_.engine.engineVersion(), nftablesBackend)) {
    catalog::NodeReply info = co_await parts_.nodeClient.get(here, "/info");
    if (!info.done) co_return catalog::refusalOf(info);
    firewall = engineFirewall(info.body);
  }
  network = parts_.directory.find(id);
  if (!network) co_return base::Status{404, "network " + id + " not found"};
  std::string body = partRequest(*network, parts_.nodes.self(), firewall);
  base::HttpCall call =
      catalog::changeCall("POST", "/networks/create", std::move(body), makeTimeout);
  catalog::NodeReply made = co_await parts_.nodeClient.call(here, std::move(call));
  if (made.status != 201) co_return co_await withOverlap(catalog::refusalOf(made), std::move(id));
  parts_.log.info("network created on this node's engine", {{"network", id}});
  co_return base::Status();
}

// The engine's refusal does not say which of its networks has the subnet.
base::Task<base::Status> NetworkParts::withOverlap(base::Status refusal, std::string id) const {
  const catalog::NodeReply list =
      co_await parts_.nodeClient.get(catalog::NodeClient::here(), "/networks");
  const Network* network = parts_.directory.find(id);
  const std::string other = network ? overlappingNetwork(list.body, *network) : "";
  const auto self = catalog::nodeCalled(parts_.nodes, parts_.nodes.self().text());
  if (other.empty() || !self) co_return refusal;
  std::string why = std::format("{}: network {} overlaps the single-host network {} of node {}; ",
                                refusal.why(), network->name, other, self->name);
  // The engine's default network cannot be removed.
  if (other != "bridge")
    why += std::format("remove that one with \"docker network rm {}/{}\", or ", self->name, other);
  co_return base::Status{refusal.code(), why + "use another subnet"};
}

// Of which we give addresses to containers.
base::Task<base::Status> NetworkParts::takeBlock(std::string id) {
  cluster::NodeId self = parts_.nodes.self();
  bool isFull = false;
  std::function<bool(Network&)> take = [this, self, &isFull](Network& network) {
    bool hasOne = std::any_of(network.blocks.begin(), network.blocks.end(),
                              [&](const auto& each) { return each.second == self; });
    bool isRouted = giveHostIp(network, self);
    if (hasOne) return isRouted;
    isFull = !assignBlock(network, self,
                          [this](const auto& node) { return parts_.nodes.wasRemoved(node); });
    return !isFull;
  };
  base::Status taken = co_await parts_.directory.edit(id, std::move(take));
  if (!taken.ok()) co_return base::Status(503, taken.why());
  if (isFull) co_return base::Status{409, "could not find an available IP address"};
  co_return base::Status();
}

const Network* NetworkParts::find(std::string_view reference) const {
  return parts_.hostNetworks.isOnThisNode(reference) ? nullptr : parts_.directory.find(reference);
}

bool NetworkParts::concern(const docker::CreateRequest& request) const {
  if (parts_.directory.all().empty()) return false;
  std::vector<std::string> names = request.networks();
  return std::any_of(names.begin(), names.end(),
                     [this](const std::string& each) { return parts_.directory.find(each); });
}

std::string NetworkParts::whyPolicyCannotApply(const docker::CreateRequest& request) const {
  return overlay::whyPolicyCannotApply(
      request, [this](const std::string& network) { return !network.empty() && find(network); });
}

bool NetworkParts::sharesAddress(const docker::CreateRequest& request,
                                 const catalog::ContainerFacts& other) const {
  for (const auto& [name, endpoint] : request.endpoints()) {
    const Network* network = find(name);
    const AskedAddresses asked = askedAddresses(endpoint);
    for (const catalog::Endpoint& each : other.endpoints) {
      bool isSame = (asked.v4 && asked.v4 == Address::parse(each.address)) ||
                    (asked.v6 && asked.v6 == Address::parse(each.addressV6));
      if (network && network->name == each.network && isSame) return true;
    }
  }
  return false;
}

// What is asked for of each network, among them the main one if it is one of the cluster's.
docker::CreateRequest::Endpoints NetworkParts::endpointsOf(
    const docker::CreateRequest& request) const {
  docker::CreateRequest::Endpoints endpoints = request.endpoints();
  std::string mode = request.networkMode();
  const Network* main = find(mode);
  auto isMain = [&](const auto& each) { return find(each.first) == main; };
  if (main && std::none_of(endpoints.begin(), endpoints.end(), isMain))
    endpoints.emplace_back(mode, "{}");
  return endpoints;
}

void NetworkParts::keepLinks(docker::CreateRequest& request) const {
  std::vector<std::string> links = request.links();
  docker::CreateRequest::Endpoints endpoints = endpointsOf(request);
  auto ours = std::find_if(endpoints.begin(), endpoints.end(),
                           [this](const auto& each) { return find(each.first); });
  if (links.empty() || ours == endpoints.end()) return;
  ours->second = docker::withKeptLinks(ours->second, links);
  request.setEndpoints(endpoints);
  request.dropLinks();
}

base::Task<base::Status> NetworkParts::prepare(docker::CreateRequest& request, std::string name,
                                               std::vector<std::string> wanted,
                                               std::string replaced) {
  base::Status refusal;
  if (std::ranges::none_of(request.networks(), [this](const auto& each) { return find(each); }))
    co_return refusal;
  const docker::LabelPairs given = request.labels();
  std::string inherited;
  if (!labels::startsFirst({given.begin(), given.end()}))
    inherited = co_await networksOfPredecessor(std::move(name));
  docker::CreateRequest::Endpoints endpoints = endpointsOf(request);
  const Network* main = find(request.networkMode());
  if (main) request.setNetworkMode(main->name);
  for (auto& [reference, endpoint] : endpoints) {
    const Network* network = find(reference);
    if (!network) continue;
    reference = network->name;
    if (network == main && !askedAddresses(endpoint).v4 &&
        isDerivedMac(request.macAddress(), *network))
      request.dropMacAddress();
    // Which the client has chosen for the container.
    std::string mac = network == main ? request.macAddress() : std::string();
    if (!mac.empty() && takesMacs()) endpoint = docker::withMac(endpoint, mac);
    AddressHints hints{.replaced = replaced, .inherited = inherited};
    if (network == main || !main) hints.wanted = std::exchange(wanted, {});
    refusal = co_await prepare(network->id, endpoint, std::move(hints));
    if (!refusal.ok()) co_return refusal;
  }
  takeNames(request, endpoints);
  request.setEndpoints(endpoints);
  parts_.dataPath.changed();
  co_return refusal;
}

base::Task<> NetworkParts::made() {
  co_await parts_.dataPath.settled();
  co_await parts_.published();
}

// The container asks its engine for names, and what that does not know it asks of us; while we are
// away, of those that it would have asked without us.
void NetworkParts::takeNames(docker::CreateRequest& request,
                             docker::CreateRequest::Endpoints& endpoints) const {
  std::optional<std::vector<std::string>> others = parts_.nameServers();
  docker::NameServers asked = request.nameServers();
  if (asked.servers && !asked.servers->empty() && others) others = asked.servers;
  if (!others || !std::all_of(others->begin(), others->end(), isOtherHost)) return;
  std::vector<Address> reached;
  for (const std::string& each : request.networks()) {
    const Network* network = find(each);
    reached.push_back(network ? serviceAddressOf(*network) : serviceAddress);
  }
  auto common = std::find(reached.begin(), reached.end(), serviceAddress);
  bool hasWayOut = reached.empty() || common != reached.end();
  for (auto& [name, endpoint] : endpoints) {
    if (find(name)) endpoint = docker::withKeptNameServers(endpoint, asked);
  }
  std::vector<std::string> servers{(hasWayOut ? serviceAddress : reached.front()).text()};
  if (hasWayOut) servers.insert(servers.end(), others->begin(), others->end());
  std::vector<std::string> options = asked.options.value_or(std::vector<std::string>());
  // With it an engine answers names without a dot by itself. Without any it takes the host's.
  std::erase_if(options, [](const std::string& each) { return each.starts_with("ndots:"); });
  if (options.empty()) options.emplace_back("timeout:5");
  request.setNameServers({std::move(servers), std::move(options)});
}

base::Task<base::Status> NetworkParts::prepare(std::string id, std::string& endpoint,
                                               AddressHints hints) {
  base::Status refusal = co_await make(id);
  if (refusal.ok()) refusal = co_await address(std::move(id), endpoint, std::move(hints));
  if (parts_.nameServers()) endpoint = docker::withKeptAliases(endpoint);
  co_return refusal;
}

base::Task<std::string> NetworkParts::networksOfPredecessor(std::string name) const {
  std::string predecessor;
  for (const auto& [id, entry] : parts_.index.of(parts_.nodes.self())) {
    if (recreates(name, entry->first, entry->second)) predecessor = entry->first;
  }
  if (predecessor.empty()) co_return std::string();
  Joined joined = co_await joinedBy(std::move(predecessor));
  co_return std::move(joined.networks);
}

base::Task<base::Status> NetworkParts::join(std::string id, std::string container,
                                            std::string& endpoint) {
  Joined joined = co_await joinedBy(std::move(container));
  // Swarm mode replaces the endpoint of a container that is not running. For a bridge network, the
  // engine keeps the first one.
  const Network* network = parts_.directory.find(id);
  std::optional<docker::JsonObject> endpoints = docker::JsonObject::parse(joined.networks);
  const bool replaces = network && network->scope == "swarm" && !joined.isRunning && endpoints &&
                        !endpoints->find(network->name).empty();
  const std::string name = network ? network->name : "";
  AddressHints hints{.replaced = replaces ? joined.id : ""};
  // Before API 1.44, Compose connects a container to its networks after the create.
  if (!joined.isRunning && !joined.startsFirst)
    hints.inherited = co_await networksOfPredecessor(joined.name);
  base::Status refusal = co_await prepare(std::move(id), endpoint, std::move(hints));
  if (refusal.ok() && replaces) refusal = co_await disconnect(name, joined.id);
  if (!refusal.ok()) co_return refusal;
  parts_.dataPath.changed();
  co_await parts_.dataPath.settled();
  if (beforeJoin_ && joined.isRunning) {
    const AskedAddresses asked = askedAddresses(endpoint);
    catalog::Endpoint added{name, asked.v4 ? asked.v4->text() : "",
                            asked.v6 ? asked.v6->text() : "", ""};
    refusal = co_await base::statusOf(beforeJoin_(joined.id, std::move(added)));
    if (!refusal.ok()) co_return refusal;
  }
  std::optional<std::string> named = docker::withNameServersOf(endpoint, joined.networks);
  auto left = left_.find(joined.id);
  if (left != left_.end()) {
    if (!named) named = docker::withNameServersOf(endpoint, left->second);
    left_.erase(left);
  }
  if (named) endpoint = std::move(*named);
  co_return refusal;
}

base::Task<base::Status> NetworkParts::disconnect(std::string name, std::string container) const {
  base::JsonWriter body;
  body.object().member("Container", container).endObject();
  std::string target = "/networks/" + base::encodeQueryValue(name) + "/disconnect";
  base::HttpCall call = catalog::changeCall("POST", std::move(target), body.text(), makeTimeout);
  const cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply reply = co_await parts_.nodeClient.call(here, std::move(call));
  co_return reply.status == 200 ? base::Status() : catalog::refusalOf(reply);
}

base::Task<> NetworkParts::leave(std::string container) {
  Joined joined = co_await joinedBy(std::move(container));
  if (!docker::withNameServersOf("", joined.networks)) co_return;
  if (left_.size() >= maxLeft) left_.erase(left_.begin());
  left_[joined.id] = std::move(joined.networks);
}

base::Task<NetworkParts::Joined> NetworkParts::joinedBy(std::string container) const {
  catalog::NodeReply reply =
      co_await parts_.nodeClient.inspect(catalog::NodeClient::here(), std::move(container));
  std::optional<docker::JsonObject> json = docker::JsonObject::parse(reply.body);
  if (reply.status != 200 || !json) co_return Joined();
  std::optional<docker::JsonObject> settings =
      docker::JsonObject::parse(json->find("NetworkSettings"));
  std::optional<docker::JsonObject> state = docker::JsonObject::parse(json->find("State"));
  std::string_view name = docker::insideQuotes(json->find("Name")).value_or("");
  if (name.starts_with('/')) name.remove_prefix(1);
  const auto given = base::textMap(base::parseJson(json->find("Config")), "Labels");
  const bool startsFirst = labels::startsFirst({given.begin(), given.end()});
  co_return Joined{std::string(docker::insideQuotes(json->find("Id")).value_or("")),
                   std::string(settings ? settings->find("Networks") : ""),
                   state && state->find("Running") == "true", std::string(name), startsFirst};
}

base::Task<base::Status> NetworkParts::address(std::string id, std::string& endpoint,
                                               AddressHints hints) {
  const std::vector<std::string>& wanted = hints.wanted;
  const std::string& replaced = hints.replaced;
  AskedAddresses asked = askedAddresses(endpoint);
  base::Status refusal;
  if (asked.isWrong) co_return refusal;  // for the engine to refuse
  for (const std::optional<Address>& each : {asked.v4, asked.v6}) {
    if (!each) continue;
    refusal = co_await parts_.addresses.take(id, *each, replaced);
    if (!refusal.ok()) co_return refusal;
  }
  std::optional<Address> v4 = asked.v4;
  // The engine would pick an IPv6 address from another node's block.
  const Network* known = parts_.directory.find(id);
  if (const std::optional<Address> v6 =
          known && v4 && !asked.v6 ? known->v6Beside(*v4) : std::nullopt) {
    refusal = co_await parts_.addresses.takeBeside(id, *v4, *v6, replaced);
    if (!refusal.ok()) co_return refusal;
    endpoint = docker::withDrawnV6(endpoint, v4->text(), v6->text());
  }
  if (!v4) {
    const std::optional<docker::JsonObject> before = docker::JsonObject::parse(hints.inherited);
    std::optional<Address> inherited;
    if (before && known) inherited = inheritedAddress(before->find(known->name), wanted);
    base::Result<uint64_t> place = co_await parts_.addresses.takeAny(id, wanted, inherited);
    const Network* network = parts_.directory.find(id);
    if (!place.ok() || !network) co_return base::Status{409, place.why()};
    if (isDerivedMac(std::string(base::text(base::parseJson(endpoint), "MacAddress")), *network))
      endpoint = docker::withoutMac(endpoint);
    const Pool* pool = network->pool(128);
    std::string v6 = pool && !asked.v6 ? pool->subnet.at(place.value()).text() : "";
    if (!v6.empty()) parts_.addresses.hold(*network, pool->subnet.at(place.value()));
    v4 = network->pools.front().subnet.at(place.value());
    bool isWanted = std::find(wanted.begin(), wanted.end(), v4->text()) != wanted.end();
    endpoint = isWanted ? docker::withAddress(endpoint, v4->text(), v6)
                        : docker::withDrawnAddress(endpoint, v4->text(), v6);
  }
  // Else engines from 28.0 on draw another one at each start, which others would have to learn.
  if (takesMacs()) endpoint = docker::withMac(endpoint, textOf(macOf(*v4)));
  co_return refusal;
}

bool NetworkParts::takesMacs() const {
  return !docker::isOlderVersion(parts_.engine.engineVersion(), endpointMacs);
}

base::Task<base::Status> NetworkParts::remove(const Network& network) {
  cluster::Node here = catalog::NodeClient::here();
  std::string path = "/networks/" + base::encodeQueryValue(network.name);
  std::string id = network.id;
  catalog::NodeReply found = co_await parts_.nodeClient.get(here, path, catalog::lookupTimeout);
  base::Status refusal;
  if (found.status == 404 || (found.status == 200 && !isPartOf(found.body, id))) co_return refusal;
  if (found.status != 200) co_return catalog::refusalOf(found);
  std::string part(base::text(base::parseJson(found.body), "Id"));
  base::HttpCall call = catalog::changeCall("DELETE", "/networks/" + part, {}, makeTimeout);
  catalog::NodeReply removed = co_await parts_.nodeClient.call(here, std::move(call));
  if (!removed.done && removed.status != 404) refusal = catalog::refusalOf(removed);
  // Clients know it by the id that all nodes share.
  if (std::string why = refusal.why(); why.find(part) != why.npos)
    refusal = {refusal.code(), why.replace(why.find(part), part.size(), id)};
  if (refusal.ok()) parts_.addresses.forget(id);
  co_return refusal;
}

}  // namespace overlay
