#include "storage/freezer.h"

#include <fstream>

#include "storage/jobs/groups.h"
#include "storage/worker/markers.h"
#include "workloads/orchestrator/failover/fencing.h"

namespace storage {
namespace {

using std::chrono::seconds;

constexpr milliseconds checkCutOffEvery(250);
// For a node to notice that it is cut off. orchestrator::fencedWithin() allows the same, and three
// seconds for the stop.
constexpr seconds noticedWithin(7);
// The pause of a snapshot ends with a resume, so the freeze has to wait for it.
constexpr seconds longestAwaitedPause(5);
// A droverd that has just started has not heard from the others yet.
constexpr seconds heardFromOthersWithin(3);

// One second by default. A longer fence_after asks for as much more patience.
milliseconds freezeAfter(const orchestrator::HealingSettings& settings) {
  return std::max<milliseconds>(settings.fenceAfter - seconds(9), seconds(1));
}

}  // namespace

milliseconds frozenWithin(const orchestrator::HealingSettings& settings) {
  return freezeAfter(settings) + noticedWithin;
}

Freezer::Freezer(Site& site)
    : site_(site),
      chores_(site.context, controller_),
      controller_(site.context, {.name = "storage-freezer", .runsOn = catalog::RunsOn::everyHost},
                  [this] { reconcile(); }) {
  site.volumes.onChange([this] { controller_.wake(); });
  site.context.feed.onMembership({nullptr, [this] { hasLeft_ = true; }});
  std::ifstream file(site.directory + "/frozen");
  bool ran = false;
  for (std::string id; file >> id >> ran;) frozen_[id] = ran;
}

void Freezer::reconcile() {
  const base::Time now = site_.context.loop.now();
  // A node that is locked, or is still starting, is not in its cluster yet.
  if (!site_.context.nodes.clustered() && !hasLeft_) return;
  if (!site_.context.nodes.clustered() || !orchestrator::isCutOff(site_.context.nodes)) {
    cutOffSince_.reset();
    for (const auto& [id, ran] : frozen_)
      chores_.run("thaw " + id, thaw(id), nullptr, checkCutOffEvery);
    return announce();
  }
  if (site_.volumes.all().empty()) return;
  controller_.wakeAfter(checkCutOffEvery);
  if (!cutOffSince_)
    cutOffSince_ = std::max(now, site_.context.leadership.enteredAt() + heardFromOthersWithin);
  if (now < *cutOffSince_ + site_.orchestrator.lostAfter.own() + freezeAfter(site_.healing)) return;
  for (const auto& [id, entry] : site_.context.index.of(site_.context.nodes.self())) {
    const std::string& container = entry->first;
    if (entry->second.running && !isFrozen(container) &&
        site_.scheduler.managedVolumeOf(container, &scheduler::ManagedVolume::failsOver))
      chores_.run("freeze " + container, freeze(container), nullptr, checkCutOffEvery);
  }
}

void Freezer::announce() {
  for (const auto& [id, volume] : site_.volumes.all()) {
    const bool freezes = volume.policy.failsOver() && volume.policy.maxPause <= longestAwaitedPause;
    if (site_.isHome(volume))
      site_.reports.edit(id, [freezes](VolumeStatus& status) { status.freezes = freezes; });
  }
}

// These bypass the gate.
base::Task<catalog::NodeReply> Freezer::post(std::string container, std::string action) {
  const docker::ContainerListCache::Change change(site_.context.lists, docker::Effect::container,
                                                  container);
  co_return co_await site_.workers.callEngine(
      catalog::changeCall("POST", "/containers/" + container + "/" + action));
}

base::Task<> Freezer::freeze(std::string container) {
  co_await site_.pauses.resumed(container);
  const catalog::NodeReply reply = co_await post(container, "pause");
  const bool wasPaused = reply.why().contains("already paused");
  if (!reply.done && !wasPaused) {
    co_await kill(container);
    co_return co_await base::sleepFor(site_.context.loop, checkCutOffEvery);  // for its record
  }
  frozen_[container] = !wasPaused;
  site_.context.log.warn("container frozen: this node is partitioned from the majority",
                         {{"container", container}});
  co_await save();
}

base::Task<> Freezer::kill(std::string container) {
  const catalog::NodeReply reply = co_await post(container, "kill");
  // The engine responds with 409 if it does not run.
  if (reply.status != 404 && reply.status != 409) requireDone(reply, "kill a fenced container");
  if (frozen_.erase(container) > 0) co_await errorOf(save());
}

// A failover edits the first volume of a group, and fails once that is confirmed.
base::Task<bool> Freezer::isStillHome(std::string container) {
  const catalog::ContainerIndex::Entry* entry = site_.context.index.find(container).entry;
  if (!entry) throw std::runtime_error("the container has no record yet");
  const std::vector<std::string> names = entry->second.volumes;
  const Directory::Change confirm = [this](Volume& each) {
    return confirmHome(each, site_.peers.self());
  };
  for (const std::string& name : names) {
    const Volume* volume = site_.volumes.named(name);
    if (!volume || !volume->policy.failsOver()) continue;
    const std::vector<std::string> ids = idsOf(groupOf(site_, *volume));
    for (const std::string& id : ids) {
      const bool isHome = co_await site_.volumes.update(id, confirm);
      if (!isHome) co_return false;
    }
  }
  co_return true;
}

base::Task<> Freezer::thaw(std::string container) {
  const catalog::NodeReply found =
      co_await site_.context.nodeClient.inspect(catalog::NodeClient::here(), container);
  if (found.status != 404) requireDone(found, "inspect a frozen container");
  const bool isPaused = base::isTrue(base::child(base::parseJson(found.body), "State"), "Paused");
  bool isHome = true;
  if (isPaused && site_.context.nodes.clustered()) isHome = co_await isStillHome(container);
  if (!isHome) co_return co_await kill(container);
  if (!isFrozen(container) || cutOffSince_) co_return;
  if (isPaused && frozen_[container]) {
    const catalog::NodeReply reply = co_await post(container, "unpause");
    requireDone(reply, "resume a frozen container");
    site_.context.log.info("frozen container resumed: this node has rejoined the majority",
                           {{"container", container}});
  }
  frozen_.erase(container);
  co_await save();
}

base::Task<> Freezer::save() {
  const base::KeyedLock::Guard lock = co_await site_.locks.acquire("status", "frozen");
  std::string text;
  for (const auto& [id, ran] : frozen_) text += id + (ran ? " 1\n" : " 0\n");
  co_await writeMarker(site_.context.loop, site_.directory + "/frozen", std::move(text));
}

}  // namespace storage
