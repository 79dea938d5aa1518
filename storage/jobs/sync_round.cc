#include "storage/jobs/sync_round.h"

#include "base/wall_clock.h"

namespace storage {
namespace {

constexpr uint64_t littleBytes = 64 * 1024 * 1024;
constexpr uint64_t fewFiles = 2'000;
constexpr int maxLiveScans = 6;
// After this time, a file that was just written is no longer suspect (replication/scan.h).
constexpr milliseconds suspectFor(2'050);

}  // namespace

base::Task<Worker> homeWorker(Site& site, Volume volume) {
  Worker worker = co_await site.workers.ensure(site.peers.self(), volume.id);
  if (site.workers.isChecked(volume.id)) co_return worker;
  const Report root =
      co_await runProgram(worker, words("describe", std::string("path=") + livePath), "described");
  const uint64_t known = site.reports.of(volume).identity;
  const uint64_t identity = volume.isExternal ? 1 : root["identity"];
  if (!root["exists"] || (known != 0 && known != identity)) {
    // Its snapshots are kept as those of a removed volume. A new one gets a new ID.
    Directory::Change remove = [&](Volume& each) {
      if (!site.isHome(each) || site.volumes.handoverOf(each)) return false;
      markRemoved(each, base::unixTime());
      return true;
    };
    co_await site.volumes.update(volume.id, std::move(remove));
    throw base::ApiError(409, "volume " + volume.name + " was removed on its engine");
  }
  site.reports.edit(volume.id, [identity](VolumeStatus& status) { status.identity = identity; });
  site.workers.markChecked(volume.id);
  co_return worker;
}

void SyncRound::add(const Volume& volume, const std::string& node, bool verifies) {
  lanes.push_back({volume, node, verifies});
}

base::Task<> SyncRound::attempt(Lane& lane, base::Task<> task) {
  const std::string error = co_await errorOf(std::move(task));
  if (!error.empty()) errors.emplace(lane.node, error);
}

base::Task<> SyncRound::forEachLane(Step step) {
  std::vector<base::Task<>> tasks;
  for (Lane& lane : lanes) {
    if (!errors.contains(lane.node)) tasks.push_back(attempt(lane, step(lane)));
  }
  co_await runAll(std::move(tasks));
  for (Lane& lane : lanes) {
    if (errors.contains(lane.node)) lane.transfer.reset();
  }
  if (!errors.empty() && std::ranges::none_of(lanes, [](Lane& each) { return !!each.transfer; }))
    throw std::runtime_error(errors.begin()->second);
}

base::Task<> SyncRound::openLane(Lane& lane) {
  const std::string store = storePath, minFree = site_.workers.minFree();
  Worker replica = co_await site_.workers.ensure(lane.node, lane.volume.id);
  Worker home = co_await homeWorker(site_, lane.volume);
  lane.transfer = std::make_unique<Transfer>(
      Transfer::End{std::move(home),
                    words(std::string("tree=") + livePath, "work=" + store + "/index",
                          "index=" + lane.node, lane.verifies ? "verify=1" : "verify=0", minFree)},
      Transfer::End{std::move(replica),
                    words("store=" + store, "epoch=" + std::to_string(lane.volume.epoch), minFree)},
      progress_);
  co_await lane.transfer->open();
}

base::Task<> SyncRound::open() {
  co_await forEachLane(std::bind_front(&SyncRound::openLane, this));
  sequence = static_cast<uint64_t>(base::unixTime<milliseconds>());
  std::map<std::string, std::vector<Lane*>> byNode;
  for (Lane& lane : lanes) {
    if (lane.transfer) byNode[lane.node].push_back(&lane);
  }
  for (const auto& [node, own] : byNode) {
    std::vector<ReplicaReport> reports;
    for (const Lane* lane : own) {
      const ReplicaReport& report = reports.emplace_back(lane->transfer->replica);
      sequence = std::max({sequence, report.committed.sequence + 1, report.prepared.sequence + 1});
    }
    const std::vector<ReplicaReport::Commit> commits = decideCommits(reports);
    for (size_t i = 0; i < own.size(); i++) own[i]->from = commits[i].sequence;
  }
  Step begin = [](Lane& lane) { return lane.transfer->begin(lane.from); };
  co_await forEachLane(std::move(begin));
}

uint64_t SyncRound::sumOf(const char* figure) const {
  uint64_t sum = 0;
  for (const Lane& lane : lanes) sum += lane.transfer ? lane.transfer->lastPass[figure] : 0;
  return sum;
}

base::Task<> SyncRound::scan() {
  capturedAtMs = base::unixTime<milliseconds>();
  return forEachLane([](Lane& lane) { return lane.transfer->scan(); });
}

base::Task<> SyncRound::catchUp() {
  uint64_t before = UINT64_MAX;
  for (int pass = 0; pass < maxLiveScans; pass++) {
    co_await scan();
    const uint64_t suspect = sumOf("suspectBytes"), left = std::max(suspect, sumOf("sent"));
    const bool hasManySuspects = suspect >= littleBytes || sumOf("suspects") >= fewFiles;
    if ((left < littleBytes && !hasManySuspects) || left > before / 4 * 3) co_return;
    before = left;
    if (hasManySuspects) co_await base::sleepFor(site_.context.loop, suspectFor);
  }
}

base::Task<bool> SyncRound::capture() {
  capturedAtMs = base::unixTime<milliseconds>();
  Step step = [](Lane& lane) { return lane.transfer->capture(); };
  co_await forEachLane(std::move(step));
  co_return sumOf("skipped") == 0;
}

base::Task<> SyncRound::applyLane(Lane& lane) {
  co_await lane.transfer->apply();
  if (lane.transfer->applied["modified"])
    throw std::runtime_error("the replica on node " + site_.peers.nameOf(lane.node) +
                             " was changed from outside, and is copied again");
}

base::Task<> SyncRound::commit() {
  Step prepare = [this](Lane& lane) { return lane.transfer->prepare(sequence); };
  co_await forEachLane(std::move(prepare));
  co_await forEachLane(std::bind_front(&SyncRound::applyLane, this));
}

base::Task<> SyncRound::run(Writers& writers) {
  std::vector<Volume> volumes;
  volumes.reserve(lanes.size());
  for (const Lane& lane : lanes) volumes.push_back(lane.volume);
  co_await open();
  if (strictestConsistency(volumes) == labels::Consistency::none) {
    co_await scan();
  } else {
    co_await catchUp();
    // A pass that finds no change proves that the files are as the pass before it has read them.
    if (sumOf("changed") + sumOf("suspects") > 0)
      pause = co_await writers.hold(std::move(volumes), std::bind_front(&SyncRound::capture, this),
                                    std::bind_front(&SyncRound::scan, this));
  }
  co_await commit();
}

}  // namespace storage
