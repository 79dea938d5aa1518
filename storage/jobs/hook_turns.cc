#include "storage/jobs/hook_turns.h"

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>

#include "base/hash.h"
#include "base/scope_guard.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/users.h"
#include "storage/worker/cluster_markers.h"
#include "storage/worker/markers.h"

namespace storage {
namespace {

constexpr std::chrono::minutes turnComesWithin(15);
constexpr milliseconds checkTurnEvery(500);
// A node claims a turn with a record, and takes it if it then sees no other claim.
constexpr const char *turnClaimed = "claimed", *turnTaken = "taken";

// The ID of the snapshot completes the key.
std::string turnRecordsOf(const std::string& container) {
  return "hook-turn/" + container + "/";
}

struct Turn {
  std::string snapshotId;
  bool isTaken = false;
};

std::vector<Turn> turnsOf(const Site& site, const std::string& container) {
  const std::string prefix = turnRecordsOf(container);
  std::vector<Turn> turns;
  const cluster::Records::Take add = [&](const std::string& key, const cluster::Record& record) {
    turns.push_back({key.substr(prefix.size()), record.value == turnTaken});
  };
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (node.up) site.context.records.eachOf(node.id, prefix, add);
  }
  return turns;
}

// The hooks in cluster markers cannot run without a quorum, so they do not count then.
std::set<std::string> containersWithOwedHooks(const Site& site) {
  std::set<std::string> ids;
  const auto read = [&](std::istream& lines) {
    for (std::string node, id; lines >> node >> id;) ids.insert(replacementOf(site, id));
  };
  for (const std::string& path : leftMarkers(site.directory, hookMarkers, {})) {
    std::ifstream file(path);
    read(file);
  }
  if (!site.context.leadership.hasQuorum()) return ids;
  for (const auto& [name, content] : listClusterMarkers(site, hookMarkers)) {
    std::istringstream lines(content);
    read(lines);
  }
  return ids;
}

// Returns the name of a container for which this snapshot has to wait, or an empty string.
std::string busyContainerOf(const Site& site, const std::string& snapshotId,
                            const std::vector<User>& users) {
  const std::set<std::string> owed = containersWithOwedHooks(site);
  const auto isShared = [&](const Turn& each) {
    return each.snapshotId == snapshotId && each.isTaken;
  };
  const auto isOther = [&](const Turn& each) { return each.snapshotId != snapshotId; };
  for (const User& each : users) {
    const std::vector<Turn> turns = turnsOf(site, each.id);
    if (std::ranges::any_of(turns, isShared)) continue;
    if (owed.contains(each.id) || std::ranges::any_of(turns, isOther)) return each.name;
  }
  return {};
}

// Includes those that the snapshot of another volume has stopped for now.
base::Task<std::vector<User>> writersWithHooks(Site& site, std::vector<Volume> volumes) {
  std::vector<User> users = co_await usersOf(site, volumes);
  std::erase_if(users, [&](const User& each) {
    const labels::SnapshotHooks hooks = labels::snapshotHooksOf(each.labels);
    const bool writes = std::ranges::any_of(volumes, [&each](const Volume& volume) {
      return each.writes(volume.name) || std::ranges::contains(each.reached, volume.name);
    });
    return (hooks.pre.empty() && hooks.post.empty()) || !writes ||
           !(each.isActive() || isHookTurnTaken(site, each.id));
  });
  co_return users;
}

}  // namespace

std::string replacementOf(const Site& site, const std::string& id) {
  const catalog::ContainerIndex::Entry* entry = site.context.index.find(id).entry;
  const std::optional<User> task = entry ? recordedUser(site, *entry) : std::nullopt;
  if (!entry || !task || !task->isTask()) return currentIdOf(site, id);
  if (task->isActive() && site.peers.isUp(std::string(entry->second.owner.text()))) return id;
  const std::string slot = task->slot() + ".";
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    for (const auto& [key, other] : site.context.index.of(node.id)) {
      const std::string* name =
          catalog::findLabel(other->second.labels, "com.docker.swarm.task.name");
      if (node.up && other->second.running && name && name->starts_with(slot)) return other->first;
    }
  }
  return id;
}

base::Task<> inHookTurn(Site& site, std::string snapshotId, std::vector<Volume> volumes,
                        Progress progress, base::Task<> work) {
  const base::Time until = site.context.loop.now() + turnComesWithin;
  for (int attempt = 0;; attempt++) {
    const std::vector<User> users = co_await writersWithHooks(site, volumes);
    if (users.empty()) co_return co_await work;

    const auto publish = [&](const char* value) {
      for (const User& each : users)
        site.context.records.put(turnRecordsOf(each.id) + snapshotId, value);
    };
    base::ScopeGuard withdraw([&] {
      for (const User& each : users)
        site.context.records.erase(turnRecordsOf(each.id) + snapshotId);
    });
    std::string busy = busyContainerOf(site, snapshotId, users);
    if (busy.empty()) {
      publish(turnClaimed);
      co_await site.context.store.awaitRecordPropagation();
      busy = busyContainerOf(site, snapshotId, users);
    }
    if (busy.empty()) {
      publish(turnTaken);
      co_return co_await work;
    }
    withdraw.now();

    if (site.context.loop.now() >= until)
      throw base::ApiError(
          409, "the hooks of an earlier snapshot have not finished in container " + busy);
    if (attempt == 0 && progress)
      progress("Waiting for the hooks of another snapshot in container " + busy);
    // Two snapshots that have claimed the turn at once wait for different times.
    const milliseconds jitter(base::hashOf(snapshotId + std::to_string(attempt)) %
                              checkTurnEvery.count());
    co_await base::sleepFor(site.context.loop, checkTurnEvery + jitter);
  }
}

bool isHookTurnTaken(const Site& site, const std::string& container) {
  return std::ranges::any_of(turnsOf(site, container), &Turn::isTaken);
}

}  // namespace storage
