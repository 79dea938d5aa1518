#include "workloads/services/spec/bind_homes.h"

#include <algorithm>
#include <vector>

#include "docker/compose_project.h"

namespace services {
namespace {

constexpr uint64_t maxRememberedSlot = 16;
constexpr size_t maxHomesOfRemovedServices = 256, maxRememberedPaths = 8, maxPathInKey = 256;

std::string serviceOfBindKey(const std::string& key) {
  return key.substr(0, key.find('/'));
}

}  // namespace

std::vector<std::string> bindKeysOf(const Service& service, const Task& task,
                                    const TaskVolumes& volumes) {
  std::vector<std::string> keys;
  for (const std::string& path : volumes.boundData) {
    if (task.slot != 0 && task.slot <= maxRememberedSlot && keys.size() < maxRememberedPaths)
      keys.push_back(bindKeyOf(service.asked.name, task.slot, path));
  }
  return keys;
}

std::string bindKeyOf(const std::string& service, uint64_t slot, std::string_view path) {
  return (service + "/" + std::to_string(slot)).append(path.substr(0, maxPathInKey));
}

std::vector<std::string> copyKeysOf(const Service& service, const Task& task,
                                    const TaskVolumes& volumes) {
  if (volumes.copied.empty() || task.slot == 0 || task.slot > maxRememberedSlot) return {};
  return {bindKeyOf(service.asked.name, task.slot, "/volume:" + volumes.copied.front())};
}

bool isBindKey(const std::string& key) {
  return key.contains('/');
}

const StoredHome* findBindHome(const StoredHomes& homes, const std::string& key,
                               const std::string& stack, const ServiceExists& exists) {
  if (!isBindKey(key)) return nullptr;
  if (const auto own = homes.find(key); own != homes.end()) return &own->second;
  // Earlier versions stored a path as the user had written it.
  if (const auto own = homes.find(key + "/"); own != homes.end()) return &own->second;
  const std::string mount = key.substr(key.find('/'));
  const StoredHome* latest = nullptr;
  for (const auto& [other, home] : homes) {
    const std::string service = serviceOfBindKey(other);
    // The slot may now mount the parent of its directory, or a part of it.
    const bool isNested =
        isBindKey(other) && (docker::isWithin(other, key) || docker::isWithin(key, other));
    const bool isRenamed = !stack.empty() && other == service + mount &&
                           service.starts_with(stack + "_") && !exists(service);
    if ((isNested || isRenamed) && (!latest || home.since > latest->since)) latest = &home;
  }
  return latest;
}

void trimBindHomes(StoredHomes& homes, const ServiceExists& exists) {
  std::vector<std::pair<Instant, std::string>> unused;
  for (const auto& [key, home] : homes) {
    if (isBindKey(key) && !exists(serviceOfBindKey(key))) unused.emplace_back(home.since, key);
  }
  std::ranges::sort(unused, std::greater());
  for (size_t i = maxHomesOfRemovedServices; i < unused.size(); i++) homes.erase(unused[i].second);
}

}  // namespace services
