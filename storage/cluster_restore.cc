#include "storage/cluster_restore.h"

#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "cluster/agent/environments.h"
#include "docker/loopback_address.h"
#include "storage/access_restore.h"
#include "storage/restored_workloads.h"
#include "workloads/orchestrator/model/container_labels.h"

namespace storage {
namespace {

class ClusterRestore {
 public:
  ClusterRestore(Site& site, ClusterRestoreRequest request, Job& job)
      : site_(site),
        takesOver_(request.takesOver),
        run_{job, std::move(request.target), request.notAfterMs},
        volumes_(site, run_),
        workloads_(site, run_, volumes_) {}

  base::Task<> run() {
    co_await load();
    co_await restoreUsers();
    co_await storeTarget();
    co_await restoreSettings();
    run_.job.progress = "Restoring networks, secrets and configs";
    const std::map<std::string, std::string> objects = base::textMap(run_.state, "objects");
    for (const auto& each : objects)
      co_await run_.attempt(each.first, restoreObject(each.first, each.second));
    co_await volumes_.listBackups(objects);
    for (const std::string& key : volumesInRestoreOrder(objects))
      co_await run_.attempt(key, volumes_.restoreVolume(idIn(key), objects.at(key)));
    volumes_.warnOfRemovedVolumes();
    run_.job.progress = "Creating services and containers";
    for (const auto& each : objects) {
      if (each.first.starts_with(services::serviceKind.prefix))
        co_await run_.attempt(each.first, workloads_.restoreService(idIn(each.first), each.second));
    }
    co_await workloads_.restoreContainers();
    if (takesOver_ && !run_.wasTakenOver) warnOfOtherServices(objects);
    // Their hosts are members of the old cluster, and may have data that no backup has.
    for (const std::string& each : base::texts(run_.state, "pools"))
      run_.job.warnings.push_back(
          "pool " + each +
          " was not restored; create it again, and delete its old hosts at the provider");
    // The ownership records of their names have the old cluster's ID.
    for (const std::string& each : base::texts(run_.state, "zones"))
      run_.job.warnings.push_back(
          "zone " + each + " was not restored; delete the old cluster's records, and add it again");
    if (volumes_.hasLostVolume())
      throw base::ApiError(
          409, std::string("a volume was not restored") +
                   (takesOver_ && !run_.wasTakenOver ? ", so the target stays read-only" : "") +
                   "; see the warnings, and run the command again");
    if (takesOver_ && !run_.wasTakenOver) co_await takeOver();
    if (takesOver_ && volumes_.isAnyWaiting())
      run_.job.warnings.push_back(
          "the new cluster now saves its own state; to restore the rest later, pass " +
          run_.atOption);
    if (workloads_.hasUnstoredService())
      throw base::ApiError(409,
                           "a service was not restored; see the warnings. To get back one that "
                           "this cluster has removed, restore into a new cluster with " +
                               run_.atOption);
    run_.job.result = "Restored " + counted(volumes_.count(), "volume") + ", " +
                      counted(workloads_.serviceCount(), "service") + " and " +
                      counted(workloads_.containerCount(), "container") + ".";
  }

 private:
  static std::string counted(size_t count, const std::string& noun) {
    return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
  }

  base::Task<> load() {
    run_.job.progress = "Reading the cluster's state";
    run_.target.isReadOnly = true;
    Repository repository = co_await openSavedCluster(site_, run_.target);
    std::vector<SavedState> states = co_await listSavedStates(repository);
    if (states.empty()) throw base::ApiError(404, run_.target.url + " has no backup of a cluster");
    const std::string earliest = base::timeText(states.front().timeMs / 1000);
    std::erase_if(states, [this](const SavedState& each) { return each.timeMs > run_.notAfterMs; });
    if (states.empty()) throw base::ApiError(404, "the earliest saved state is from " + earliest);
    const int64_t atMs = std::max(states.back().timeMs, std::min(run_.notAfterMs, startedAtMs_));
    run_.atOption = "--at " + base::timeText(atMs / 1000);
    const std::string text = co_await repository.loadFile(states.back().resticId, clusterFile);
    run_.state = base::parseJson(text);
    if (base::number(run_.state, "version") != clusterFileVersion)
      throw base::ApiError(409,
                           "the backup is from a later version of drover; upgrade this cluster");
    run_.target.name = base::text(run_.state, "target");
  }

  // The restored roles apply at once, so workloads must not land in an environment that has other
  // members than their own had.
  base::Task<> restoreUsers() {
    run_.job.progress = "Restoring users and environments";
    std::map<std::string, std::string> objects = base::textMap(run_.state, "access");
    const bool hasUsers = !objects.empty();
    const AccessRestore outcome = co_await restoreAccess(site_.context, std::move(objects));
    if (outcome == AccessRestore::skipped) {
      keepsOwnUsers_ = true;
      run_.job.warnings.emplace_back(
          "users, environments, roles and registries were not restored, because this cluster has "
          "its own");
      co_return;
    }
    const std::string saved(base::text(run_.state, "environment"));
    if (hasUsers && saved != cluster::ownEnvironmentName(site_.context.agent))
      throw base::ApiError(409,
                           "users and environments are restored, but the rest of the backup "
                           "belongs to the environment " +
                               saved +
                               "; move nodes into it with \"docker node update --label-add "
                               "io.drover.environment=" +
                               saved + " NODE\", and run this command again on one of them");
  }

  // They come before the workloads, because publish_allow protects their ports.
  base::Task<> restoreSettings() {
    if (!site_.restoreSettings) co_return;
    run_.job.progress = "Restoring the cluster's settings";
    SettingsRestore settings{base::textMap(run_.state, "settings"), takesOver_, keepsOwnUsers_,
                             isInUse()};
    std::vector<std::string> warnings = co_await site_.restoreSettings(std::move(settings));
    std::ranges::move(warnings, std::back_inserter(run_.job.warnings));
  }

  // What a practice restore has created does not count, so that a take-over can follow it.
  bool isInUse() const {
    const rapidjson::Value& objects = base::child(run_.state, "objects");
    for (const auto& [id, service] : site_.services.directory.services()) {
      const std::string key = std::string(services::serviceKind.prefix) + id;
      if (run_.wasTakenOver || !base::member(objects, key.c_str())) return true;
    }
    std::set<std::string> restored;
    for (const rapidjson::Value& each : base::elements(run_.state, "containers")) {
      if (!run_.wasTakenOver) restored.emplace(base::text(each, "name"));
    }
    const auto isReachable = [](const catalog::HostPort& port) {
      return !docker::isLoopbackAddress(port.ip);
    };
    const auto publishes = [&](const auto& each) {
      const auto& container = each.second->second;
      return std::ranges::any_of(container.ports, isReachable) &&
             !orchestrator::isTask(container.labels) &&
             std::ranges::find_first_of(container.names, restored) == container.names.end();
    };
    return std::ranges::any_of(site_.context.nodes.nodes(), [&](const cluster::Node& node) {
      return std::ranges::any_of(site_.context.index.of(node.id), publishes);
    });
  }

  // A practice restore of an earlier state may have created them.
  void warnOfOtherServices(const std::map<std::string, std::string>& objects) {
    for (const auto& [id, service] : site_.services.directory.services()) {
      if (!objects.contains(std::string(services::serviceKind.prefix) + id))
        run_.job.warnings.push_back("service " + service.asked.name +
                                    " is not in the backup, and stays in this cluster");
    }
  }

  // It stays read-only until the end, so that a half-restored cluster never replaces the backup.
  base::Task<> storeTarget() {
    const std::map<std::string, Target> targets = site_.context.store.list(targetKind);
    for (const auto& [id, each] : targets) {
      if (takesOver_ && !each.isReadOnly && each.key != run_.target.key)
        throw base::ApiError(409, "backup target " + each.name +
                                      " has another recovery key, and a cluster has only one; "
                                      "remove that target first, or leave out --take-over");
    }
    for (const auto& [id, each] : targets) {
      if (each.name != run_.target.name) continue;
      if (each.url != run_.target.url)
        throw base::ApiError(409,
                             "this cluster has another backup target that is named " + each.name);
      run_.target.id = id;
      run_.wasTakenOver = !each.isReadOnly;
      co_return;
    }
    run_.target.id = catalog::randomId();
    co_await site_.context.store.create(targetKind, run_.target.id, run_.target);
  }

  base::Task<> takeOver() {
    co_await volumes_.keepLaterBackups();
    const std::map<std::string, std::string> keys = site_.context.store.list(recoveryKeyKind);
    if (keys.empty()) {
      co_await site_.context.store.create(recoveryKeyKind, catalog::randomId(), run_.target.key);
    } else if (keys.begin()->second != run_.target.key) {
      auto replace = [this](std::optional<std::string>& key) {
        return (key = run_.target.key).has_value();
      };
      co_await site_.context.store.update(recoveryKeyKind, keys.begin()->first, replace);
      run_.job.warnings.emplace_back(
          "the restored recovery key replaces this cluster's own, which no target used");
    }
    run_.target.isReadOnly = false;
    auto change = [this](std::optional<Target>& stored) {
      return stored && (stored = run_.target);
    };
    co_await site_.context.store.update(targetKind, run_.target.id, change);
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
      run_.subject = std::string(services::nameOf(each)) + " " + data->name;
      for (const auto& [otherId, other] : site_.services.directory.all(each)) {
        if (other.name == data->name && other.successor.empty())
          throw std::runtime_error("its name is in use");
      }
    }
    co_await createRestored(site_.context.store, kind, id, value);
  }

  base::Task<> restoreNetwork(std::string id, std::string value) {
    std::optional<overlay::Network> network = overlay::decodeNetwork(id, value);
    if (!network) throw std::runtime_error("it is invalid");
    run_.subject = "network " + network->name;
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
    co_await createRestored(site_.context.store, overlay::networkKind, id, *network);
  }

  Site& site_;
  const bool takesOver_;
  bool keepsOwnUsers_ = false;
  RestoreRun run_;
  RestoredVolumes volumes_;
  RestoredWorkloads workloads_;
  // Times have whole seconds, and this one must be before the first state of the new cluster.
  const int64_t startedAtMs_ = base::unixTime<milliseconds>() - 1000;
};

}  // namespace

base::Task<> restoreCluster(Site& site, ClusterRestoreRequest request, Job& job) {
  const base::KeyedLock::Guard lock = co_await site.locks.acquire("restore", "cluster");
  ClusterRestore restore(site, std::move(request), job);
  co_await restore.run();
}

base::Task<> listClusterStates(Site& site, Target target, Job& job) {
  const Repository repository = co_await openSavedCluster(site, std::move(target));
  const std::vector<SavedState> states = co_await listSavedStates(repository);
  for (const SavedState& each : states)
    job.result += (job.result.empty() ? "" : "\n") + base::timeText(each.timeMs / 1000);
}

}  // namespace storage
