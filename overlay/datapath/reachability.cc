// What DataPath reports about the paths to other nodes: warnings, events and GET /drover/network.

#include "overlay/datapath/data_path.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/json.h"
#include "base/wall_clock.h"
#include "clients/api/network.h"

namespace overlay {
namespace {

const char* wordFor(ProbeTable::Way way) {
  constexpr const char* words[] = {"unknown", "open", "small packets only", "closed"};
  return words[static_cast<size_t>(way)];
}

}  // namespace

std::vector<std::string> DataPath::warnings() const {
  std::vector<std::string> all = closedWays();
  if (isActive_ && !fault_.empty())
    all.push_back("failed to configure overlay networks: " + fault_);
  if (hasLostEngineRules())
    all.emplace_back(
        "another program has deleted Docker Engine's firewall rules on this node, so its "
        "containers "
        "cannot reach other machines; restart Docker");
  std::vector<std::string> shared = sharedNames();
  all.insert(all.end(), shared.begin(), shared.end());
  return all;
}

// Made by halves of a cluster that did not hear of each other.
std::vector<std::string> DataPath::sharedNames() const {
  std::vector<std::string> all;
  for (const auto& [id, network] : parts_.directory.all()) {
    const Network* first = parts_.directory.find(network.name);
    if (first != &network)
      all.push_back("there are several networks named " + network.name +
                    ", whose containers cannot reach each other; remove one: docker network rm " +
                    id.substr(0, 12));
  }
  return all;
}

// Tells of those that have changed, and has all hosts send smaller packets where large ones are
// lost.
void DataPath::lookAtWays() {
  using Way = ProbeTable::Way;
  std::string clusterId = parts_.nodes.clusterId();
  uint32_t width = 0;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    Address address = meshAddress(clusterId, each.id);
    Way way = probes_.table().wayTo(address, parts_.loop.now());
    uint32_t widthTo = probes_.table().widthTo(address, parts_.loop.now());
    if (widthTo > 0) width = width ? std::min(width, widthTo) : widthTo;
    if (way == Way::unknown) continue;
    Way before = std::exchange(ways_.try_emplace(each.id, Way::open).first->second, way);
    if (before == way) continue;
    for (const WayListener& listener : wayListeners_) listener(each, wordFor(before), wordFor(way));
  }
  if (width == 0) return;
  measuredMtu_ = width + meshOverhead_;
  parts_.log.warn("large packets are lost between hosts; lowering the MTU",
                  {{"mtu", std::to_string(measuredMtu_)}});
  tellFacts();
  work_.wake();
}

std::vector<std::string> DataPath::closedWays() const {
  std::vector<std::string> all;
  if (!isActive_) return all;
  std::string clusterId = parts_.nodes.clusterId();
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    ProbeTable::Way way = probes_.table().wayTo(meshAddress(clusterId, each.id), parts_.loop.now());
    std::string who = "node " + each.name + " (" + each.address + ")";
    // What it has told is known, and there is no word of networks.
    if (!each.self && each.up && each.complete && !hosts_.contains(each.id))
      all.push_back("containers cannot reach containers on " + who +
                    ": overlay_networks is off on that node");
    if (way == ProbeTable::Way::closed)
      all.push_back("containers cannot reach containers on " + who + ": is UDP port " +
                    std::to_string(meshPort_) + " open between the hosts?");
    if (way == ProbeTable::Way::narrow)
      all.push_back("large packets do not reach " + who +
                    ": the path MTU is smaller than the MTU of the interfaces");
  }
  return all;
}

// Each once, and again when it has been well meanwhile.
void DataPath::tellWarnings() {
  std::set<std::string> now;
  for (std::string& each : closedWays()) {
    if (!warned_.contains(each))
      parts_.log.warn("overlay network connectivity problem", {{"reason", each}});
    now.insert(std::move(each));
  }
  if (now.empty() && !warned_.empty()) parts_.log.info("all nodes are reachable again");
  warned_ = std::move(now);
}

base::Task<std::string> DataPath::report() {
  asksPeers_ = true;
  changed();
  co_await settled();
  asksPeers_ = false;
  int64_t now = base::unixTime();
  api::Mesh mesh{fault_, own_.mtu, {}};
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    if (node.self) continue;
    api::MeshPeer& shown = mesh.peers.emplace_back();
    shown.id = node.id.text();
    shown.name = node.name;
    shown.address = node.address;
    shown.isUp = node.up;
    shown.reachability = wordFor(wayTo(node.id));
    if (auto roundTrip = probes_.table().roundTrip(meshAddress(parts_.nodes.clusterId(), node.id)))
      shown.roundTripMicroseconds = roundTrip->count();
    auto facts = hosts_.find(node.id);
    if (facts == hosts_.end()) continue;
    shown.mtu = facts->second.mtu;
    auto peer = peers_.find(facts->second.publicKey);
    if (peer == peers_.end()) continue;
    const MeshPeerState& state = peer->second;
    shown.endpoint = state.endpoint;
    shown.secondsSinceHandshake = state.handshake ? now - state.handshake : -1;
    shown.bytesReceived = state.received;
    shown.bytesSent = state.sent;
  }
  co_return base::encodeJson(mesh);
}

}  // namespace overlay
