#include "storage/cluster_restore.h"

#include "base/rfc3339.h"
#include "base/url.h"
#include "base/wall_clock.h"
#include "cluster/agent/environments.h"
#include "services/spec/spec_json.h"
#include "storage/access_restore.h"

namespace storage {
namespace {

std::string stateTime(int64_t timeMs) {
  return base::rfc3339(milliseconds(timeMs)).substr(0, 19) + "Z";
}

base::Task<Repository> openSavedCluster(Site& site, Target target) {
  target.isReadOnly = true;
  Repository repository =
      co_await Repository::onTarget(site.workers, site.peers.self(), target, clusterRepository);
  const bool exists = co_await repository.exists();
  if (!exists) throw base::ApiError(404, target.url + " has no backup of a cluster");
  co_return repository;
}

class ClusterRestore {
 public:
  ClusterRestore(Site& site, ClusterRestoreRequest request, Job& job)
      : site_(site),
        target_(std::move(request.target)),
        takesOver_(request.takesOver),
        notAfterMs_(request.notAfterMs),
        job_(job) {}

  base::Task<> run() {
    co_await load();
    co_await restoreUsers();
    co_await storeTarget();
    job_.progress = "Restoring networks, secrets and configs";
    const std::map<std::string, std::string> objects = base::textMap(state_, "objects");
    for (const auto& each : objects)
      co_await attempt(each.first, restoreObject(each.first, each.second));
    co_await listBackups(objects);
    for (const auto& each : objects) {
      if (each.first.starts_with(storedVolumeKind.prefix))
        co_await attempt(each.first, restoreVolume(idIn(each.first), each.second));
    }
    job_.progress = "Creating services and containers";
    for (const auto& each : objects) {
      if (each.first.starts_with(services::serviceKind.prefix))
        co_await attempt(each.first, restoreService(idIn(each.first), each.second));
    }
    co_await restoreContainers();
    // Their hosts are members of the old cluster, and may have data that no backup has.
    for (const std::string& each : base::texts(state_, "pools"))
      job_.warnings.push_back(
          "pool " + each +
          " was not restored; create it again, and delete its old hosts at the provider");
    // The ownership records of their names have the old cluster's ID.
    for (const std::string& each : base::texts(state_, "zones"))
      job_.warnings.push_back(
          "zone " + each + " was not restored; delete the old cluster's records, and add it again");
    if (hasLostVolume_)
      throw base::ApiError(
          409, std::string("a volume was not restored") +
                   (takesOver_ && !wasTakenOver_ ? ", so the target stays read-only" : "") +
                   "; see the warnings, and run the command again");
    if (takesOver_ && !wasTakenOver_) co_await takeOver();
    if (takesOver_ && isAnyWaiting_)
      job_.warnings.push_back(
          "the new cluster now saves its own state; to restore the rest later, pass --at " +
          stateTime(std::max(savedAtMs_, std::min(notAfterMs_, startedAtMs_))));
    job_.result = "Restored " + counted(volumes_.size(), "volume") + ", " +
                  counted(services_, "service") + " and " +
                  counted(containers_.size(), "container") + ".";
  }

 private:
  static std::string idIn(const std::string& key) { return key.substr(key.find('/') + 1); }

  static std::string counted(size_t count, const std::string& noun) {
    return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
  }

  bool isRestored(const std::string& volume) const {
    return volumes_.contains(volume) || restoredEarlier_.contains(volume);
  }

  // Its user must not be created yet, because that would create the volume without its data.
  void requireNotAwaited(const std::string& volume) const {
    if (const auto awaited = awaited_.find(volume); awaited != awaited_.end())
      throw std::runtime_error("it waits for volume " + volume + " from target " + awaited->second);
  }

  base::Task<> attempt(std::string what, base::Task<> task) {
    subject_ = std::move(what);
    const std::string error = co_await errorOf(std::move(task));
    if (!error.empty()) job_.warnings.push_back(subject_ + " was not restored: " + error);
  }

  base::Task<> load() {
    job_.progress = "Reading the cluster's state";
    target_.isReadOnly = true;
    Repository repository = co_await openSavedCluster(site_, target_);
    std::vector<SavedState> states = co_await listSavedStates(repository);
    if (states.empty()) throw base::ApiError(404, target_.url + " has no backup of a cluster");
    const std::string earliest = stateTime(states.front().timeMs);
    std::erase_if(states, [this](const SavedState& each) { return each.timeMs > notAfterMs_; });
    if (states.empty()) throw base::ApiError(404, "the earliest saved state is from " + earliest);
    savedAtMs_ = states.back().timeMs;
    const std::string text = co_await repository.loadFile(states.back().resticId, clusterFile);
    state_ = base::parseJson(text);
    if (base::number(state_, "version") != clusterFileVersion)
      throw base::ApiError(409,
                           "the backup is from a later version of drover; upgrade this cluster");
    target_.name = base::text(state_, "target");
  }

  // The restored roles apply at once, so workloads must not land in an environment that has other
  // members than their own had.
  base::Task<> restoreUsers() {
    job_.progress = "Restoring users and environments";
    std::map<std::string, std::string> objects = base::textMap(state_, "access");
    const bool hasUsers = !objects.empty();
    const AccessRestore outcome = co_await restoreAccess(site_.context, std::move(objects));
    if (outcome == AccessRestore::skipped) {
      job_.warnings.emplace_back(
          "users, environments and roles were not restored, because this cluster has its own");
      co_return;
    }
    const std::string saved(base::text(state_, "environment"));
    if (hasUsers && saved != cluster::ownEnvironmentName(site_.context.agent))
      throw base::ApiError(409,
                           "users and environments are restored, but the rest of the backup "
                           "belongs to the environment " +
                               saved +
                               "; move nodes into it with \"docker node update --label-add "
                               "io.drover.environment=" +
                               saved + " NODE\", and run this command again on one of them");
  }

  // It stays read-only until the end, so that a half-restored cluster never replaces the backup.
  base::Task<> storeTarget() {
    const std::map<std::string, Target> targets = site_.context.store.list(targetKind);
    for (const auto& [id, each] : targets) {
      if (takesOver_ && !each.isReadOnly && each.key != target_.key)
        throw base::ApiError(409, "backup target " + each.name +
                                      " has another recovery key, and a cluster has only one; "
                                      "remove that target first, or leave out --take-over");
    }
    for (const auto& [id, each] : targets) {
      if (each.name != target_.name) continue;
      if (each.url != target_.url)
        throw base::ApiError(409,
                             "this cluster has another backup target that is named " + each.name);
      target_.id = id;
      wasTakenOver_ = !each.isReadOnly;
      co_return;
    }
    target_.id = catalog::randomId();
    co_await site_.context.store.create(targetKind, target_.id, target_);
  }

  // The new cluster's backups would displace the only copy of the data that was not restored.
  base::Task<> keepLaterBackup(std::string name, std::string restored) {
    const Volume volume = site_.volumes.namedOrRemoved(name);
    const Snapshot newest = chooseBackup(backups_.at(volume.backupId).volume, INT64_MAX);
    if ((newest.id == restored && isRestored(name)) || !newest.name.empty()) co_return;
    Target writable = target_;
    writable.isReadOnly = false;
    Repository repository = co_await Repository::onTarget(site_.workers, site_.peers.self(),
                                                          writable, backupPathOf(volume));
    co_await repository.tag(newest.onTargets.begin()->second, "--add=name=" + keptName_);
    job_.warnings.push_back("the newest backup of volume " + name + " is kept as " + keptName_);
  }

  base::Task<> takeOver() {
    for (const auto& each : snapshots_) {
      const std::string error = co_await errorOf(keepLaterBackup(each.first, each.second));
      if (!error.empty())
        job_.warnings.push_back("the later backups of volume " + each.first +
                                " will expire like any other: " + error);
    }
    const std::map<std::string, std::string> keys = site_.context.store.list(recoveryKeyKind);
    if (keys.empty()) {
      co_await site_.context.store.create(recoveryKeyKind, catalog::randomId(), target_.key);
    } else if (keys.begin()->second != target_.key) {
      auto replace = [this](std::optional<std::string>& key) {
        return (key = target_.key).has_value();
      };
      co_await site_.context.store.update(recoveryKeyKind, keys.begin()->first, replace);
      job_.warnings.emplace_back(
          "the restored recovery key replaces this cluster's own, which no target used");
    }
    target_.isReadOnly = false;
    auto change = [this](std::optional<Target>& stored) { return stored && (stored = target_); };
    co_await site_.context.store.update(targetKind, target_.id, change);
  }

  base::Task<> restoreObject(std::string key, std::string value) {
    const std::string id = idIn(key), prefix = key.substr(0, key.size() - id.size());
    const auto kind = catalog::textKind(prefix, true);
    if (prefix == storedVolumeKind.prefix || prefix == services::serviceKind.prefix ||
        site_.context.store.get(kind, id))
      co_return;
    if (prefix == overlay::networkKind.prefix) co_return co_await restoreNetwork(id, value);
    for (services::DataKind each : {services::DataKind::secret, services::DataKind::config}) {
      const std::optional<services::DataObject> data = prefix == services::objectKindOf(each).prefix
                                                           ? services::decodeData(id, 1, value)
                                                           : std::nullopt;
      if (!data || !data->successor.empty()) continue;
      subject_ = std::string(services::nameOf(each)) + " " + data->name;
      for (const auto& [otherId, other] : site_.services.directory.all(each)) {
        if (other.name == data->name && other.successor.empty())
          throw std::runtime_error("its name is in use");
      }
    }
    co_await site_.context.store.create(kind, id, value);
  }

  base::Task<> restoreNetwork(std::string id, std::string value) {
    std::optional<overlay::Network> network = overlay::decodeNetwork(id, value);
    if (!network) throw std::runtime_error("it is invalid");
    subject_ = "network " + network->name;
    for (const auto& [otherId, other] : site_.context.store.list(overlay::networkKind)) {
      if (other.name == network->name || other.vni == network->vni ||
          other.pools.front().subnet.overlaps(network->pools.front().subnet))
        throw std::runtime_error("it conflicts with network " + other.name);
    }
    network->maker = site_.context.nodes.self();
    network->blocks.clear();
    network->fixed.clear();
    network->virtualIps.clear();
    network->hostIps.clear();
    co_await site_.context.store.create(overlay::networkKind, id, *network);
  }

  // Volumes that shared a node share one again, so that their containers can be created.
  std::string nodeFor(const std::string& oldHome) {
    if (homes_.contains(oldHome)) return homes_[oldHome];
    const std::vector<scheduler::Candidate> nodes = site_.scheduler.place({}, "").candidates;
    if (nodes.empty()) throw std::runtime_error("no node is active");
    const auto same =
        std::ranges::find(nodes, base::text(base::child(state_, "nodes"), oldHome.c_str()),
                          &scheduler::Candidate::name);
    const std::string& node =
        same != nodes.end() ? same->id : nodes[homes_.size() % nodes.size()].id;
    return homes_[oldHome] = node;
  }

  base::Task<> listBackups(std::map<std::string, std::string> objects) {
    job_.progress = "Listing the backups of the volumes";
    const Repository cluster = co_await openSavedCluster(site_, target_);
    for (const auto& each : objects) {
      const std::optional<Volume> old = each.first.starts_with(storedVolumeKind.prefix)
                                            ? decodeVolume(idIn(each.first), each.second)
                                            : std::nullopt;
      if (!old || old->removed || old->policy.backupTarget != target_.name) continue;
      Backed& backed = backups_[old->backupId] = {*old};
      try {
        Repository repository = cluster.sibling(backupPathOf(*old));
        const std::string json = co_await repository.list();
        addSnapshots(backed.all, json, &Snapshot::onTargets, target_.name);
        std::erase_if(backed.all, [](const Snapshot& backup) { return !backup.isReadable(); });
      } catch (const std::exception& error) {
        backed.error = error.what();
      }
    }
  }

  // Returns the newest backup that the other volumes of its group have too.
  Snapshot chooseBackup(const Volume& old, int64_t notAfterMs) const {
    const Backed& own = backups_.at(old.backupId);
    if (!own.error.empty()) throw std::runtime_error(own.error);
    SnapshotList all = own.all;
    std::string lacking;
    for (Snapshot& each : all) {
      for (const std::string& member : each.with) {
        const auto other = backups_.find(member);
        if (other != backups_.end() &&
            std::ranges::count(other->second.all, each.id, &Snapshot::id) == 0)
          lacking = each.lackedBy = other->second.volume.name;
      }
    }
    // A backup that was taken with --only does not match those of the other volumes.
    SnapshotList whole = all;
    if (!old.policy.isAlone && (!old.companions.empty() || !old.policy.group.empty()))
      std::erase_if(whole, [](const Snapshot& each) { return each.isManual && each.with.empty(); });
    const Snapshot* newest = findSnapshot(whole, "latest", notAfterMs);
    if (newest && !newest->with.empty()) return *newest;
    if (const Snapshot* found = findSnapshot(all, "latest", notAfterMs)) return *found;
    if (!lacking.empty())
      throw std::runtime_error("it has no backup in common with volume " + lacking +
                               " of its group");
    throw std::runtime_error(std::string("the target has no intact backup of it") +
                             (all.empty() ? "" : " from that time or earlier"));
  }

  // The volume may have been used since an earlier run, so this one does not overwrite it.
  static void requireSameBackup(const Volume& existing, const Snapshot& chosen) {
    if (existing.restoredFrom.empty() || existing.restoredFrom == chosen.id) return;
    throw std::runtime_error(
        "an earlier run has given it backup " + existing.restoredFrom + ", not " + chosen.id +
        "; replace its data with \"docker drover volume restore " + existing.name + "@" +
        chosen.id + "\", or choose the earlier run's time with --at");
  }

  // After a take-over, the volume is in production, and its old backups may have expired.
  void keepLiveVolume(const Volume& existing) {
    restoredEarlier_.insert(existing.name);
    if (!existing.restoredFrom.empty()) snapshots_[existing.name] = existing.restoredFrom;
    job_.warnings.push_back("volume " + existing.name +
                            " exists since an earlier run, and keeps its current data");
  }

  base::Task<> restoreVolume(std::string id, std::string value) {
    const std::optional<Volume> old = decodeVolume(id, value);
    if (!old || old->removed) co_return;
    subject_ = "volume " + old->name;
    const Volume* existing = site_.volumes.named(old->name);
    const bool isBack = existing && existing->backupId == old->backupId;
    const std::string& target = old->policy.backupTarget;
    const bool isListed = backups_.contains(old->backupId) && !backups_[old->backupId].all.empty();
    if (!old->policy.isShared && (target.empty() || (old->initializedTargets.empty() && !isListed)))
      throw std::runtime_error("it has no backup");
    if (!old->policy.isShared && target != target_.name) {
      if (isBack) {
        restoredEarlier_.insert(old->name);
        co_return;
      }
      awaited_[old->name] = target;
      throw std::runtime_error("its backup is on target " + target +
                               "; run this command for that target too");
    }
    const bool isWritten = isBack && !old->policy.isShared && !isAwaitingData(*existing);
    if (isWritten && wasTakenOver_) co_return keepLiveVolume(*existing);
    const bool hadKeptFiles = isWritten && existing->isExternal && existing->restoredFrom.empty();
    job_.progress = "Restoring volume " + old->name;
    const bool hadLost = std::exchange(hasLostVolume_, true);
    failed_.insert(old->name);
    Volume volume = successorOf(*old);
    // A shared volume's data is not on the nodes, and must not be overwritten.
    if (!old->policy.isShared) {
      const Snapshot chosen = chooseBackup(*old, notAfterMs_);
      if (isWritten) {
        requireSameBackup(*existing, chosen);
      } else {
        volume.restore = restoreIntoNew(old->backupId, chosen.id, target_.name);
        volume.initializedTargets.insert(target_.id);
      }
      snapshots_[old->name] = chosen.id;
    }
    const std::string node = existing ? existing->home : nodeFor(old->home);
    const std::string response =
        co_await site_.peers.call(node, "restore-new", newVolumeRequest(volume), longestJob);
    hasLostVolume_ = hadLost;
    failed_.erase(old->name);
    if (hadKeptFiles || hasKeptFiles(response)) {
      job_.warnings.push_back(keptFilesWarning(old->name, snapshots_[old->name]));
    } else {
      volumes_.insert(old->name);
    }
  }

  // The engine would create the container's volume without its data.
  void requireVolume(const std::string& name, bool mayStartEmpty) {
    requireNotAwaited(name);
    const bool exists = site_.volumes.named(name) ||
                        !site_.context.objects.holders(docker::ObjectKind::volume, name).empty();
    if (!failed_.contains(name) &&
        (exists || isRestored(name) || isAnonymous(name) || mayStartEmpty))
      return;
    isAnyWaiting_ = true;
    throw std::runtime_error(
        "its volume " + name + " was not restored" +
        (failed_.contains(name) ? "" : "; create that volume, and run the command again"));
  }

  // Earlier releases backed the volumes of one container up at different times.
  void warnOfDifferentBackups(const std::vector<std::string>& names) {
    std::set<std::string> ids;
    for (const std::string& each : names) {
      if (snapshots_.contains(each)) ids.insert(snapshots_[each]);
    }
    if (ids.size() > 1)
      job_.warnings.push_back("the volumes of " + subject_ +
                              " are from different backups, and may not fit together");
  }

  base::Task<> restoreService(std::string id, std::string value) {
    std::optional<services::Service> service = services::decodeService(id, 1, value);
    if (!service) throw std::runtime_error("it is invalid");
    subject_ = "service " + service->asked.name;
    const std::string scale = "run \"docker service scale " + service->asked.name + "=" +
                              std::to_string(service->asked.replicas) + "\"";
    if (const services::Service* existing = site_.services.directory.service(id).object) {
      if (existing->asked.mode == services::Mode::replicated && existing->asked.replicas == 0 &&
          service->asked.replicas > 0)
        job_.warnings.push_back(subject_ + " is still scaled to 0; to start it, " + scale);
      co_return;
    }
    for (const auto& [otherId, other] : site_.services.directory.services()) {
      if (other.asked.name == service->asked.name) throw std::runtime_error("its name is in use");
    }
    service->written = 1;
    service->status = {};
    std::string missing;
    services::Task task;
    task.revision = service->revision;
    for (task.slot = 1; task.slot <= service->asked.replicas; task.slot++) {
      for (const std::string& each : services::volumesOf(*service, task).single) {
        requireNotAwaited(each);
        if (!isRestored(each) && !services::volumesOf(*service, task).mayStartEmpty) missing = each;
      }
    }
    if (!missing.empty() && service->asked.mode == services::Mode::replicated) {
      services::ServiceSpec spec(service->spec);
      spec.json["Mode"]["Replicated"]["Replicas"].SetUint64(0);
      services::setSpec(*service, spec);
      job_.warnings.push_back(subject_ + " is scaled to 0, because its volume " + missing +
                              " was not restored; when that has its data, " + scale);
    } else if (services::isJob(service->asked.mode)) {
      throw std::runtime_error("it is a job, which would run again");
    }
    co_await site_.context.store.create(services::serviceKind, id, *service);
    services_++;
  }

  // A container can use the namespaces or volumes of one that was created before it.
  base::Task<> restoreContainers() {
    std::vector<const rapidjson::Value*> all;
    for (const rapidjson::Value& each : base::elements(state_, "containers")) all.push_back(&each);
    std::ranges::stable_sort(all, {}, [](const rapidjson::Value* each) {
      const bool usesOthers =
          !docker::CreateRequest(base::text(*each, "spec")).containers().empty();
      return std::pair(base::number(*each, "created"), usesOthers);
    });
    for (const rapidjson::Value* each : all)
      co_await attempt("container " + std::string(base::text(*each, "name")),
                       restoreContainer(*each));
  }

  base::Task<> restoreContainer(const rapidjson::Value& saved) {
    const std::string name(base::text(saved, "name"));
    if (base::text(saved, "spec").empty())
      throw std::runtime_error("its spec was too large to be saved");
    if (!site_.context.index.named(name).empty()) co_return;
    docker::CreateRequest spec(base::text(saved, "spec"));
    if (spec.removesItself()) co_return;
    spec.replaceContainers(containers_);
    const rapidjson::Document policy = base::parseJson(base::text(saved, "restartPolicy"));
    if (policy.IsObject()) spec.setRestartPolicy(std::string(base::text(policy, "Name")));
    orchestrator::CreateOrder order;
    order.name = name;
    order.target = "/containers/create?name=" + base::encodeQueryValue(name);
    order.headers = "Content-Type: application/json\r\n";
    order = orchestrator::withBody(std::move(order), spec.body());
    for (const std::string& each : spec.volumes())
      requireVolume(each, order.asked.policy.losesVolumes || order.asked.policy.global);
    warnOfDifferentBackups(spec.volumes());
    const std::string id = co_await create(order);
    containers_[std::string(base::text(saved, "id"))] = id;
    if (!base::isTrue(saved, "running")) co_return;
    for (const std::string& each : spec.volumes()) {
      if (isRestored(each) || order.asked.policy.losesVolumes) continue;
      job_.warnings.push_back(subject_ + " was created but not started, because its volume " +
                              each + " was not restored");
      co_return;
    }
    if (!spec.directories().empty()) {
      job_.warnings.push_back(subject_ +
                              " was created but not started, because it has a bind mount");
      co_return;
    }
    const std::vector<Follower> created{{id, true}};
    co_await startFollowers(site_, created);
  }

  base::Task<std::string> create(orchestrator::CreateOrder order) {
    orchestrator::ContainerCreate& creation = site_.orchestrator.creation;
    std::string upstream;
    orchestrator::ContainerCreate::Created created = co_await creation.create(order, upstream);
    if (created.refusal.ok() && created.reply.status == 404) {
      const std::string image = order.asked.policy.image;
      const base::Status pulled =
          co_await creation.fetchOrPull(image, site_.peers.reachable(site_.peers.self()), "");
      if (!pulled.ok()) throw std::runtime_error("image " + image + " is missing: " + pulled.why());
      created = co_await creation.create(order, upstream);
    }
    created.refusal.throwIfFailed();
    if (created.reply.status != 201)
      throw std::runtime_error(docker::errorMessage(created.reply.body));
    co_return std::string(base::text(base::parseJson(created.reply.body), "Id"));
  }

  struct Backed {
    Volume volume;  // as the old cluster had it
    SnapshotList all = {};
    std::string error = {};
  };

  Site& site_;
  Target target_;
  const bool takesOver_;
  const int64_t notAfterMs_;
  Job& job_;
  rapidjson::Document state_;
  std::string subject_;                            // of the current step, for warnings
  std::map<std::string, std::string> homes_;       // new nodes, by old node
  std::map<std::string, std::string> containers_;  // new IDs, by old ID
  int64_t savedAtMs_ = 0;
  // Times have whole seconds, and this one must be before the first state of the new cluster.
  const int64_t startedAtMs_ = base::unixTime<milliseconds>() - 1000;
  std::map<std::string, Backed> backups_;         // by backup ID
  std::map<std::string, std::string> snapshots_;  // the chosen backups, by volume
  std::set<std::string> volumes_, failed_;
  std::set<std::string> restoredEarlier_;       // volumes that came from another target
  std::map<std::string, std::string> awaited_;  // the other target, by volume
  size_t services_ = 0;
  const std::string keptName_ = datedName(std::string(beforeRestoreName));
  bool hasLostVolume_ = false, isAnyWaiting_ = false, wasTakenOver_ = false;
};

}  // namespace

base::Task<> restoreCluster(Site& site, ClusterRestoreRequest request, Job& job) {
  const Locks::Guard lock = co_await site.locks.acquire("restore", "cluster");
  ClusterRestore restore(site, std::move(request), job);
  co_await restore.run();
}

base::Task<> listClusterStates(Site& site, Target target, Job& job) {
  const Repository repository = co_await openSavedCluster(site, std::move(target));
  const std::vector<SavedState> states = co_await listSavedStates(repository);
  for (const SavedState& each : states)
    job.result += (job.result.empty() ? "" : "\n") + stateTime(each.timeMs);
}

}  // namespace storage
