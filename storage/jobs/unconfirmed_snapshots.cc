#include "storage/jobs/unconfirmed_snapshots.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/fd.h"
#include "base/offload.h"
#include "base/scope_guard.h"
#include "storage/jobs/hook_turns.h"
#include "storage/jobs/snapshot_lists.h"
#include "storage/worker/markers.h"

namespace storage {
namespace {

// A file has the snapshot's ID on its first line, and then a volume's ID on each.
constexpr const char* unconfirmedMarkers = "unconfirmed-";

base::Task<> discardOnNode(Site& site, Volume volume, std::string node, std::string snapshotId) {
  Repository repository = co_await Repository::onNode(site.workers, node, volume.id);
  const std::string json = co_await repository.listWhenIdle();
  SnapshotList saved;
  addSnapshots(saved, json, &Snapshot::onNodes, node);
  std::erase_if(saved, [&](const Snapshot& each) { return each.id != snapshotId; });
  if (saved.empty()) co_return;
  co_await forgetSnapshots(site, volume.id, std::move(saved));
  site.context.log.warn(
      "discarded a snapshot, because a writer may have run during it",
      {{"volume", volume.name}, {"snapshot", snapshotId}, {"node", site.peers.nameOf(node)}});
}

struct Unconfirmed {
  std::string path, snapshotId;
  std::vector<std::string> volumeIds;
};

Unconfirmed readUnconfirmed(const std::string& path) {
  Unconfirmed marker{path, "", {}};
  std::ifstream file(path);
  file >> marker.snapshotId;
  for (std::string id; file >> id;) marker.volumeIds.push_back(id);
  return marker;
}

bool isSnapshotNodeDown(const Site& site, const std::vector<std::string>& volumeIds) {
  const auto isDown = [&site](const std::string& node) {
    return site.peers.find(node) && !site.peers.isUp(node);
  };
  return std::ranges::any_of(volumeIds, [&](const std::string& id) {
    const Volume* volume = site.volumes.find(id);
    return volume && std::ranges::any_of(volume->snapshotNodes(), isDown);
  });
}

// Discards it on the nodes that are up.
base::Task<> discardOnNodes(Site& site, const Unconfirmed& marker) {
  std::vector<base::Task<>> tasks;
  for (const std::string& id : marker.volumeIds) {
    const Volume* volume = site.volumes.find(id);
    if (!volume) continue;
    for (const std::string& node : volume->snapshotNodes()) {
      if (site.peers.isUp(node))
        tasks.push_back(discardOnNode(site, *volume, node, marker.snapshotId));
    }
  }
  return runAll(std::move(tasks));
}

// The file stays until every node that may have saved the snapshot has discarded it. The caller has
// the snapshot locks.
base::Task<> discardMarked(Site& site, Unconfirmed marker) {
  const bool isComplete = !isSnapshotNodeDown(site, marker.volumeIds);
  co_await discardOnNodes(site, marker);
  if (isComplete) std::filesystem::remove(marker.path);
}

// The locks keep the snapshot from being copied to a new replica meanwhile. They also delay other
// snapshots, so only the last attempt takes them.
base::Task<> discardLeft(Site& site, Unconfirmed marker) {
  if (isSnapshotNodeDown(site, marker.volumeIds)) co_return co_await discardOnNodes(site, marker);
  const base::KeyedLock::Guard lock = co_await site.locks.acquire(snapshotLock, marker.volumeIds);
  co_await discardMarked(site, std::move(marker));
}

// A file that returned after a power loss would discard a good snapshot.
base::Task<> removeDurably(Site& site, std::string path) {
  std::filesystem::remove(path);
  std::function<void()> sync = [directory = site.directory] {
    const base::Fd opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!opened || ::fsync(opened.get()) != 0)
      throw std::system_error(errno, std::generic_category(), "cannot sync " + directory);
  };
  co_await base::runOffLoop(site.context.loop, std::move(sync));
}

}  // namespace

UnconfirmedSnapshots::UnconfirmedSnapshots(Site& site)
    : site_(site),
      controller_(site.context, {.name = "storage-discards", .resync = std::chrono::minutes(10)},
                  [this] { return reconcile(); }) {}

base::Task<> UnconfirmedSnapshots::captureOrDiscard(std::string snapshotId,
                                                    std::vector<Volume> volumes,
                                                    base::Task<> capture) {
  if (!dependsOnOtherPart(site_, snapshotId) &&
      std::ranges::none_of(volumes, [](const Volume& each) { return each.policy.isShared; }))
    co_return co_await capture;

  const std::string path = newMarker(site_.directory, unconfirmedMarkers);
  markers_.insert(path);
  const base::ScopeGuard finishLater([&] {
    markers_.erase(path);
    controller_.wake();
  });
  std::string text = snapshotId + "\n";
  for (const Volume& each : volumes) text.append(each.id).append("\n");
  co_await writeMarker(site_.context.loop, path, std::move(text));

  const std::string error = co_await errorOf(std::move(capture));
  if (error.starts_with(snapshotDiscarded)) {
    co_await errorOf(discardMarked(site_, readUnconfirmed(path)));
  } else {
    co_await removeDurably(site_, path);
  }
  if (!error.empty()) throw std::runtime_error(error);
}

// Discards what a cancelled snapshot, an earlier process or a node that was down has left.
base::Task<> UnconfirmedSnapshots::reconcile() {
  std::vector<base::Task<>> tasks;
  for (const std::string& path : leftMarkers(site_.directory, unconfirmedMarkers, markers_))
    tasks.push_back(discardLeft(site_, readUnconfirmed(path)));
  return runAll(std::move(tasks));
}

}  // namespace storage
