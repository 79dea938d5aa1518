#include "storage/home_requests.h"

#include "base/duration.h"
#include "base/wall_clock.h"
#include "storage/jobs/drills.h"
#include "storage/jobs/lost_volumes.h"
#include "storage/jobs/volume_access.h"
#include "storage/new_volumes.h"
#include "storage/views.h"

namespace storage {
namespace {

// After "docker compose down -v" twice, the last volume of a name is an empty one.
void warnOfNamesakes(const Site& site, const Volume& volume, const std::string& reference,
                     Job& job) {
  if (!volume.removed || reference != volume.name) return;
  for (const auto& [id, other] : site.volumes.all()) {
    if (other.name == volume.name && id != volume.id && other.backupId != volume.backupId)
      job.warnings.push_back("an earlier volume had the name " + volume.name +
                             " too; to restore that one, use its ID " + id);
  }
}

}  // namespace

std::string homeRequest(const std::string& volume, const std::string& body, bool isAdmin) {
  return base::JsonWriter()
      .object()
      .member("Volume", volume)
      .member("Body", body)
      .member("Admin", isAdmin)
      .endObject()
      .text();
}

rapidjson::Document requestObject(std::string_view body) {
  rapidjson::Document json = base::parseJson(body.empty() ? "{}" : body);
  if (!json.IsObject()) throw base::ApiError(400, "the request body is not a JSON object");
  return json;
}

int64_t requestedTimeMs(const rapidjson::Value& json) {
  const rapidjson::Value& at = base::child(json, "At");
  if (at.IsNull()) return INT64_MAX;
  const std::optional<int64_t> seconds =
      at.IsUint() ? at.GetUint()
                  : base::parseTime(std::string(base::text(json, "At")), base::unixTime());
  if (!seconds || *seconds < 0 || *seconds > UINT32_MAX)
    throw base::ApiError(400, "invalid time; use a form such as 2026-01-31T12:00:00Z or 90m");
  return *seconds * 1000 + 999;
}

HomeRequests::Forwarded::Forwarded(std::string_view request) {
  const rapidjson::Document json = base::parseJson(request);
  name = base::text(json, "Volume");
  body = requestObject(base::text(json, "Body"));
  isAdmin = base::isTrue(json, "Admin");
}

HomeRequests::HomeRequests(Site& site, Operations& operations, Failover& failover, Jobs& jobs)
    : site_(site), operations_(operations), failover_(failover), jobs_(jobs) {
  site.peers.handle("update", std::bind_front(&HomeRequests::update, this));
  site.peers.handle("adopt", std::bind_front(&HomeRequests::adopt, this));
  site.peers.handle("release", std::bind_front(&HomeRequests::release, this));
  site.peers.handle("restore-new", [this](std::string request) {
    return restoreNewVolume(site_, operations_, std::move(request), nullptr);
  });
  const std::map<std::string, Run> kinds{
      {"snapshot", &HomeRequests::runSnapshot}, {"restore", &HomeRequests::runRestore},
      {"move", &HomeRequests::runMove},         {"verify", &HomeRequests::runVerify},
      {"promote", &HomeRequests::runPromote},   {"accept", &HomeRequests::runAccept}};
  for (const auto& [kind, run] : kinds)
    site.peers.handle(kind, std::bind_front(&HomeRequests::start, this, kind, run));
}

base::Task<std::string> HomeRequests::adopt(std::string request) {
  std::optional<Volume> from = decodeVolume("new", request);
  if (!from) throw base::ApiError(400, "invalid volume");
  const std::string name = from->name;
  from->backupId.clear();
  co_await operations_.adoption.adopt(name, std::move(from));
  co_return "{}";
}

base::Task<std::string> HomeRequests::release(std::string request) {
  co_await operations_.adoption.release(requestedId(request));
  co_return "{}";
}

base::Task<std::string> HomeRequests::update(std::string request) {
  const Forwarded asked(request);
  const std::map<std::string, std::string> given = base::textMap(asked.body, "Add");
  const labels::Labels added(given.begin(), given.end());
  for (const auto& [key, value] : added) {
    const bool isPolicy = labels::storageLabelsOf({{key, value}}).contains(key) ||
                          (key == labels::volumesLabel && value == "keep");
    if (!isPolicy || key == labels::restoreFromLabel || key == labels::sharedVolumeLabel) {
      const auto problem = labels::decodeVolumeLabels({{key, value}}).problem;
      throw base::ApiError(
          400, problem ? problem->message() : key + " cannot be set on an existing volume");
    }
  }
  const std::string id = co_await operations_.adoption.adopt(asked.name);
  co_await changeLabels(id, added, base::texts(asked.body, "Remove"));
  co_return shownVolume(site_, site_.volumes.get(id));
}

base::Task<> HomeRequests::changeLabels(std::string id, labels::Labels added,
                                        std::vector<std::string> removed) {
  Directory::Change change = [&](Volume& volume) {
    for (const std::string& key : removed) {
      if (volume.overrides.erase(key) == 0)
        throw base::ApiError(400,
                             key + " was not set with \"volume update\"" +
                                 (volume.effectiveLabels().contains(key)
                                      ? "; override it with --label-add, or recreate the container"
                                      : ""));
    }
    for (const auto& [key, value] : added) volume.overrides[key] = value;
    derivePolicy(volume);
    if (!volume.policyError.empty()) throw base::ApiError(400, volume.policyError);
    return true;
  };
  co_await site_.volumes.update(std::move(id), std::move(change), catalog::Wait::allNodes);
}

base::Task<std::string> HomeRequests::start(std::string kind, Run run, std::string request) {
  const Forwarded asked(request);
  const std::string name = asked.text("Name");
  if (kind == "snapshot" && !name.empty() && (!isPlainName(name) || name == "latest"))
    throw base::ApiError(
        400,
        "a snapshot's name consists of letters, digits, '_', '.' and '-', and is not \"latest\"");
  if (kind == "move" || !asked.text("Node").empty()) site_.peers.resolve(asked.text("Node"));
  co_return jobs_.start(kind, asked.name, std::bind_front(run, this, request));
}

base::Task<std::string> HomeRequests::reported(std::string id, std::string activity,
                                               const char* hookEvent,
                                               base::Task<std::string> task) {
  try {
    std::string result = co_await task;
    site_.reports.setError(id, activity, "");
    co_return result;
  } catch (const std::exception& error) {
    site_.reports.setError(id, activity, error.what(), hookEvent);
    throw;
  }
}

// After a move, the former home becomes the replica within seconds.
base::Task<> HomeRequests::awaitReplica(std::string id) {
  for (int waits = 0; site_.volumes.get(id).policy.replicas > 0 &&
                      site_.volumes.get(id).nodesWith(Role::replica).empty() && waits < 100;
       waits++) {
    if (waits > 0) co_await base::sleepFor(site_.context.loop, milliseconds(300));
    if (site_.isHome(site_.volumes.get(id))) co_await operations_.replicas.settle(id);
  }
}

base::Task<> HomeRequests::runSnapshot(std::string request, Job& job) {
  const Forwarded asked(request);
  const Snapshot kind{.id = "", .name = asked.text("Name"), .isManual = true};
  const bool backsUp = base::isTrue(asked.body, "Backup");
  if (const Volume* known = site_.volumes.named(asked.name);
      backsUp && known && known->policy.backupTarget.empty())
    throw base::ApiError(409, "volume " + asked.name + " has no label io.drover.backup.target");
  const std::string id = co_await operations_.adoption.adopt(asked.name);
  const Volume volume = site_.volumes.get(id);
  if (!volume.policyError.empty() && volume.validLabels.empty())
    throw base::ApiError(409, volume.policyError);
  if (volume.policy.replicas == 0 && volume.policy.consistency == labels::Consistency::pause) {
    const labels::Labels replica{{labels::replicaCountLabel, "1"}};
    co_await changeLabels(id, replica, std::vector<std::string>());
  }
  std::vector<Volume> group{site_.volumes.get(id)};
  if (!base::isTrue(asked.body, "Only")) group = snapshotGroupOf(site_, group.front());
  for (Volume& each : group) {
    co_await awaitReplica(each.id);
    each = site_.volumes.get(each.id);
    SnapshotList all;
    std::vector<std::string> warnings;
    if (!kind.name.empty()) co_await listSnapshots(site_, each, Places::nodes, all, warnings);
    if (std::ranges::count(all, kind.name, &Snapshot::name) > 0)
      throw base::ApiError(
          409, "volume " + each.name + " already has a snapshot that is named " + kind.name);
  }
  job.warnings = volumesLeftOut(site_, volume);
  job.progress =
      (group.size() == 1 ? "Taking a snapshot of volume " : "Taking a snapshot of volumes ") +
      namesOf(group);
  if (!backsUp) {
    job.result = co_await reported(id, activity::snapshot, "snapshot-failed",
                                   operations_.snapshots.take(group, kind, job.reporter()));
    co_return;
  }
  const std::vector<std::string> due{id};
  job.result = co_await operations_.backups.backUp(group, due, kind, job.reporter());
  if (VolumeStatus status = site_.reports.of(site_.volumes.get(id));
      status.errors.contains(activity::targetCheck))
    job.warnings.push_back(status.errors[activity::targetCheck]);
  co_await operations_.clusterBackup.saveAll();
}

base::Task<> HomeRequests::runRestore(std::string request, Job& job) {
  const Forwarded asked(request);
  const Volume volume = site_.volumes.namedOrRemoved(asked.name);
  const std::string to = asked.text("To");
  const bool isAlone = base::isTrue(asked.body, "Only");
  warnOfNamesakes(site_, volume, asked.name, job);
  std::vector<RestoreSource> sources(1);
  if (isAlone) {
    sources.front() =
        co_await findSource(site_, volume, asked.text("Snapshot"), requestedTimeMs(asked.body));
  } else {
    sources.front() = co_await findGroupSource(site_, volume, asked.text("Snapshot"),
                                               requestedTimeMs(asked.body), job.warnings);
  }
  if (!isAlone && to.empty()) requireWholeGroup(site_, sources.front(), asked.text("Snapshot"));
  const Snapshot snapshot = sources.front().snapshot;
  if (!isAlone && (to.empty() || (volume.removed && to == volume.name))) {
    sources = co_await withItsGroup(site_, sources.front(), job.warnings);
  } else if (!isAlone) {
    for (const std::string& backupId : snapshot.with) {
      if (const Volume* other = withBackupId(site_, backupId))
        job.warnings.push_back("the snapshot also has volume " + other->name +
                               "; restore that as " + (other->removed ? other->id : other->name) +
                               "@" + snapshot.id);
    }
  }
  for (size_t i = 1; i < sources.size() && !asked.isAdmin; i++)
    co_await requireUnprotectedVolume(site_, sources[i].volume.id);
  if (to.empty()) co_return co_await operations_.rollbacks.rollBack(std::move(sources), job);
  co_await restoreUnderName(site_, operations_, std::move(sources), to, job);
}

base::Task<> HomeRequests::runMove(std::string request, Job& job) {
  const Forwarded asked(request);
  const std::string node = site_.peers.resolve(asked.text("Node"));
  job.isCommitted = [this, name = asked.name] {
    const Volume* volume = site_.volumes.named(name);
    return volume && (site_.volumes.handoverOf(*volume) || !site_.isHome(*volume));
  };
  if (node != site_.peers.self()) co_await operations_.moves.move(asked.name, node, job.reporter());
  job.result = "Volume " + asked.name + " is on node " + site_.peers.nameOf(node) + ".";
}

// One failure does not keep the other places from being checked and repaired.
base::Task<> HomeRequests::runVerify(std::string request, Job& job) {
  const Forwarded asked(request);
  const Volume volume = site_.volumes.namedOrRemoved(asked.name);
  std::string errors;
  std::vector<std::pair<std::string, base::Task<std::string>>> steps;
  steps.emplace_back("Reading the volume, its replicas and its snapshots",
                     reported(volume.id, activity::verification, "snapshot-failed",
                              operations_.snapshots.verify(volume.id, "100%", job.reporter())));
  if (!volume.policy.backupTarget.empty()) {
    const Target target = targetNamed(site_, volume.policy.backupTarget);
    if (target.isReadOnly || !volume.initializedTargets.contains(target.id)) {
      job.warnings.push_back(
          "backup target " + target.name + " was not checked, because it " +
          (target.isReadOnly ? "is read-only" : "has no backup of the volume yet"));
    } else {
      steps.emplace_back("Reading the backups",
                         reported(volume.id, activity::targetCheck, "backup-failed",
                                  checkTarget(site_, volume.id, true)));
    }
  }
  if (base::isTrue(asked.body, "Drill"))
    steps.emplace_back("Restoring the newest backup",
                       reported(volume.id, activity::drill, "backup-failed",
                                runDrill(site_, volume.id, job.reporter())));
  for (auto& step : steps) {
    job.progress = step.first;
    try {
      const std::string result = co_await step.second;
      job.result += (job.result.empty() ? "" : " ") + result;
    } catch (const std::exception& error) {
      errors.append(errors.empty() ? "" : "; ").append(error.what());
    }
  }
  if (!errors.empty()) throw std::runtime_error(errors);
}

base::Task<> HomeRequests::runPromote(std::string request, Job& job) {
  const Forwarded asked(request);
  const Volume volume = site_.volumes.namedOrRemoved(asked.name);
  job.isCommitted = [this, id = volume.id, epoch = volume.epoch] {
    const Volume* now = site_.volumes.find(id);
    return now && now->epoch != epoch;
  };
  const std::string node =
      asked.text("Node").empty() ? "" : site_.peers.resolve(asked.text("Node"));
  job.result = co_await failover_.promote(volume.id, node, job.reporter());
}

base::Task<> HomeRequests::runAccept(std::string request, Job& job) {
  const std::string id = site_.volumes.namedOrRemoved(Forwarded(request).name).id;
  job.result = co_await acceptLost(site_, id, job.reporter());
}

}  // namespace storage
