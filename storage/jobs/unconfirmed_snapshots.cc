#include "storage/jobs/unconfirmed_snapshots.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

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

// The file stays until every node that may have saved the snapshot has discarded it.
base::Task<> discardMarked(Site& site, std::string path) {
  std::ifstream file(path);
  std::string snapshotId;
  file >> snapshotId;
  std::vector<base::Task<>> tasks;
  bool isAnyDown = false;
  for (std::string id; file >> id;) {
    const Volume* volume = site.volumes.find(id);
    if (!volume) continue;
    std::set<std::string> nodes(std::from_range, volume->snapshotNodes());
    nodes.insert(site.peers.self());
    for (const std::string& each : nodes) {
      const std::optional<cluster::Node> node = site.peers.find(each);
      if (node && node->up) tasks.push_back(discardOnNode(site, *volume, each, snapshotId));
      isAnyDown = isAnyDown || (node && !node->up);
    }
  }
  co_await runAll(std::move(tasks));
  if (!isAnyDown) std::filesystem::remove(path);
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
    co_await errorOf(discardMarked(site_, path));
  } else {
    std::filesystem::remove(path);
  }
  if (!error.empty()) throw std::runtime_error(error);
}

// Discards what a cancelled snapshot, an earlier process or a node that was down has left.
base::Task<> UnconfirmedSnapshots::reconcile() {
  std::vector<base::Task<>> tasks;
  for (std::string& path : leftMarkers(site_.directory, unconfirmedMarkers, markers_))
    tasks.push_back(discardMarked(site_, std::move(path)));
  return runAll(std::move(tasks));
}

}  // namespace storage
