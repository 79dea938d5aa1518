#include "storage/jobs/lost_volumes.h"

#include "base/wall_clock.h"
#include "storage/jobs/adoption.h"
#include "storage/jobs/host_paths.h"
#include "storage/model/loss.h"

namespace storage {
namespace {

// The nodes that have a volume's newest commit.
struct NewestCopy {
  uint64_t sequence = 0;
  std::vector<std::string> nodes;
};

// Returns the sequence numbers of a node's copies, by volume. The home may have died while they
// were being committed, so this completes that.
base::Task<std::map<std::string, uint64_t>> settleCopies(Site& site, std::vector<Volume> volumes,
                                                         std::string node) {
  const std::string store = std::string("store=") + storePath;
  std::erase_if(volumes, [&](const Volume& each) { return !each.hasCopyOn(node); });
  std::vector<ReplicaReport> reports;
  for (const Volume& each : volumes) {
    const Worker worker = co_await site.workers.ensure(node, each.id);
    const Report state = co_await runProgram(worker, words("inspect", store), "state");
    reports.push_back(replicaReportOf(state));
  }
  const std::vector<ReplicaReport::Commit> commits = decideCommits(reports);
  std::map<std::string, uint64_t> sequences;
  for (size_t i = 0; i < volumes.size(); i++) {
    sequences[volumes[i].id] = commits[i].sequence;
    if (commits[i].sequence == reports[i].committed.sequence) continue;
    const Worker worker = co_await site.workers.ensure(node, volumes[i].id);
    co_await runProgram(worker, words("seal", store, "epoch=" + std::to_string(volumes[i].epoch),
                                      "sequence=" + std::to_string(commits[i].sequence)));
  }
  co_return sequences;
}

// Only the volumes that have a complete copy are in the result.
base::Task<std::map<std::string, NewestCopy>> newestCopies(Site& site,
                                                           std::vector<Volume> volumes) {
  std::map<std::string, NewestCopy> newest;
  for (const cluster::Node& node : site.context.nodes.nodes()) {
    if (!node.up) continue;
    const std::string nodeId(node.id.text());
    const std::map<std::string, uint64_t> sequences = co_await settleCopies(site, volumes, nodeId);
    for (const auto& [id, sequence] : sequences) {
      if (sequence == 0) continue;
      NewestCopy& copy = newest[id];
      if (sequence > copy.sequence) copy = {sequence, {}};
      if (sequence == copy.sequence) copy.nodes.push_back(nodeId);
    }
  }
  co_return newest;
}

}  // namespace

const Volume* lostInGroup(const Site& site, const Volume& volume) {
  if (volume.loss) return site.volumes.find(volume.id);
  for (const Volume* each : companionsOf(site, volume)) {
    if (each->loss) return each;
  }
  return nullptr;
}

base::Task<> stopUsersOfLost(Site& site, std::string id) {
  const std::vector<Volume> alone{site.volumes.get(id)};
  const std::vector<User> users = co_await usersOf(site, alone);
  if (std::ranges::none_of(users, &User::isActive)) co_return;
  std::vector<Follower> active;
  for (const User& each : users) {
    if (each.isActive() && !each.isTask()) active.push_back({each.id, true});
  }
  Directory::Change note = [&](Volume& each) {
    if (!each.loss) return false;
    addStopped(*each.loss, active);
    return true;
  };
  const bool isLost = co_await site.volumes.update(id, std::move(note));
  if (isLost) co_await stopUsers(site, alone, active);
}

void requireReachableReplicas(const Site& site, const std::vector<Volume>& volumes) {
  for (const Volume& each : volumes) {
    const std::vector<std::string> nodes = each.nodesWith(Role::replica);
    for (const auto& [node, holder] : each.holders) {
      if (holder.sequence != 0 && site.peers.find(node))
        throw base::ApiError(503, "volume " + each.name + " has just moved from node " +
                                      site.peers.nameOf(node) +
                                      ", which may have its only copy; try again in a moment, or "
                                      "when that node is up");
    }
    if (!nodes.empty() &&
        std::ranges::none_of(nodes, [&](const std::string& node) { return site.peers.isUp(node); }))
      throw base::ApiError(
          503, "the replica of volume " + each.name + " may be its only copy, and node " +
                   site.peers.nameOf(nodes.front()) +
                   " is down; start that node, remove it from the cluster, or restore with --to");
  }
}

base::Task<bool> saveReplicas(Site& site, std::vector<Volume> volumes, Snapshot snapshot) {
  requireReachableReplicas(site, volumes);
  std::map<std::string, NewestCopy> newest = co_await newestCopies(site, volumes);
  std::erase_if(volumes, [&](const Volume& each) { return !newest.contains(each.id); });
  // Copies from different times must not pass for a snapshot of the group.
  std::vector<LinkedCopy> copies;
  copies.reserve(volumes.size());
  for (const Volume& each : volumes)
    copies.push_back({newest[each.id].sequence, linksOf(site, each)});
  snapshot.isDiverged = snapshot.isDiverged || areTorn(copies);
  for (const Volume& each : volumes) {
    for (const std::string& node : newest[each.id].nodes)
      co_await saveReplica(site, each, node, storedFor(site, each, snapshot));
  }
  co_return !volumes.empty();
}

base::Task<bool> saveSuccessor(Site& site, Volume volume, Snapshot snapshot) {
  const Worker home = co_await site.workers.ensure(site.peers.self(), volume.id);
  const Report root =
      co_await runProgram(home, words("describe", std::string("path=") + livePath), "described");
  if (root["empty"]) co_return false;
  snapshot.isDiverged = true;
  snapshot.timeMs = base::unixTime<milliseconds>();
  co_await saveSnapshot(site, std::move(volume), site.peers.self(), "/data", std::move(snapshot),
                        nullptr);
  co_return true;
}

base::Task<std::string> acceptLost(Site& site, std::string id, bool isAdmin, Progress progress) {
  const std::vector<std::string> ids = idsOf(groupOf(site, site.volumes.get(id)));
  const base::KeyedLock::Guard repositories = co_await site.locks.acquire(snapshotLock, ids);
  const base::KeyedLock::Guard files = co_await site.locks.acquire(captureLock, ids);
  std::vector<Volume> group, lost;
  Snapshot snapshot{newSnapshotId(), 0, datedName("before-accept")};
  for (const std::string& each : ids) {
    const Volume& volume = group.emplace_back(site.volumes.get(each));
    if (!site.isHome(volume) || site.volumes.handoverOf(volume) || volume.restore)
      throw base::ApiError(409, "volume " + volume.name + " is being moved, restored or removed");
    if (volume.loss) lost.push_back(volume);
    snapshot.with.push_back(volume.backupId);
  }
  if (!site.volumes.get(id).loss)
    throw base::ApiError(409, "volume " + site.volumes.get(id).name + " is not lost");
  progress("Saving the replica as snapshot " + snapshot.name);
  const bool isSaved = co_await saveReplicas(site, group, snapshot);
  for (const Volume& each : lost) {
    const base::KeyedLock::Guard check = co_await site.locks.acquire("check", each.id);
    if (each.isDirectory()) {
      co_await acceptPath(site, each, isAdmin);
    } else {
      co_await createEngineVolume(site, each.definition);
    }
    co_await site.workers.unmountVolume(each.id);
    Directory::Change accept = [&](Volume& current) {
      return current.epoch == each.epoch && acceptHome(current);
    };
    co_await site.volumes.update(each.id, std::move(accept), catalog::Wait::allNodes);
  }
  co_return (lost.size() == 1 ? "Volume " + namesOf(lost) + " continues"
                              : "Volumes " + namesOf(lost) + " continue") +
      " with the files on node " + site.peers.nameOf(site.peers.self()) + "." +
      (isSaved ? " The data of the last sync is in snapshot " + snapshot.name + "." : "");
}

}  // namespace storage
