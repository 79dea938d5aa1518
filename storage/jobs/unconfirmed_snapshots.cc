#include "storage/jobs/unconfirmed_snapshots.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "storage/jobs/hook_turns.h"
#include "storage/jobs/snapshot_lists.h"
#include "storage/worker/markers.h"

namespace storage {
namespace {

// A file has the snapshot's ID on its first line, and then a volume's ID on each.
constexpr const char* unconfirmedMarkers = "unconfirmed-";
constexpr const char* unconfirmedLock = "unconfirmed";  // by the path of a file that is in use

// It can also be on other nodes, but only this node's list has to succeed.
base::Task<> discardSnapshotOf(Site& site, Volume volume, std::string snapshotId) {
  Repository own = co_await Repository::onNode(site.workers, site.peers.self(), volume.id);
  const std::string json = co_await own.list();
  SnapshotList saved;
  addSnapshots(saved, json, &Snapshot::onNodes, site.peers.self());
  std::vector<std::string> unlisted;
  co_await listSnapshots(site, volume, Places::nodes, saved, unlisted);
  std::erase_if(saved, [&](const Snapshot& each) { return each.id != snapshotId; });
  if (saved.empty()) co_return;
  co_await forgetSnapshots(site, volume.id, std::move(saved));
  site.context.log.warn("discarded a snapshot, because a writer may have run during it",
                        {{"volume", volume.name}, {"snapshot", snapshotId}});
}

base::Task<> discardMarked(Site& site, std::string path) {
  std::ifstream file(path);
  std::string snapshotId;
  file >> snapshotId;
  for (std::string id; file >> id;) {
    if (const Volume* volume = site.volumes.find(id))
      co_await discardSnapshotOf(site, *volume, snapshotId);
  }
  std::filesystem::remove(path);
}

}  // namespace

base::Task<> captureOrDiscard(Site& site, std::string snapshotId, std::vector<Volume> volumes,
                              base::Task<> capture) {
  if (!dependsOnOtherPart(site, snapshotId) &&
      std::ranges::none_of(volumes, [](const Volume& each) { return each.policy.isShared; }))
    co_return co_await capture;

  const std::string path = newMarker(site.directory, unconfirmedMarkers);
  const base::KeyedLock::Guard inUse = co_await site.locks.acquire(unconfirmedLock, path);
  std::string text = snapshotId + "\n";
  for (const Volume& each : volumes) text.append(each.id).append("\n");
  co_await writeMarker(site.context.loop, path, std::move(text));

  const std::string error = co_await errorOf(std::move(capture));
  if (error.starts_with(snapshotDiscarded)) {
    co_await errorOf(discardMarked(site, path));
  } else {
    std::filesystem::remove(path);
  }
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<bool> discardUnconfirmedSnapshots(Site& site) {
  bool isAnyInUse = false;
  const std::vector<std::string> paths = leftMarkers(site.directory, unconfirmedMarkers, {});
  for (const std::string& path : paths) {
    const bool isInUse = site.locks.isHeld(unconfirmedLock, path);
    isAnyInUse = isAnyInUse || isInUse;
    if (!isInUse) co_await discardMarked(site, path);
  }
  co_return isAnyInUse;
}

}  // namespace storage
