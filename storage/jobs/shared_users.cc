#include "storage/jobs/shared_users.h"

#include <algorithm>

#include "cluster/catalog/container_spec.h"
#include "storage/jobs/hook_turns.h"
#include "storage/jobs/users.h"

namespace storage {
namespace {

// Longer than LostHosts waits for the response of a host.
constexpr milliseconds hostRespondsWithin(1'500);

std::string delayRecordOf(const Volume& volume) {
  return "start-delay/" + volume.id;
}

// The other nodes may then have a quorum, and start containers that this node does not know.
bool isInMinority(const Site& site) {
  const std::vector<cluster::Node> nodes = site.context.nodes.wholeCluster().nodes();
  return 2 * std::ranges::count_if(nodes, &cluster::Node::up) < std::ssize(nodes);
}

// By the records. A container that was rescheduled counts as ended.
std::vector<User> recordedUsersOf(const Site& site, const cluster::Node& node, const Volume& volume,
                                  Use use) {
  std::vector<User> users;
  for (const auto* entry : recordedUsersOn(site, node.id, volume.name)) {
    std::optional<User> user = recordedUser(site, *entry);
    if (!user || (use == Use::writing && !user->writes(volume.name)) ||
        site.orchestrator.healing.successorOf(user->id))
      continue;
    user->node = node;
    users.push_back(std::move(*user));
  }
  return users;
}

bool startsWithEngine(const Site& site, const User& user) {
  const cluster::Record* spec =
      site.context.records.find(user.node.id, catalog::specRecordOf(user.id));
  return user.hasEnded() && spec && docker::CreateRequest(spec->value).restartPolicy() == "always";
}

// The first call asks the host again.
base::Task<bool> isHostSilent(Site& site, cluster::Node node) {
  site.orchestrator.lostHosts.isSilent(node);
  co_await base::sleepFor(site.context.loop, hostRespondsWithin);
  co_return site.orchestrator.lostHosts.isSilent(node);
}

std::string remedyFor(const cluster::Node& down) {
  return "; bring that node back, or if its host is off for good, run \"docker node rm --force " +
         down.name + "\"";
}

base::Task<> refuseUsersOn(Site& site, cluster::Node down, Volume volume, Use use) {
  const std::string remedy = remedyFor(down);
  if (!down.complete)
    throw base::ApiError(409, "node " + down.name +
                                  " is down, and no node knows whether its containers use volume " +
                                  volume.name + remedy);
  const std::vector<User> users = recordedUsersOf(site, down, volume, use);
  auto user = std::ranges::find_if(users, &User::isActive);
  if (user == users.end()) {
    // A host that has booted without droverd runs such a container.
    user = std::ranges::find_if(users,
                                [&site](const User& each) { return startsWithEngine(site, each); });
    if (user == users.end()) co_return;
    const bool isSilent = co_await isHostSilent(site, down);
    if (isSilent) co_return;
  }
  throw base::ApiError(409, "container " + user->name + " may still be using volume " +
                                volume.name + " on node " + down.name + ", which is down" + remedy);
}

// Uses the records if a node cannot list its containers, because that node may have no user at all.
base::Task<std::vector<User>> knownUsersOf(Site& site, std::vector<Volume> volumes, Use use) {
  try {
    base::Task<std::vector<User>> listing =
        use == Use::any ? usersOf(site, volumes) : writersOf(site, volumes);
    co_return co_await listing;
  } catch (const std::exception&) {
    std::vector<User> users;
    for (const cluster::Node& node : site.context.nodes.nodes()) {
      for (const Volume& each : volumes) {
        if (node.up)
          std::ranges::move(recordedUsersOf(site, node, each, use), std::back_inserter(users));
      }
    }
    co_return users;
  }
}

}  // namespace

base::Task<> refuseUnreachableUsers(Site& site, std::vector<Volume> volumes, Use use) {
  for (const Volume& volume : volumes) {
    if (!volume.policy.isShared) continue;
    if (isInMinority(site))
      throw base::ApiError(503, "most nodes are down, and their containers may be using volume " +
                                    volume.name + "; see \"docker node ls\"");
    const std::vector<cluster::Node> nodes = site.context.nodes.nodes();
    for (const cluster::Node& node : nodes) {
      if (!node.up) co_await refuseUsersOn(site, node, volume, use);
    }
  }
}

void refuseUnreachableHooks(const Site& site, const Volume& volume) {
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (node.up || !volume.policy.isShared) continue;
    for (const User& each : recordedUsersOf(site, node, volume, Use::writing)) {
      if (each.isActive() && !labels::snapshotHooksOf(each.labels).pre.empty() &&
          replacementOf(site, each.id) == each.id)
        throw base::ApiError(409, "cannot run io.drover.snapshot.pre of container " + each.name +
                                      " on node " + node.name + ", which is down" +
                                      remedyFor(node));
    }
  }
}

base::Task<> requireUnusedIfShared(Site& site, std::vector<Volume> volumes, Use use) {
  std::erase_if(volumes, [](const Volume& each) { return !each.policy.isShared; });
  if (volumes.empty()) co_return;
  const std::vector<User> users = co_await knownUsersOf(site, volumes, use);
  const auto active = std::ranges::find_if(users, &User::isActive);
  if (active != users.end())
    throw base::ApiError(409, "container " + active->name + " was started on node " +
                                  active->node.name + " meanwhile");
  co_await refuseUnreachableUsers(site, std::move(volumes), use);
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
