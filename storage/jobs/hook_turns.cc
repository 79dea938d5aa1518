#include "storage/jobs/hook_turns.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/hash.h"
#include "base/scope_guard.h"
#include "storage/jobs/hook_markers.h"
#include "storage/jobs/unconfirmed_snapshots.h"
#include "storage/jobs/users.h"

namespace storage {
namespace {

constexpr std::chrono::minutes turnComesWithin(15);
constexpr milliseconds checkTurnEvery(500);
// A node claims a turn with a record, and takes it if it then sees no other claim.
constexpr const char *turnClaimed = "claimed", *turnTaken = "taken";
// A part that leaves the hooks to another part has joined the turn, and then has captured. The
// other part confirms that it has seen this before its `post`.
constexpr const char *turnJoined = "joined", *turnCaptured = "captured",
                     *turnConfirmed = "confirmed";
constexpr std::string_view turnRecords = "hook-turn/";
constexpr milliseconds checkPartsEvery(50);

// The ID of the snapshot completes the key.
std::string turnRecordsOf(const std::string& container) {
  return std::string(turnRecords) + container + "/";
}

struct Turn {
  std::string snapshotId;
  bool isTaken = false;
};

std::vector<Turn> turnsOf(const Site& site, const std::string& container) {
  const std::string prefix = turnRecordsOf(container);
  std::vector<Turn> turns;
  const cluster::Records::Take add = [&](const std::string& key, const cluster::Record& record) {
    turns.push_back({key.substr(prefix.size()), record.value != turnClaimed});
  };
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (node.up) site.context.records.eachOf(node.id, prefix, add);
  }
  return turns;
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
    if ((owed.contains(each.id) && each.state != "paused") || std::ranges::any_of(turns, isOther))
      return each.name;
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

// Returns the home of the first volume of the snapshot that the container writes to.
std::string hookNodeOf(const Site& site, const Snapshot& snapshot, const User& user) {
  for (const auto& [id, volume] : site.volumes.all()) {
    if (!volume.removed && user.writes(volume.name) &&
        std::ranges::contains(snapshot.with, volume.backupId) &&
        (volume.policy.isShared || volume.home == user.node.id.text()))
      return volume.home;
  }
  return site.peers.self();
}

std::vector<std::string> ownTurnRecords(const Site& site, std::string_view prefix,
                                        std::string_view value) {
  std::vector<std::string> keys;
  site.context.records.eachOfOurs(prefix,
                                  [&](const std::string& key, const cluster::Record& record) {
                                    if (record.value == value) keys.push_back(key);
                                  });
  return keys;
}

std::vector<std::string> turnRecordsOfPart(const Site& site, const std::string& snapshotId,
                                           std::string_view value) {
  std::vector<std::string> keys = ownTurnRecords(site, turnRecords, value);
  std::erase_if(keys, [&](const std::string& key) { return !key.ends_with(snapshotId); });
  return keys;
}

// Returns another node that has the record with this value.
std::optional<cluster::Node> partWith(const Site& site, const std::string& key,
                                      std::string_view value) {
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    const cluster::Record* record = site.context.records.find(node.id, key);
    if (!node.self && record && record->value == value) return node;
  }
  return std::nullopt;
}

base::Task<> confirmCaptures(Site& site, std::string key) {
  for (;;) {
    std::optional<cluster::Node> part = partWith(site, key, turnClaimed);
    if (!part) part = partWith(site, key, turnJoined);
    if (!part) break;
    if (!part->up)
      throw std::runtime_error("node " + part->name +
                               " went down before it had captured its volumes");
    co_await base::sleepFor(site.context.loop, checkPartsEvery);
  }
  site.context.records.put(key, turnConfirmed);
}

base::Task<> awaitConfirmation(Site& site, std::string key) {
  while (!partWith(site, key, turnConfirmed)) {
    std::optional<cluster::Node> part = partWith(site, key, turnClaimed);
    if (!part) part = partWith(site, key, turnTaken);
    if (!part || !part->up)
      throw std::runtime_error(
          std::string(snapshotDiscarded) +
          ": another node may have run io.drover.snapshot.post before the capture had ended");
    co_await base::sleepFor(site.context.loop, checkPartsEvery);
  }
  site.context.records.erase(key);
}

bool isConfirmationUnread(const Site& site, const std::string& key) {
  const std::optional<cluster::Node> part = partWith(site, key, turnCaptured);
  return part && part->up;
}

}  // namespace

base::Task<> awaitFreeHooks(Site& site, std::string snapshotId, std::vector<Volume> volumes,
                            Progress progress) {
  const base::Time until = site.context.loop.now() + turnComesWithin;
  for (;;) {
    const std::vector<User> users = co_await writersWithHooks(site, volumes);
    const std::string busy = busyContainerOf(site, snapshotId, users);
    if (busy.empty()) co_return;
    if (site.context.loop.now() >= until)
      throw base::ApiError(
          409, "the hooks of an earlier snapshot have not finished in container " + busy);
    if (const Progress report = std::exchange(progress, nullptr))
      report("Waiting for the hooks of another snapshot in container " + busy);
    co_await base::sleepFor(site.context.loop, checkTurnEvery);
  }
}

base::Task<> inHookTurn(Site& site, Snapshot snapshot, std::vector<Volume> volumes,
                        Progress progress, base::Task<> work) {
  for (int attempt = 0;; attempt++) {
    const std::vector<User> users = co_await writersWithHooks(site, volumes);
    if (users.empty()) co_return co_await work;

    const auto keyOf = [&](const User& each) { return turnRecordsOf(each.id) + snapshot.id; };
    base::ScopeGuard withdraw([&] {
      for (const User& each : users) site.context.records.erase(keyOf(each));
    });
    for (const User& each : users) site.context.records.put(keyOf(each), turnClaimed);
    co_await site.context.store.awaitRecordPropagation();
    if (busyContainerOf(site, snapshot.id, users).empty()) {
      for (const User& each : users) {
        const bool isOwn = hookNodeOf(site, snapshot, each) == site.peers.self();
        site.context.records.put(keyOf(each), isOwn ? turnTaken : turnJoined);
      }
      co_return co_await work;
    }
    withdraw.now();

    // Two snapshots that have claimed the turn at once wait for different times.
    const milliseconds jitter(base::hashOf(snapshot.id + std::to_string(attempt)) %
                              checkTurnEvery.count());
    co_await base::sleepFor(site.context.loop, jitter);
    co_await awaitFreeHooks(site, snapshot.id, volumes, progress);
  }
}

bool leavesHooksToOtherPart(const Site& site, const std::string& container) {
  return !ownTurnRecords(site, turnRecordsOf(container), turnJoined).empty();
}

// The parts meet during the capture, so all have published their records before one ends it. A part
// that fails does not wait, because the others may be waiting for it at that meeting.
base::Task<> captureWithOtherParts(Site& site, std::string snapshotId, base::Task<> capture) {
  co_await capture;
  const std::vector<std::string> joined = turnRecordsOfPart(site, snapshotId, turnJoined);
  const std::vector<std::string> taken = turnRecordsOfPart(site, snapshotId, turnTaken);
  for (const std::string& key : joined) site.context.records.put(key, turnCaptured);
  std::string error;
  for (const std::string& key : taken) {
    const std::string why = co_await errorOf(confirmCaptures(site, key));
    if (error.empty()) error = why;
  }
  for (const std::string& key : joined) co_await awaitConfirmation(site, key);
  if (!error.empty()) throw std::runtime_error(error);
  for (const std::string& key : taken) {
    while (isConfirmationUnread(site, key))
      co_await base::sleepFor(site.context.loop, checkPartsEvery);
  }
}

bool dependsOnOtherPart(const Site& site, const std::string& snapshotId) {
  return !turnRecordsOfPart(site, snapshotId, turnJoined).empty();
}

bool isHookTurnTaken(const Site& site, const std::string& container) {
  return std::ranges::any_of(turnsOf(site, container), &Turn::isTaken);
}

}  // namespace storage
