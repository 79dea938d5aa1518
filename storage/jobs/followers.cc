#include "storage/jobs/followers.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "base/json.h"
#include "cluster/catalog/moving_name.h"
#include "storage/jobs/stop_markers.h"
#include "storage/worker/waiting.h"
#include "workloads/orchestrator/model/container_labels.h"

namespace storage {
namespace {

constexpr int startRetries = 2, maxSuccessors = 100;
constexpr milliseconds retryStartAfter(500), checkRecordsEvery(100);
constexpr std::chrono::seconds recordsArriveWithin(10);
constexpr std::chrono::minutes replacementEndsWithin(10);

bool mayBeTemporary(const catalog::NodeReply& reply) {
  return !reply.done && (reply.status == 0 || reply.status >= 500);
}

// Returns the IDs of the running containers whose network mode names this one.
std::vector<std::string> networkUsersOf(const Site& site,
                                        const catalog::ContainerIndex::Entry& owner) {
  constexpr std::string_view prefix = "container:";
  std::vector<std::string> ids;
  for (const auto& [id, entry] : site.context.index.of(owner.second.owner)) {
    const cluster::Record* record = site.context.records.find(
        owner.second.owner, std::string(catalog::containerRecords) + entry->first);
    if (!record || entry->second.state != "running" || !record->value.contains(prefix)) continue;
    const rapidjson::Document json = base::parseJson(record->value);
    const std::string_view mode = base::text(base::child(json, "HostConfig"), "NetworkMode");
    if (!mode.starts_with(prefix)) continue;
    const std::string named(mode.substr(prefix.size()));
    if (named == owner.first || std::ranges::contains(owner.second.names, named))
      ids.push_back(entry->first);
  }
  return ids;
}

// After a restart of droverd, a container on another node would pass for removed.
base::Task<> awaitRecordsOf(Site& site, std::vector<Follower> containers) {
  const catalog::Leadership& leadership = site.context.leadership;
  const auto isKnown = [&site](const Follower& each) {
    return site.context.index.find(each.id).entry != nullptr;
  };
  while (!std::ranges::all_of(containers, isKnown) &&
         !leadership.isSynced(leadership.enteredAt() + recordsArriveWithin))
    co_await base::sleepFor(site.context.loop, checkRecordsEvery);
}

// The ID of a container without a record is tried on this node.
std::optional<cluster::Node> ownerOf(const Site& site, const std::string& container) {
  const catalog::ContainerIndex::Entry* entry = site.context.index.find(container).entry;
  return site.context.locator.node(entry ? entry->second.owner : site.context.nodes.self());
}

bool isOnThisNode(const Site& site, const std::string& container) {
  const catalog::ContainerIndex::Entry* entry = site.context.index.find(container).entry;
  return entry && entry->second.owner == site.context.nodes.self();
}

// A container without a record may be on a node that has not been heard from since this one
// started.
bool mayBeOnSilentNode(const Site& site, const std::string& id) {
  return !site.context.index.find(id).entry &&
         !std::ranges::all_of(site.context.nodes.nodes(), &cluster::Node::complete);
}

// The engine also responds with 404 if the container's network is missing.
base::Task<bool> isRemoved(Site& site, catalog::NodeReply reply, std::string id) {
  if (reply.status != 404 || mayBeOnSilentNode(site, id)) co_return false;
  const catalog::NodeReply found = co_await site.context.nodeClient.inspect(reply.node, id);
  co_return found.status == 404;
}

base::Task<catalog::NodeReply> startPatiently(Site& site, cluster::Node node, std::string id) {
  catalog::NodeReply reply = co_await site.context.nodeClient.start(node, id);
  for (int retry = 0; retry < startRetries && mayBeTemporary(reply); retry++) {
    co_await base::sleepFor(site.context.loop, retryStartAfter);
    reply = co_await site.context.nodeClient.start(node, id);
  }
  co_return reply;
}

// A container that has joined another one keeps the network namespace of that one's previous run,
// which has lost its interfaces. `started` is in the order of the starts. Returns the first error.
base::Task<std::string> restartNetworkUsers(Site& site, std::vector<std::string> started) {
  std::string error;
  std::set<std::string> restarted;
  for (size_t i = 0; i < started.size(); i++) {
    const catalog::ContainerIndex::Entry* entry = site.context.index.find(started[i]).entry;
    const std::optional<cluster::Node> node = ownerOf(site, started[i]);
    if (!entry || !node) continue;
    const std::vector<std::string> users = networkUsersOf(site, *entry);
    for (const std::string& id : users) {
      const bool isLater = std::ranges::contains(std::span(started).subspan(i), id);
      if (isLater || !restarted.insert(id).second) continue;
      const catalog::NodeReply reply = co_await site.context.nodeClient.restart(*node, id);
      if (reply.done) started.push_back(id);
      const bool isGone = co_await isRemoved(site, reply, id);
      if (!reply.done && !isGone && error.empty())
        error = "cannot restart container " + nameOfContainer(site, id) + ": " + reply.why();
    }
  }
  co_return error;
}

// Whether a new container is on trial in its place, as in `docker drover container recreate`.
bool isBeingReplaced(const Site& site, const std::string& id) {
  const catalog::ContainerIndex::Entry* entry = site.context.index.find(id).entry;
  if (!entry || entry->second.names.empty()) return false;
  const auto isUp = [&site](const catalog::ContainerIndex::Entry* each) {
    return site.peers.isUp(std::string(each->second.owner.text()));
  };
  return std::ranges::any_of(
      site.context.index.named(catalog::movingName(entry->second.names.front(), id)), isUp);
}

// Both would run on the same data.
base::Task<> awaitReplacement(Site& site, std::string id) {
  const base::Time until = site.context.loop.now() + replacementEndsWithin;
  while (isBeingReplaced(site, id) && site.context.loop.now() < until)
    co_await base::sleepFor(site.context.loop, retryStartAfter);
}

struct Starts {
  std::vector<Follower> pending;
  std::vector<std::string> started = {};
  std::string error = {};  // of the first pending container
};

// A container cannot start before one whose namespaces it uses, so those that fail get another turn
// for as long as others have started.
base::Task<> startInRounds(Site& site, Starts& starts) {
  co_await awaitRecordsOf(site, starts.pending);
  for (bool hasProgressed = true; hasProgressed && !starts.pending.empty();) {
    std::vector<Follower> round = std::exchange(starts.pending, {});
    std::ranges::stable_partition(
        round, [&site](const Follower& each) { return !isBeingReplaced(site, each.id); });
    const size_t before = starts.started.size();
    starts.error.clear();
    bool isAnyReplaced = false;
    for (Follower each : round) {
      if (each.ran) co_await awaitReplacement(site, each.id);
      each.id = currentIdOf(site, each.id);
      const std::optional<cluster::Node> node = ownerOf(site, each.id);
      if (!each.ran || !node) continue;
      const catalog::NodeReply reply = co_await startPatiently(site, *node, each.id);
      if (reply.status == 204) starts.started.push_back(each.id);
      bool isGone = co_await isRemoved(site, reply, each.id);
      if (isGone && currentIdOf(site, each.id) != each.id) {
        isGone = false;
        isAnyReplaced = true;
      }
      if (isGone)
        site.context.log.warn("a container was removed while storage had stopped it",
                              {{"container", each.id}});
      if (reply.done || isGone) continue;
      starts.pending.push_back(each);
      if (starts.error.empty())
        starts.error =
            "cannot start container " + nameOfContainer(site, each.id) + ": " + reply.why();
    }
    hasProgressed = isAnyReplaced || starts.started.size() > before;
  }
}

// Returns the first error.
base::Task<std::string> finishStarts(Site& site, Starts starts) {
  const std::string later = co_await restartNetworkUsers(site, std::move(starts.started));
  co_return starts.error.empty() ? later : starts.error;
}

}  // namespace

base::Task<> requireEngine(Site& site) {
  const catalog::NodeReply reply =
      co_await site.context.nodeClient.get(catalog::NodeClient::here(), "/_ping");
  if (!reply.done) throw base::ApiError(503, "cannot reach the engine: " + reply.why());
}

base::Task<> stopFollowers(Site& site, std::vector<Follower> containers) {
  co_await awaitRecordsOf(site, containers);
  for (auto each = containers.rbegin(); each != containers.rend(); ++each) {
    const catalog::ContainerIndex::Entry* entry = site.context.index.find(each->id).entry;
    if (!entry || !each->ran) continue;
    const std::string owner(entry->second.owner.text());
    if (!entry->second.running && !site.peers.isUp(owner)) continue;
    cluster::Node node = site.peers.reachable(owner);
    const catalog::NodeReply reply =
        co_await site.context.nodeClient.stop(std::move(node), each->id);
    if (reply.status != 404) requireDone(reply, "stop a container");
  }
}

base::Task<std::vector<Follower>> repeatStops(Site& site, std::vector<Follower> containers) {
  co_await awaitRecordsOf(site, containers);
  std::vector<Follower> unconfirmed;
  for (auto each = containers.rbegin(); each != containers.rend(); ++each) {
    const std::optional<cluster::Node> node = ownerOf(site, each->id);
    if (!each->ran || !node || currentIdOf(site, each->id) != each->id) continue;
    catalog::NodeReply reply;
    if (node->up) reply = co_await site.context.nodeClient.stop(*node, each->id);
    if (reply.status == 0 || reply.status == 503 || mayBeOnSilentNode(site, each->id))
      unconfirmed.insert(unconfirmed.begin(), *each);
  }
  co_return unconfirmed;
}

base::Task<std::string> finishRemoteStops(Site& site, std::vector<Follower>& containers) {
  std::vector<Follower> remote = containers;
  std::erase_if(remote, [&site](const Follower& each) { return isOnThisNode(site, each.id); });
  StopMarker marker = newRemoteStopMarker();
  marker.stopping = co_await repeatStops(site, std::move(remote));
  std::erase_if(containers, [&marker](const Follower& each) {
    return std::ranges::contains(marker.stopping, each);
  });
  if (marker.stopping.empty()) co_return std::string();
  co_await createStopMarker(site, marker);
  co_return "the node of container " + nameOfContainer(site, marker.stopping.front().id) +
      " does not respond" + startIsRepeated;
}

std::string currentIdOf(const Site& site, std::string id) {
  for (int i = 0; i < maxSuccessors; i++) {
    std::optional<std::string> successor = site.orchestrator.healing.successorOf(id);
    if (!successor) break;
    id = std::move(*successor);
  }
  return id;
}

std::string nameOfContainer(const Site& site, const std::string& id) {
  const catalog::ContainerIndex::Entry* entry = site.context.index.find(id).entry;
  return entry ? orchestrator::calledName(*entry) : id.substr(0, 12);
}

base::Task<> startFollowers(Site& site, std::vector<Follower>& containers) {
  Starts starts{.pending = containers};
  co_await startInRounds(site, starts);
  containers = starts.pending;
  const std::string error = co_await finishStarts(site, std::move(starts));
  if (!error.empty()) throw std::runtime_error(error);
}

// The engine may have returned just after a start had failed, so a failure is final only if the
// engine has responded both before and after it.
base::Task<std::string> startFollowersOrPostpone(Site& site, std::vector<Follower> containers) {
  Starts starts{.pending = std::move(containers)};
  std::string outage;
  for (int pass = 0; pass < 2 && outage.empty() && !starts.pending.empty(); pass++) {
    co_await startInRounds(site, starts);
    if (!starts.pending.empty()) outage = co_await errorOf(requireEngine(site));
  }
  // The caller's record would hold up the volume for as long as another node is down.
  StopMarker elsewhere = newRemoteStopMarker();
  for (const Follower& each : starts.pending) {
    if (!isOnThisNode(site, each.id)) elsewhere.stopped.push_back(each);
  }
  std::string error = co_await finishStarts(site, std::move(starts));
  if (!outage.empty())
    throw std::runtime_error(error + "; drover starts it when the engine responds");
  if (elsewhere.stopped.empty()) co_return error;
  co_await createStopMarker(site, std::move(elsewhere));
  co_return error + startIsRepeated;
}

}  // namespace storage
