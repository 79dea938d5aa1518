#include "storage/jobs/followers.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "base/json.h"

namespace storage {
namespace {

constexpr int startRetries = 2;
constexpr milliseconds retryStartAfter(500);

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

// The ID of a container without a record is tried on this node.
std::optional<cluster::Node> ownerOf(const Site& site, const std::string& container) {
  const catalog::ContainerIndex::Entry* entry = site.context.index.find(container).entry;
  return site.context.locator.node(entry ? entry->second.owner : site.context.nodes.self());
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
      if (!reply.done && reply.status != 404 && error.empty())
        error = "cannot restart container " + id.substr(0, 12) + ": " + reply.why();
    }
  }
  co_return error;
}

}  // namespace

base::Task<> stopFollowers(Site& site, std::vector<Follower> containers) {
  for (auto each = containers.rbegin(); each != containers.rend(); ++each) {
    const catalog::ContainerIndex::Entry* entry = site.context.index.find(each->id).entry;
    if (!entry || !each->ran) continue;
    cluster::Node node = site.peers.reachable(std::string(entry->second.owner.text()));
    const catalog::NodeReply reply =
        co_await site.context.nodeClient.stop(std::move(node), each->id);
    if (reply.status != 404) requireDone(reply, "stop a container");
  }
}

// A container cannot start before one whose namespaces it uses, so those that fail get another turn
// for as long as others have started.
base::Task<> startFollowers(Site& site, std::vector<Follower> containers) {
  std::vector<std::string> started;
  std::string error;
  for (bool hasProgressed = true; hasProgressed && !containers.empty();) {
    const std::vector<Follower> round = std::exchange(containers, {});
    const size_t before = started.size();
    error.clear();
    for (const Follower& each : round) {
      const std::optional<cluster::Node> node = ownerOf(site, each.id);
      if (!each.ran || !node) continue;
      const catalog::NodeReply reply = co_await startPatiently(site, *node, each.id);
      if (reply.status == 204) started.push_back(each.id);
      if (reply.done || reply.status == 404) continue;
      containers.push_back(each);
      if (error.empty())
        error = "cannot start container " + each.id.substr(0, 12) + ": " + reply.why();
    }
    hasProgressed = started.size() > before;
  }
  const std::string later = co_await restartNetworkUsers(site, std::move(started));
  if (!error.empty() || !later.empty()) throw std::runtime_error(error.empty() ? later : error);
}

}  // namespace storage
