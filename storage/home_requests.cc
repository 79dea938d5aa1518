#include "storage/home_requests.h"

#include "base/duration.h"
#include "base/wall_clock.h"
#include "cluster/catalog/unprotected.h"
#include "docker/mount_source.h"
#include "storage/jobs/drills.h"
#include "storage/jobs/home_check.h"
#include "storage/jobs/lost_volumes.h"
#include "storage/jobs/volume_access.h"
#include "storage/new_directories.h"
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

void requirePolicyLabels(const labels::Labels& added, bool isDirectory) {
  for (const auto& [key, value] : added) {
    if (key == labels::snapshotExcludeLabel) {
      if (!isDirectory) throw base::ApiError(400, key + " applies only to a directory");
      if (const auto problem = labels::problemOfExclusions(value))
        throw base::ApiError(400, problem->message());
      continue;
    }
    const bool isPolicy = labels::storageLabelsOf({{key, value}}).contains(key) ||
                          (key == labels::volumesLabel && value == "keep");
    if (!isPolicy || key == labels::restoreFromLabel || key == labels::sharedVolumeLabel) {
      const auto problem = labels::decodeVolumeLabels({{key, value}}).problem;
      throw base::ApiError(
          400, problem ? problem->message() : key + " cannot be set on an existing volume");
    }
  }
}

// These find what is wrong with a request before its job starts.
void checkRequest(const Site&, const api::NewSnapshot& snapshot) {
  if (!snapshot.name.empty() && (!isPlainName(snapshot.name) || snapshot.name == "latest"))
    throw base::ApiError(
        400,
        "a snapshot's name consists of letters, digits, '_', '.' and '-', and is not \"latest\"");
}

void checkRequest(const Site& site, const api::VolumeMove& move) {
  site.peers.resolve(move.node);
}

void checkRequest(const Site& site, const auto& body) {
  if constexpr (requires { body.node; }) {
    if (!body.node.empty()) site.peers.resolve(body.node);
  }
}

}  // namespace

int64_t requestedTimeMs(const base::RawJson& at) {
  if (at.text.empty()) return INT64_MAX;
  const rapidjson::Document json = base::parseJson(at.text);
  const std::optional<int64_t> seconds =
      json.IsUint() ? json.GetUint()
                    : base::parseTime(json.IsString() ? std::string(base::asText(json)) : "",
                                      base::unixTime());
  if (!seconds || *seconds < 0 || *seconds > UINT32_MAX)
    throw base::ApiError(400, "invalid time; use a form such as 2026-01-31T12:00:00Z or 90m");
  return *seconds * 1000 + 999;
}

template <class Body>
HomeRequests::Forwarded<Body>::Forwarded(std::string_view request) {
  const auto sent = base::decodeJson<HomeRequest>(base::parseJson(request));
  name = sent.volume;
  body = base::decodeJson<Body>(base::parseJson(sent.body));
  isAdmin = sent.isAdmin;
}

template <class Body>
void HomeRequests::addJob(const char* kind, Run<Body> run) {
  site_.peers.handle(kind, std::bind_front(&HomeRequests::start<Body>, this, kind, run));
}

template <class Body>
base::Task<std::string> HomeRequests::start(const char* kind, Run<Body> run, std::string request) {
  const Forwarded<Body> asked(request);
  checkRequest(site_, asked.body);
  co_return base::encodeJson(jobs_.start(kind, asked.name, std::bind_front(run, this, asked)));
}

HomeRequests::HomeRequests(Site& site, Operations& operations, Failover& failover, Jobs& jobs)
    : site_(site), operations_(operations), failover_(failover), jobs_(jobs) {
  site.peers.handle("update", std::bind_front(&HomeRequests::update, this));
  site.peers.handle("add-directory", std::bind_front(&HomeRequests::addDirectory, this));
  site.peers.handle("adopt", std::bind_front(&HomeRequests::adopt, this));
  site.peers.handle("release", std::bind_front(&HomeRequests::release, this));
  site.peers.handle("restore-new", [this](std::string request) {
    return restoreNewVolume(site_, operations_, std::move(request), nullptr);
  });
  site.peers.handle("restore-nested", [this](std::string request) {
    return restoreNestedDirectory(site_, operations_, std::move(request));
  });
  addJob("snapshot", &HomeRequests::runSnapshot);
  addJob("restore", &HomeRequests::runRestore);
  addJob("move", &HomeRequests::runMove);
  addJob("verify", &HomeRequests::runVerify);
  addJob("promote", &HomeRequests::runPromote);
  addJob("accept", &HomeRequests::runAccept);
}

base::Task<std::string> HomeRequests::adopt(std::string request) {
  std::optional<Volume> from = decodeVolume("new", request);
  if (!from) throw base::ApiError(400, "invalid volume");
  const std::string name = from->name;
  from->backupId.clear();
  co_await operations_.adoption.adopt(name, std::move(from));
  co_return "{}";
}

base::Task<std::string> HomeRequests::addDirectory(std::string request) {
  const Forwarded<api::NewDirectory> asked(request);
  const labels::Labels added(asked.body.labels.begin(), asked.body.labels.end());
  requirePolicyLabels(added, true);
  if (const auto problem = labels::decodeStorage(added).problem)
    throw base::ApiError(400, problem->message());
  Volume wanted;
  wanted.home = site_.peers.self();
  wanted.name = directoryName(site_, asked.body.path);
  const std::string path = docker::cleanSource(asked.body.path);
  defineDirectory(wanted, {path, path});
  // A member learns nothing about other paths, not even whether they exist.
  if (!asked.isAdmin) requireGrantedDirectory(site_, wanted, !onlyStartsProtection(added));
  const LocatedPath located = co_await locatePath(site_, path);
  defineDirectory(wanted, located.directory);
  if (!asked.isAdmin) {
    requireGrantedDirectory(site_, wanted, !onlyStartsProtection(added));
    co_await catalog::requireUnprotected(site_.context.restrictions, containersAt(site_, wanted));
  }
  std::set<std::string> existing;
  for (const Volume* each : site_.volumes.directoriesOn(wanted.home)) existing.insert(each->id);
  // The labels of a member who may only read it give way to the same labels of any container.
  const bool isReader = !asked.isAdmin && !mayMembersWrite(site_, wanted);
  const LabelSource none;
  const labels::Labels defaults = isReader ? added : labels::Labels();
  const std::string id = co_await operations_.directories.adopt(located, none, defaults);
  if (!asked.isAdmin) {
    requireGrantedDirectory(site_, site_.volumes.get(id), existing.contains(id));
    co_await requireUnprotectedVolume(site_, id);
  }
  if (!isReader) co_await changeLabels(id, added, std::vector<std::string>());
  co_return base::encodeJson(shownVolume(site_, site_.volumes.get(id)));
}

base::Task<std::string> HomeRequests::release(std::string request) {
  const Volume& volume = site_.volumes.get(requestedId(request));
  // It would get a new object at once. For a dump, that is how a new series starts.
  if (const std::string selector =
          volume.isDirectory() ? operations_.directories.selectorOf(volume) : "";
      !selector.empty())
    throw base::ApiError(409, selector + " selects " + volume.name + " with " +
                                  labels::snapshotPathsLabel + "; remove that label first");
  co_await operations_.adoption.release(requestedId(request));
  co_return "{}";
}

base::Task<std::string> HomeRequests::update(std::string request) {
  const Forwarded<api::VolumeUpdate> asked(request);
  const labels::Labels added(asked.body.add.begin(), asked.body.add.end());
  const Volume* known = site_.volumes.named(asked.name);
  requirePolicyLabels(added, known && known->isDirectory());
  const std::string id = co_await operations_.adoption.adopt(asked.name);
  co_await changeLabels(id, added, asked.body.remove);
  co_return base::encodeJson(shownVolume(site_, site_.volumes.get(id)));
}

base::Task<> HomeRequests::changeLabels(std::string id, labels::Labels added,
                                        std::vector<std::string> removed, bool isDefault) {
  Directory::Change change = [&](Volume& volume) {
    for (const std::string& key : removed) {
      const bool wasDefault = volume.isDirectory() && volume.volumeLabels.erase(key) > 0;
      if (volume.overrides.erase(key) == 0 && !wasDefault)
        throw base::ApiError(400,
                             key + " was not set with \"volume update\"" +
                                 (volume.effectiveLabels().contains(key)
                                      ? "; override it with --label-add, or recreate the container"
                                      : ""));
    }
    for (const auto& [key, value] : added) volume.overrides[key] = value;
    if (added.contains(labels::replicaCountLabel)) volume.hasDefaultReplica = isDefault;
    derivePolicy(volume);
    if (!volume.policyError.empty()) throw base::ApiError(400, volume.policyError);
    return true;
  };
  co_await site_.volumes.update(std::move(id), std::move(change), catalog::Wait::allNodes);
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

base::Task<std::string> HomeRequests::prepareSnapshot(std::string name) {
  const std::string id = co_await operations_.adoption.adopt(std::move(name));
  const Volume volume = site_.volumes.get(id);
  if (!volume.policyError.empty() && volume.validLabels.empty())
    throw base::ApiError(409, volume.policyError);
  // The user may have mounted its disk since the last check.
  if (volume.isDirectory() && volume.loss) co_await homeWorker(site_, volume);
  if (volume.policy.replicas == 0 && volume.policy.consistency == labels::Consistency::pause) {
    const labels::Labels replica{{labels::replicaCountLabel, "1"}};
    co_await changeLabels(id, replica, std::vector<std::string>(), true);
  }
  co_await awaitReplica(id);
  co_return id;
}

base::Task<> HomeRequests::runSnapshot(Forwarded<api::NewSnapshot> asked, Job& job) {
  const Snapshot kind{.id = "", .name = asked.body.name, .isManual = true};
  const bool backsUp = asked.body.backsUp;
  if (const Volume* known = site_.volumes.named(asked.name);
      backsUp && known && known->policy.backupTarget.empty())
    throw base::ApiError(409, "volume " + asked.name + " has no label io.drover.backup.target");
  const std::string id = co_await prepareSnapshot(asked.name);
  const Volume volume = site_.volumes.get(id);
  std::vector<Volume> group{site_.volumes.get(id)};
  if (!asked.body.isAlone) group = snapshotGroupOf(site_, group.front());
  for (Volume& each : group) {
    co_await awaitReplica(each.id);
    each = site_.volumes.get(each.id);
    SnapshotList all;
    std::vector<std::string> warnings;
    if (!kind.name.empty()) co_await listSnapshots(site_, each, Places::nodes, all, warnings);
    if (std::ranges::contains(all, kind.name, &Snapshot::name))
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

base::Task<> HomeRequests::runRestore(Forwarded<api::VolumeRestore> asked, Job& job) {
  const Volume volume = site_.volumes.namedOrRemoved(asked.name);
  const std::string& to = asked.body.to;
  const bool isAlone = asked.body.isAlone;
  warnOfNamesakes(site_, volume, asked.name, job);
  std::vector<RestoreSource> sources(1);
  if (isAlone) {
    sources.front() =
        co_await findSource(site_, volume, asked.body.snapshot, requestedTimeMs(asked.body.at));
  } else {
    sources.front() = co_await findGroupSource(site_, volume, asked.body.snapshot,
                                               requestedTimeMs(asked.body.at), job.warnings);
  }
  if (asked.body.toPath)
    co_return co_await restoreToPath(site_, operations_, sources.front(), *asked.body.toPath, job);
  if (!isAlone && to.empty()) requireWholeGroup(site_, sources.front(), asked.body.snapshot);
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
  for (const RestoreSource& each : sources) {
    if (!asked.isAdmin && to.empty()) requireGrantedDirectory(site_, each.volume, true);
  }
  if (to.empty()) co_return co_await operations_.rollbacks.rollBack(std::move(sources), job);
  co_await restoreUnderName(site_, operations_, std::move(sources), to, job);
}

base::Task<> HomeRequests::runMove(Forwarded<api::VolumeMove> asked, Job& job) {
  const std::string node = site_.peers.resolve(asked.body.node);
  job.isCommitted = [this, name = asked.name] {
    const Volume* volume = site_.volumes.named(name);
    return volume && (site_.volumes.handoverOf(*volume) || !site_.isHome(*volume));
  };
  if (node != site_.peers.self()) co_await operations_.moves.move(asked.name, node, job.reporter());
  job.result = "Volume " + asked.name + " is on node " + site_.peers.nameOf(node) + ".";
}

// One failure does not keep the other places from being checked and repaired.
base::Task<> HomeRequests::runVerify(Forwarded<api::VolumeVerification> asked, Job& job) {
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
  if (asked.body.runsDrill)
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

base::Task<> HomeRequests::runPromote(Forwarded<api::VolumePromotion> asked, Job& job) {
  const Volume volume = site_.volumes.namedOrRemoved(asked.name);
  job.isCommitted = [this, id = volume.id, epoch = volume.epoch] {
    const Volume* now = site_.volumes.find(id);
    return now && now->epoch != epoch;
  };
  const std::string node = asked.body.node.empty() ? "" : site_.peers.resolve(asked.body.node);
  job.result = co_await failover_.promote(volume.id, node, job.reporter());
}

base::Task<> HomeRequests::runAccept(Forwarded<api::Empty> asked, Job& job) {
  const std::string id = site_.volumes.namedOrRemoved(asked.name).id;
  job.result = co_await acceptLost(site_, id, asked.isAdmin, job.reporter());
}

}  // namespace storage
