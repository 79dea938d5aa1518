#include "workloads/rollouts/copied_files.h"

#include "base/digest.h"

namespace rollouts {
namespace {

constexpr size_t keptVersions = 50;

constexpr catalog::ObjectKind<std::string> copiedFilesKind{
    "compose-files/",
    [](std::string_view, const auto& stored) { return std::optional<std::string>(stored.value); },
    [](const std::string& version) { return version; }};

std::string keyOfService(const labels::Labels& own) {
  return base::sha256(labels::identityOf(own).fullService());
}

std::string versionOfService(const labels::Labels& own) {
  const auto hash = own.find("com.docker.compose.config-hash");
  return base::sha256(hash == own.end() ? "" : hash->second);
}

}  // namespace

base::Task<> recordCopiedFiles(catalog::ObjectStore& store, labels::Labels own) {
  if (hasCopiedFiles(store, own)) co_return;
  const std::string key = keyOfService(own);
  const auto change = [&own](std::optional<std::string>& versions) {
    const std::string added = versionOfService(own) + "\n";
    versions = (added + versions.value_or("")).substr(0, keptVersions * added.size());
    return true;
  };
  co_await store.update(copiedFilesKind, key, change);
}

bool hasCopiedFiles(const catalog::ObjectStore& store, const labels::Labels& own) {
  const std::string versions = store.get(copiedFilesKind, keyOfService(own)).value_or("");
  return versions.contains(versionOfService(own));
}

}  // namespace rollouts
