#include "storage/restore_run.h"

namespace storage {

base::Task<> RestoreRun::attempt(std::string what, base::Task<> task) {
  subject = std::move(what);
  const std::string error = co_await errorOf(std::move(task));
  if (!error.empty()) job.warnings.push_back(subject + " was not restored: " + error);
}

base::Task<Repository> openSavedCluster(Site& site, Target target) {
  target.isReadOnly = true;
  Repository repository =
      co_await Repository::onTarget(site.workers, site.peers.self(), target, clusterRepository);
  const bool exists = co_await repository.exists();
  if (!exists) throw base::ApiError(404, target.url + " has no backup of a cluster");
  co_return repository;
}

std::string idIn(const std::string& key) {
  return key.substr(key.find('/') + 1);
}

}  // namespace storage
