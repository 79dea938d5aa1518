#include "storage/jobs/writers.h"

#include <utility>

#include "base/duration.h"
#include "base/scope_guard.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/shared_users.h"
#include "storage/jobs/stop_markers.h"
#include "storage/jobs/unconfirmed_snapshots.h"

namespace storage {
namespace {

constexpr int pauseAttempts = 4, tooLongAttempts = 2;
constexpr const char* commandLock = "command";

// The markers keep only the containers that have failed to start, for the next attempt.
base::Task<> startMarked(Site& site, std::vector<Follower> containers,
                         std::vector<StopMarker> markers) {
  std::string error = co_await errorOf(startFollowers(site, containers));
  for (StopMarker& marker : markers) {
    std::erase_if(marker.stopped, [&](const Follower& each) {
      return !std::ranges::contains(containers, each.id, &Follower::id) &&
             !std::ranges::contains(containers, currentIdOf(site, each.id), &Follower::id);
    });
    const std::string unsaved = co_await errorOf(updateStopMarker(site, marker));
    if (error.empty()) error = unsaved;
  }
  if (!error.empty()) throw std::runtime_error(error);
}

// The engine may still be stopping a container, and would end it after its start.
base::Task<> resumeMarked(Site& site, StopMarker marker) {
  co_await requireOwnRecords(site);
  // The successor of a container of this node was started when it was created.
  const auto isReplaced = [&](const Follower& each) {
    return !marker.isRemote && currentIdOf(site, each.id) != each.id;
  };
  std::erase_if(marker.stopped, isReplaced);
  std::erase_if(marker.stopping, isReplaced);

  const std::vector<Follower> repeated = marker.stopping;
  marker.stopping = co_await repeatStops(site, repeated);
  for (const Follower& each : repeated) {
    if (!std::ranges::contains(marker.stopping, each)) marker.stopped.push_back(each);
  }
  // They must also start if the disk is full.
  if (marker.stopping != repeated) co_await errorOf(updateStopMarker(site, marker));

  std::vector<StopMarker> markers{marker};
  co_await startMarked(site, marker.stopped, std::move(markers));
  if (!marker.stopping.empty())
    throw std::runtime_error("cannot start container " +
                             nameOfContainer(site, marker.stopping.front().id) +
                             " again, because its node or engine does not respond");
}

base::Task<> resumeAllMarked(Site& site, const std::vector<StopMarker>& markers) {
  std::vector<base::Task<>> tasks;
  tasks.reserve(markers.size());
  for (const StopMarker& each : markers) tasks.push_back(resumeMarked(site, each));
  return runAll(std::move(tasks));
}

base::Task<> resumeRemoteMarked(Site& site, const std::set<std::string>& inUse) {
  const std::vector<StopMarker> markers = co_await leftRemoteStopMarkers(site, inUse);
  co_await resumeAllMarked(site, markers);
}

base::Task<> stopWriters(Site& site, std::vector<User> writers) {
  for (auto each = writers.rbegin(); each != writers.rend(); ++each) {
    const catalog::NodeReply reply = co_await site.context.nodeClient.stop(each->node, each->id);
    requireDone(reply, "stop container " + each->name);
  }
}

// The write proves that the leader has not taken the marker over, and started the containers.
base::Task<> requireStillStopped(Site& site, std::vector<Volume> volumes, StopMarker remote) {
  co_await requireUnusedIfShared(site, std::move(volumes), Use::writing);
  co_await updateStopMarker(site, std::move(remote));
}

base::Task<> storeResult(base::Task<bool> task, bool& result) {
  result = co_await task;
}

// Lasts until the other parts hold their writers too.
base::Task<bool> captureAndMeet(base::Task<bool> capture, Party& party) {
  bool isStable = false, areAllHeld = false;
  std::vector<base::Task<>> both;
  both.push_back(storeResult(party.meet(), areAllHeld));
  both.push_back(storeResult(std::move(capture), isStable));
  co_await runAll(std::move(both));
  co_return isStable&& areAllHeld;
}

bool isReadLive(const Volume& volume) {
  return volume.policy.consistency == labels::Consistency::none &&
         volume.nodesWith(Role::replica).empty();
}

std::vector<std::string> runningIds(const std::vector<User>& users) {
  std::vector<std::string> ids;
  for (const User& each : users) {
    // A container that a user has paused stays paused.
    if (each.isActive() && each.state != "paused") ids.push_back(each.id);
  }
  return ids;
}

}  // namespace

labels::Consistency strictestConsistency(const std::vector<Volume>& volumes) {
  using enum labels::Consistency;
  for (labels::Consistency each : {stop, pause}) {
    auto asks = [each](const Volume& volume) { return volume.policy.consistency == each; };
    if (std::ranges::any_of(volumes, asks)) return each;
  }
  return none;
}

base::Task<std::vector<User>> writersToStop(Site& site, std::vector<Volume> volumes) {
  std::erase_if(volumes, [](const Volume& each) {
    return each.policy.consistency != labels::Consistency::stop;
  });
  if (volumes.empty()) co_return std::vector<User>();
  co_return co_await writersOf(site, std::move(volumes));
}

base::Task<bool> awaitCommands(Site& site, std::vector<Volume> volumes, Progress progress) {
  if (!site.runsCommand) co_return true;
  const std::vector<User> writers = co_await writersToStop(site, std::move(volumes));
  const auto busy = std::ranges::find_if(writers, site.runsCommand, &User::id);
  if (busy != writers.end() && progress)
    progress("Waiting for the scheduled command in container " + busy->name);
  const base::Time until = site.context.loop.now() + std::chrono::hours(1);
  while (site.context.loop.now() < until &&
         std::ranges::any_of(writers, site.runsCommand, &User::id))
    co_await base::sleepFor(site.context.loop, milliseconds(250));
  co_return std::ranges::none_of(writers, site.runsCommand, &User::id);
}

base::Task<> holdCommands(Site& site, std::vector<Volume> volumes, bool waits,
                          base::KeyedLock::Guard& held) {
  const std::vector<User> writers = co_await writersToStop(site, volumes);
  std::vector<std::string> ids;
  ids.reserve(writers.size());
  for (const User& each : writers) ids.push_back(each.id);
  held = co_await site.locks.acquire(commandLock, std::move(ids));
  if (waits) co_await awaitCommands(site, std::move(volumes), nullptr);
}

bool areCommandsHeld(const Site& site, const std::string& container) {
  return site.locks.isHeld(commandLock, container);
}

Writers::Writers(Site& site)
    : site_(site),
      controller_(
          site.context,
          {.name = "storage-writers", .resync = std::chrono::minutes(10), .wakesOnNodes = false},
          [this] { return reconcile(); }) {
  onRemoteStopMarker(site, [this] { controller_.wake(); });
}

base::Task<milliseconds> Writers::hold(Hold hold, Party& party) {
  // No part stops a container before all are ready.
  co_await party.meet();
  if (strictestConsistency(hold.volumes) != labels::Consistency::stop)
    co_return co_await captureTogether(std::move(hold), party);
  const base::Time began = site_.context.loop.now();
  co_await whileStopped(std::move(hold), party);
  co_return site_.context.loop.now() - began;
}

// An attempt has three steps: all parts are ready, all hold their writers, and all have succeeded.
base::Task<milliseconds> Writers::captureTogether(Hold hold, Party& party) {
  const bool pauses = strictestConsistency(hold.volumes) != labels::Consistency::none;
  std::string why;
  for (int attempt = 0, tooLong = 0; attempt < pauseAttempts && tooLong < tooLongAttempts;
       attempt++) {
    if (attempt > 0) co_await hold.between();
    co_await party.meet();
    const uint64_t outcome = party.step() + 2;
    std::optional<milliseconds> took = milliseconds(0);
    if (pauses) {
      took = co_await pauseOnce(hold.volumes, captureAndMeet(hold.capture(), party), why);
    } else {
      co_await captureAndMeet(hold.capture(), party);
    }
    const bool isConsistent = co_await party.meetAt(outcome, took.has_value());
    if (isConsistent && took) co_return *took;
    if (took) why = "the containers on another node could not be paused at the same time";
    tooLong += why.starts_with(pauseExceeded);
  }
  throw std::runtime_error(why);
}

base::Task<std::optional<milliseconds>> Writers::pauseOnce(std::vector<Volume> volumes,
                                                           base::Task<bool> capture,
                                                           std::string& why) {
  std::erase_if(volumes, isReadLive);
  milliseconds limit = milliseconds::max();
  for (const Volume& each : volumes) limit = std::min(limit, each.policy.maxPause);
  const std::vector<User> before = co_await writersOf(site_, volumes);
  const auto remote =
      std::ranges::find(before, false, [](const User& each) { return each.node.self; });
  if (remote != before.end()) {
    why = "container " + remote->name + " was started on node " + remote->node.name +
          " during the snapshot";
    co_return std::nullopt;
  }
  const std::vector<std::string> paused = runningIds(before);
  bool isStable = false;
  std::optional<milliseconds> took = milliseconds(0);
  try {
    if (paused.empty()) {
      isStable = co_await capture;
    } else {
      took = co_await site_.pauses.during(paused, limit, storeResult(std::move(capture), isStable));
    }
  } catch (const PauseRefused& error) {
    // A container can stop or restart just before its pause.
    why = error.what();
    co_return std::nullopt;
  }
  if (!took) {
    why = std::string(pauseExceeded) + " (" + base::shortDuration(limit) +
          "). Without reflinks, every changed file is read during the pause: raise the limit, put "
          "Docker's data on XFS or btrfs, or write a dump in io.drover.snapshot.pre with "
          "io.drover.snapshot.consistency=none";
    co_return std::nullopt;
  }
  const std::vector<User> after = co_await writersOf(site_, volumes);
  for (const std::string& id : runningIds(after))
    isStable = isStable && std::ranges::find(paused, id) != paused.end();
  why = "the volume changed while its containers were paused; another process writes to it";
  co_return isStable ? took : std::nullopt;
}

base::Task<> Writers::whileStopped(Hold hold, Party& party) {
  // The writers of the other volumes are paused.
  std::vector<Volume> volumes = hold.volumes;
  std::erase_if(volumes, [](const Volume& each) {
    return each.policy.consistency != labels::Consistency::stop;
  });
  for (const Volume& each : volumes) stopping_.insert(each.name);
  std::vector<StopMarker> markers{newLocalStopMarker(site_), newRemoteStopMarker()};
  StopMarker &local = markers.front(), &remote = markers.back();
  for (const StopMarker& each : markers) markers_.insert(each.name);
  base::ScopeGuard allowStarts([&] {
    for (const Volume& each : volumes) stopping_.erase(stopping_.find(each.name));
    allowRemoteStarts(site_, volumes);
  });
  base::ScopeGuard startLater([&] {
    for (const StopMarker& each : markers) markers_.erase(each.name);
    controller_.wake();
  });

  co_await refuseUnreachableUsers(site_, volumes, Use::writing);
  co_await delayRemoteStarts(site_, volumes);
  const std::vector<User> writers = co_await writersOf(site_, volumes);
  co_await requireRestartable(site_, writers);
  std::vector<Follower> containers;
  for (const User& each : writers) {
    if (each.isTask() || each.state == "paused")
      throw std::runtime_error("io.drover.snapshot.consistency=stop cannot stop container " +
                               each.name + ", which is " + (each.isTask() ? "a task" : "paused"));
    containers.push_back({each.id, true});
    (each.node.self ? local : remote).stopping.push_back(containers.back());
  }

  co_await createStopMarker(site_, remote);
  co_await createStopMarker(site_, local);
  const std::string unstopped = co_await errorOf(stopWriters(site_, writers));
  if (!unstopped.empty()) {
    co_await errorOf(updateStopMarker(site_, remote));
    throw std::runtime_error(unstopped);
  }
  for (StopMarker& each : markers) {
    each.stopped = std::exchange(each.stopping, {});
    co_await updateStopMarker(site_, each);
  }

  co_await captureTogether(hold, party);
  if (hold.beforeStart) co_await hold.beforeStart();
  const std::string doubt = co_await errorOf(requireStillStopped(site_, volumes, remote));
  allowStarts.now();
  const std::string error = co_await errorOf(startMarked(site_, std::move(containers), markers));
  if (!doubt.empty()) throw std::runtime_error(std::string(snapshotDiscarded) + ": " + doubt);
  if (!error.empty()) throw std::runtime_error(error);
}

// Finishes what a cancelled snapshot, an earlier process or another node has left.
base::Task<> Writers::reconcile() {
  publishStopMarkers(site_);
  std::vector<base::Task<>> tasks;
  tasks.push_back(resumeAllMarked(site_, leftLocalStopMarkers(site_, markers_)));
  tasks.push_back(resumeRemoteMarked(site_, markers_));
  co_await runAll(std::move(tasks));
}

}  // namespace storage
