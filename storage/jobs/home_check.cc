#include "storage/jobs/home_check.h"

#include "base/wall_clock.h"
#include "docker/status_text.h"
#include "storage/jobs/bound_directory.h"
#include "storage/jobs/host_paths.h"
#include "storage/jobs/linked_sources.h"
#include "storage/jobs/per_node_volumes.h"
#include "storage/jobs/users.h"
#include "storage/model/loss.h"
#include "storage/model/plan.h"

namespace storage {
namespace {

HomeFacts homeFactsOf(const Report& report) {
  return {.exists = report["exists"] != 0,
          .isEmpty = report["empty"] != 0,
          .identity = report["identity"],
          .isStable = report["stable"] != 0,
          .isInMemory = report["memory"] != 0,
          .changedAt = static_cast<int64_t>(report["changed"] & INT64_MAX),
          .copyOf = report["copyOf"],
          .sequence = report["sequence"],
          .filledAt = static_cast<int64_t>(report["filled"] & UINT32_MAX)};
}

int64_t secondsOf(const rapidjson::Value& container, const char* time) {
  return docker::parseTime(std::string(base::text(base::child(container, "State"), time))) /
         1'000'000'000;
}

base::Task<> addUsers(Site& site, std::string name, HomeFacts& facts) {
  const std::vector<std::string> names{name};
  const std::vector<User> users = co_await usersHere(site, names);
  for (const User& each : users) {
    facts.hasReader = facts.hasReader || (each.isActive() && !each.writes(name));
    if (!each.writes(name)) continue;
    const catalog::NodeReply reply = co_await site.context.nodeClient.inspect(each.node, each.id);
    const rapidjson::Document json = base::parseJson(reply.body);
    facts.usedUntil = std::max(facts.usedUntil, secondsOf(json, "FinishedAt"));
    if (!each.isActive()) continue;
    const int64_t since = base::number(json, "RestartCount") > 0 ? 0 : secondsOf(json, "StartedAt");
    facts.writtenSince = facts.hasWriter ? std::min(facts.writtenSince, since) : since;
    facts.hasWriter = true;
  }
  site.context.state.catchUp();
}

// A running container does not see a file system that was mounted after its start.
base::Task<bool> writesBelowMount(Site& site, Volume lost) {
  constexpr int64_t startSeconds = 2;  // a start follows its check
  if (!site.unmountedAt.contains(lost.id) && !isUnmounted(lost.loss->reason)) co_return false;
  const int64_t seenAt = std::max(site.unmountedAt[lost.id], lost.loss->since);
  HomeFacts facts;
  co_await addUsers(site, lost.name, facts);
  co_return facts.hasWriter&& facts.writtenSince <= seenAt + startSeconds;
}

// After an aborted handover, the volume is this node's again, and its containers are about to
// start.
bool isChangingHome(const Site& site, const Volume& volume) {
  const Handover* handover = site.volumes.handoverOf(volume);
  return handover && handover->phase != Handover::Phase::aborted;
}

base::Task<> recordLoss(Site& site, Volume volume, Loss loss) {
  Directory::Change change = [&](Volume& each) {
    if (each.epoch != volume.epoch || each.loss || !site.isHome(each) || isChangingHome(site, each))
      return false;
    each.loss = loss;
    return true;
  };
  co_await site.volumes.update(volume.id, std::move(change));
}

// The mark follows the status with a later check, so that a crash in between leaves the evidence
// of a copy in place.
base::Task<> recordDirectory(Site& site, Volume volume, Worker worker, Report report) {
  const HomeFacts facts = homeFactsOf(report);
  const uint64_t before = site.reports.of(volume).identity, identity = identityOf(volume, facts);
  site.reports.edit(volume.id, [&](VolumeStatus& status) {
    status.identity = identity;
    status.hasFiles = !facts.isEmpty;
  });
  if (before != 0 && before != identity) {
    site.context.log.info("volume continues in another directory", {{"volume", volume.name}});
    co_return;
  }
  if (!report["marked"] && facts.exists)
    co_await errorOf(discardResult(runProgram(worker, words("mark", std::string("tree=") + livePath,
                                                            std::string("store=") + storePath))));
  site.workers.markChecked(volume.id);
}

}  // namespace

base::Task<std::string> checkHome(Site& site, std::string id) {
  const base::KeyedLock::Guard lock = co_await site.locks.acquire("check", id);
  const Volume before = site.volumes.get(id);
  const uint64_t epoch = before.epoch;
  if (before.isDump()) {
    co_await site.workers.ensure(site.peers.self(), id);
    site.workers.markChecked(id);
    co_return std::string();
  }
  PathCheck path;
  if (before.isDirectory()) {
    if (!areLinksCurrent(site)) co_await errorOf(followLinks(site));
    path = co_await checkPath(site, before);
  }
  if (!path.loss.empty()) {
    const Loss loss{path.loss, base::unixTime()};
    if (isUnmounted(loss.reason)) site.unmountedAt[id] = loss.since;
    site.workers.clearCheck(id);
    if (!before.loss) co_await errorOf(recordLoss(site, before, loss));
    co_return loss.reason;
  }
  const Arguments examine =
      words("examine", std::string("tree=") + livePath, std::string("store=") + storePath);
  Worker worker = co_await site.workers.ensure(site.peers.self(), id);
  Report report = co_await runProgram(worker, examine, "examined");
  if (before.isDirectory() ? report["identity"] != path.identity
                           : report["moved"] && !before.isExternal) {
    co_await site.workers.unmountVolume(id);
    worker = co_await site.workers.ensure(site.peers.self(), id);
    report = co_await runProgram(worker, examine, "examined");
  }
  if (before.isDirectory() && report["identity"] != path.identity)
    throw base::ApiError(409, "the engine cannot mount the directory " + before.name);
  const Volume volume = site.volumes.get(id);
  if (volume.epoch != epoch || !site.isHome(volume) ||
      (site.volumes.handoverOf(volume) && site.volumes.isHeld(volume)))
    throw base::ApiError(409, "volume " + volume.name + " is being moved, restored or removed");
  HomeFacts facts = homeFactsOf(report);
  const Handover* handover = site.volumes.handoverOf(volume);
  facts.isGivenBack = handover && wasRevoked(*handover);
  const VolumeStatus status = site.reports.of(volume);
  if ((facts.isEmpty && status.hasFiles) ||
      (volume.isExternal && identityOf(volume, facts) != status.identity))
    co_await addUsers(site, volume.name, facts);

  if (const std::optional<LossCause> cause = causeOfLoss(volume, site.reports.of(volume), facts)) {
    if (volume.loss) co_return volume.loss->reason;
    const Loss loss{lossReason(*cause, worker.node.name), base::unixTime(),
                    cause == LossCause::emptied};
    site.workers.clearCheck(id);
    // Without a quorum, the next check finds the same.
    co_await errorOf(recordLoss(site, volume, loss));
    co_return loss.reason;
  }
  if (!facts.exists)
    throw base::ApiError(409, "volume " + volume.name + " is not defined on its home");
  if (volume.loss) {
    const bool isHidden = co_await writesBelowMount(site, volume);
    if (isHidden)
      co_return "its disk is back, but a container that started without it still writes to the "
                "directory below the mount point; restart its containers";
    Directory::Change end = [&](Volume& each) { return each.epoch == epoch && endLoss(each); };
    const bool isEnded = co_await site.volumes.update(id, std::move(end));
    if (!isEnded) throw base::ApiError(409, "volume " + volume.name + " has changed meanwhile");
    site.unmountedAt.erase(id);
    site.context.log.info("lost volume is back", {{"volume", volume.name}});
  }
  co_await recordDirectory(site, volume, worker, report);
  co_return std::string();
}

// A worker that cannot run, as without restic, keeps only a volume with failover from being used.
base::Task<> requireData(Site& site, std::string name) {
  const Volume* found = site.volumes.named(name);
  if (!found || !site.isHome(*found) || isChangingHome(site, *found) ||
      (found->restore && found->restore->phase != Restore::Phase::done))
    co_return;
  const Volume volume = *found;
  // A bind mount works as it does without drover. The check tells a copy that a user has put in
  // its place from a directory that the container fills.
  if (volume.isDirectory()) {
    co_await errorOf(discardResult(checkHome(site, volume.id)));
    co_return;
  }
  if (volume.isExternal) co_await releaseReplacedDirectory(site, volume);
  if (volume.policy.isShared) co_return;
  std::string reason = volume.loss ? volume.loss->reason : "";
  const std::optional<std::string> exists = co_await site.workers.inspectVolume(name);
  if (!exists) reason = lossReason(LossCause::missing, site.peers.nameOf(volume.home));
  try {
    if (!reason.empty() || site.reports.of(volume).identity != 0)
      reason = co_await checkHome(site, volume.id);
  } catch (const std::exception& error) {
    if (reason.empty() && volume.policy.failsOver() && !site.workers.isChecked(volume.id))
      throw base::ApiError(
          503, "cannot check that volume " + name + " still has its data: " + error.what());
    site.context.log.debug("cannot examine a volume", {{"volume", name}, {"reason", error.what()}});
  }
  if (!reason.empty()) throw base::ApiError(409, lossMessage(volume, reason));
}

base::Task<Worker> homeWorker(Site& site, Volume volume) {
  Worker worker = co_await site.workers.ensure(site.peers.self(), volume.id);
  // Whatever happens to the files under a running writer is the application's doing.
  if (site.workers.isChecked(volume.id) && site.reports.of(volume).hasFiles && !volume.loss &&
      !volume.isDirectory() && hasWriterOn(site, site.context.nodes.self(), volume.name))
    co_return worker;
  const std::string reason = co_await checkHome(site, volume.id);
  if (!reason.empty()) throw base::ApiError(409, lossMessage(volume, reason));
  co_return worker;
}

}  // namespace storage
