#include "storage/jobs/sync_round.h"

#include "base/wall_clock.h"
#include "storage/jobs/home_check.h"

namespace storage {
namespace {

constexpr uint64_t littleBytes = 64 * 1024 * 1024;
constexpr uint64_t fewFiles = 2'000;
constexpr int maxLiveScans = 6;
// After this time, a file that was just written is no longer suspect (storage/replication/scan.h).
constexpr milliseconds suspectFor(2'050);

}  // namespace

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
  Worker home = co_await site_.workers.ensure(site_.peers.self(), lane.volume.id);
  lane.transfer = std::make_unique<Transfer>(
      Transfer::End{std::move(home),
                    words(std::string("tree=") + livePath, "work=" + store + "/index",
                          "index=" + lane.node, lane.verifies ? "verify=1" : "verify=0", minFree,
                          "exclude=" + exclusionsOf(lane.volume))},
      Transfer::End{std::move(replica),
                    words("store=" + store, "epoch=" + std::to_string(lane.volume.epoch), minFree)},
      progress_);
  co_await lane.transfer->open();
}

base::Task<> SyncRound::open() {
  std::set<std::string> checked;
  for (const Lane& lane : lanes) {
    if (checked.insert(lane.volume.id).second) co_await homeWorker(site_, lane.volume);
  }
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
  if (!lane.transfer->applied["modified"]) co_return;
  foundModifiedReplica = true;
  throw std::runtime_error("the replica on node " + site_.peers.nameOf(lane.node) +
                           " was changed from outside, and is copied again");
}

base::Task<> SyncRound::commit() {
  Step prepare = [this](Lane& lane) { return lane.transfer->prepare(sequence); };
  co_await forEachLane(std::move(prepare));
  co_await forEachLane(std::bind_front(&SyncRound::applyLane, this));
}

base::Task<bool> SyncRound::readLive() {
  co_await scan();
  co_return true;
}

base::Task<> SyncRound::run(Writers& writers) {
  Party nobody;
  Party& parts = party ? *party : nobody;
  Writers::Hold hold{alsoStopped, std::bind_front(&SyncRound::capture, this),
                     std::bind_front(&SyncRound::scan, this), whileStopped};
  for (const Lane& lane : lanes) hold.volumes.push_back(lane.volume);
  co_await open();
  bool isNeeded = true;
  if (strictestConsistency(hold.volumes) == labels::Consistency::none) {
    hold.capture = std::bind_front(&SyncRound::readLive, this);
  } else {
    co_await catchUp();
    // A pass that finds no change proves that the files are as the pass before it has read them.
    isNeeded = sumOf("changed") + sumOf("suspects") > 0 || !parts.isAlone() || !alsoStopped.empty();
  }
  if (isNeeded) pause = co_await writers.hold(std::move(hold), parts);
  co_await commit();
}

}  // namespace storage
