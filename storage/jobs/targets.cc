#include "storage/jobs/targets.h"

#include <openssl/rand.h>

#include <array>

#include "base/digest.h"
#include "storage/jobs/host_paths.h"

namespace storage {
namespace {

std::string newRecoveryKey() {
  std::array<unsigned char, 32> bytes{};
  if (RAND_bytes(bytes.data(), bytes.size()) != 1) throw std::runtime_error("no random numbers");
  return base::sha256({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
}

// Returns the ID of the target that gets new credentials, or an empty string for a new name.
std::string idToReplace(const Site& site, const Target& target) {
  for (const auto& [id, each] : site.context.store.list(targetKind)) {
    if (each.name != target.name) continue;
    if (each.url != target.url || each.isReadOnly)
      throw base::ApiError(409, "backup target " + target.name + " already exists");
    return id;
  }
  return {};
}

base::Task<> createRecoveryKey(Site& site) {
  if (!recoveryKeyOf(site).empty()) co_return;
  const std::string key = newRecoveryKey();
  co_await site.context.store.create(recoveryKeyKind, catalog::randomId(), key);
}

base::Task<> storeTarget(Site& site, Target target) {
  const std::string replaced = idToReplace(site, target);
  if (replaced.empty()) {
    co_await site.context.store.create(targetKind, target.id, target);
    co_return;
  }
  target.id = replaced;
  auto change = [&target](std::optional<Target>& stored) { return stored && (stored = target); };
  co_await site.context.store.update(targetKind, replaced, change);
}

// A refusal leaves the cluster without a key, so that it can still take that target over.
base::Task<> proveTarget(Site& site, Target& target) {
  if (recoveryKeyOf(site).empty()) {
    target.key = newRecoveryKey();
    Repository probe =
        co_await Repository::onTarget(site.workers, site.peers.self(), target, clusterRepository);
    co_await probe.exists();
    std::function<base::Task<>()> work = std::bind_front(createRecoveryKey, std::ref(site));
    co_await site.context.store.withLease("backup-target", "add a backup target", std::move(work));
  }
  target.key = recoveryKeyOf(site);
  Repository repository =
      co_await Repository::onTarget(site.workers, site.peers.self(), target, clusterRepository);
  bool exists = co_await repository.exists();
  if (exists) {
    co_await repository.forget(words("--tag=none", "--keep-last=1"));  // writes a lock
  } else {
    co_await repository.init();
    exists = co_await repository.exists();
  }
  if (!exists) throw std::runtime_error("it does not return what was written to it");
}

}  // namespace

Target targetNamed(const Site& site, const std::string& name) {
  for (auto& [id, each] : site.context.store.list(targetKind)) {
    if (each.name == name) return std::move(each);
  }
  throw base::ApiError(404, whyNoTarget(site, name));
}

std::string whyNoTarget(const Site& site, const std::string& name) {
  auto isNamed = [&](const auto& each) { return each.second.name == name; };
  if (name.empty() || std::ranges::any_of(site.context.store.list(targetKind), isNamed)) return {};
  return "there is no backup target " + name + "; add it with \"docker drover backup target add\"";
}

std::string recoveryKeyOf(const Site& site) {
  const std::map<std::string, std::string> keys = site.context.store.list(recoveryKeyKind);
  return keys.empty() ? "" : keys.begin()->second;
}

std::string backupPathOf(const Volume& volume) {
  return "volumes/" + volume.backupId;
}

base::Task<api::AddedBackupTarget> addTarget(Site& site, api::NewBackupTarget request) {
  Target target = requestedTarget(request);
  target.id = catalog::randomId();
  target.name = request.name;
  if (!isPlainName(target.name))
    throw base::ApiError(400, "a target's name consists of letters, digits, '_', '.' and '-'");
  idToReplace(site, target);
  for (const auto& [id, each] : site.volumes.all()) {
    if (each.isDirectory() && !each.removed && overlapsTarget(each.directory, target))
      throw base::ApiError(
          409, "the target overlaps " + each.name +
                   ", whose restore would roll back all backups; choose a directory beside it");
  }
  const bool isFirst = site.context.store.list(targetKind).empty();
  std::string error;
  try {
    co_await proveTarget(site, target);
  } catch (const WrongKey&) {
    error =
        "it holds the backups of another cluster; use another path, or \"docker drover backup "
        "restore-cluster\"";
  } catch (const std::exception& failure) {
    error = failure.what();
  }
  if (!error.empty()) throw base::ApiError(400, "cannot use " + target.url + ": " + error);
  std::function<base::Task<>()> work = std::bind_front(storeTarget, std::ref(site), target);
  co_await site.context.store.withLease("backup-target", "add a backup target", std::move(work));
  api::AddedBackupTarget added{target.name, {}};
  if (isFirst) added.recoveryKey = target.key;
  co_return added;
}

base::Task<> removeTarget(Site& site, std::string name) {
  const Target target = targetNamed(site, name);
  co_await site.context.store.erase(targetKind, target.id, catalog::Wait::allNodes, name);
}

std::vector<api::BackupTarget> listTargets(const Site& site) {
  std::vector<api::BackupTarget> all;
  for (const auto& [id, each] : site.context.store.list(targetKind))
    all.push_back({each.name, each.url, each.isReadOnly, each.options});
  std::ranges::stable_sort(all, {}, &api::BackupTarget::name);
  return all;
}

}  // namespace storage
