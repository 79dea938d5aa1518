#include "storage/jobs/shared_users.h"

#include <algorithm>

#include "storage/jobs/users.h"

namespace storage {
namespace {

std::string delayRecordOf(const Volume& volume) {
  return "start-delay/" + volume.id;
}

// The other nodes may then have a quorum, and start containers that this node does not know.
bool isInMinority(const Site& site) {
  const std::vector<cluster::Node> nodes = site.context.nodes.wholeCluster().nodes();
  return 2 * std::ranges::count_if(nodes, &cluster::Node::up) < std::ssize(nodes);
}

// A container that was rescheduled counts as ended.
void refuseUsersOn(const Site& site, const cluster::Node& down, const Volume& volume, Use use) {
  const std::string remedy = "; bring that node back, or if its host is off for good, run " +
                             ("\"docker node rm --force " + down.name + "\"");
  if (!down.complete)
    throw base::ApiError(409, "node " + down.name +
                                  " is down, and no node knows whether its containers use volume " +
                                  volume.name + remedy);
  for (const auto* entry : recordedUsersOn(site, down.id, volume.name)) {
    const std::optional<User> user = recordedUser(site, *entry);
    if (!user || !user->isActive() || (use == Use::writing && !user->writes(volume.name)) ||
        site.orchestrator.healing.successorOf(user->id))
      continue;
    throw base::ApiError(409, "container " + user->name + " may still be using volume " +
                                  volume.name + " on node " + down.name + ", which is down" +
                                  remedy);
  }
}

}  // namespace

void refuseUnreachableUsers(const Site& site, const std::vector<Volume>& volumes, Use use) {
  for (const Volume& volume : volumes) {
    if (!volume.policy.isShared) continue;
    if (isInMinority(site))
      throw base::ApiError(503, "most nodes are down, and their containers may be using volume " +
                                    volume.name + "; see \"docker node ls\"");
    for (const cluster::Node& node : site.context.nodes.nodes()) {
      if (!node.up) refuseUsersOn(site, node, volume, use);
    }
  }
}

base::Task<> requireUnusedIfShared(Site& site, std::vector<Volume> volumes, Use use) {
  std::erase_if(volumes, [](const Volume& each) { return !each.policy.isShared; });
  if (volumes.empty()) co_return;
  base::Task<std::vector<User>> listing =
      use == Use::any ? usersOf(site, volumes) : writersOf(site, volumes);
  const std::vector<User> users = co_await listing;
  const auto active = std::ranges::find_if(users, &User::isActive);
  if (active != users.end())
    throw base::ApiError(409, "container " + active->name + " was started on node " +
                                  active->node.name + " meanwhile");
  refuseUnreachableUsers(site, volumes, use);
}

base::Task<> delayRemoteStarts(Site& site, std::vector<Volume> volumes) {
  std::erase_if(volumes, [](const Volume& each) { return !each.policy.isShared; });
  for (const Volume& each : volumes) site.context.records.put(delayRecordOf(each), "true");
  if (!volumes.empty()) co_await site.context.store.awaitRecordPropagation();
}

void allowRemoteStarts(Site& site, const std::vector<Volume>& volumes) {
  for (const Volume& each : volumes) {
    if (each.policy.isShared) site.context.records.erase(delayRecordOf(each));
  }
}

bool areStartsDelayed(const Site& site, const Volume& volume) {
  return volume.policy.isShared &&
         std::ranges::any_of(site.context.nodes.nodes(), [&](const cluster::Node& node) {
           return node.up && site.context.records.find(node.id, delayRecordOf(volume));
         });
}

}  // namespace storage
