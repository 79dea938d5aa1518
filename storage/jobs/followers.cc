#include "storage/jobs/followers.h"

#include <algorithm>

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
    if (!record || entry->second.state != "running" ||
        record->value.find(prefix) == std::string::npos)
      continue;
    const rapidjson::Document json = base::parseJson(record->value);
    const std::string_view mode = base::text(base::child(json, "HostConfig"), "NetworkMode");
    if (!mode.starts_with(prefix)) continue;
    const std::string named(mode.substr(prefix.size()));
    if (named == owner.first || std::ranges::count(owner.second.names, named) > 0)
      ids.push_back(entry->first);
  }
  return ids;
}

}  // namespace

base::Task<> startFollowers(Site& site, std::vector<Follower> containers) {
  std::string firstError;
  for (const Follower& each : containers) {
    const catalog::ContainerIndex::Entry* entry = site.context.index.find(each.id).entry;
    std::optional<cluster::Node> node =
        site.context.locator.node(entry ? entry->second.owner : site.context.nodes.self());
    if (!each.ran || !node) continue;
    const std::vector<std::string> joined =
        entry ? networkUsersOf(site, *entry) : std::vector<std::string>();
    catalog::NodeReply reply = co_await site.context.nodeClient.start(*node, each.id);
    for (int retry = 0; retry < startRetries && mayBeTemporary(reply); retry++) {
      co_await base::sleepFor(site.context.loop, retryStartAfter);
      reply = co_await site.context.nodeClient.start(*node, each.id);
    }
    if (!reply.done && reply.status != 404 && firstError.empty())
      firstError = "cannot start container " + each.id.substr(0, 12) + ": " + reply.why();
    if (reply.status != 204) continue;
    // They still have the network namespace of its previous run, which has lost its interfaces.
    for (const std::string& id : joined) {
      if (std::ranges::count(containers, id, &Follower::id) > 0) continue;
      reply = co_await site.context.nodeClient.restart(*node, id);
      if (!reply.done && reply.status != 404 && firstError.empty())
        firstError = "cannot restart container " + id.substr(0, 12) + ": " + reply.why();
    }
  }
  if (!firstError.empty()) throw std::runtime_error(firstError);
}

}  // namespace storage
