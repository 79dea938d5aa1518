#include "overlay/model/network_directory.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace overlay {
namespace {

constexpr size_t keptGone = 32;

}  // namespace

void NetworkDirectory::follow(catalog::RecordFeed& feed) {
  feed.onMembership({[this](const cluster::Endpoint&) {
                       std::vector<std::string> keys;
                       objects_.eachObject(
                           networkObjects,
                           [&](const std::string& key, const auto&) { keys.push_back(key); });
                       for (const std::string& each : keys) changed(each);
                     },
                     [this] { clear(); }});
  feed.onObject(networkObjects, [this](const std::string& key) { changed(key); });
}

void NetworkDirectory::changed(const std::string& key) {
  std::string id = key.substr(networkObjects.size());
  const cluster::ObjectVersion* version = objects_.findObject(key);
  std::optional<Network> network = version ? decodeNetwork(id, version->value) : std::nullopt;
  auto before = all_.extract(id);
  if (before) {
    auto named = byName_.find(before.mapped().name);
    named->second.erase({before.mapped().created, id});
    if (named->second.empty()) byName_.erase(named);
  }
  if (network) {
    byName_[network->name].emplace(network->created, id);
    const Network& now = all_.emplace(id, std::move(*network)).first->second;
    for (const Listener& each : listeners_) each(now, false);
  } else if (before) {
    for (const Listener& each : listeners_) each(before.mapped(), true);
    gone_.push_front(std::move(before.mapped()));
    if (gone_.size() > keptGone) gone_.pop_back();
  }
}

void NetworkDirectory::clear() {
  All gone;
  gone.swap(all_);
  byName_.clear();
  for (const auto& [id, network] : gone) {
    for (const Listener& each : listeners_) each(network, true);
  }
}

const Network* NetworkDirectory::find(std::string_view reference) const {
  if (reference.empty()) return nullptr;
  auto found = all_.find(reference);
  if (found != all_.end()) return &found->second;
  if (auto named = byName_.find(reference); named != byName_.end())
    return &all_.find(named->second.begin()->second)->second;
  found = all_.lower_bound(reference);
  if (found == all_.end() || !found->first.starts_with(reference)) return nullptr;
  auto next = std::next(found);
  bool isOnly = next == all_.end() || !next->first.starts_with(reference);
  return isOnly ? &found->second : nullptr;
}

size_t NetworkDirectory::countOf(std::string_view name) const {
  auto named = byName_.find(name);
  return named == byName_.end() ? 0 : named->second.size();
}

const Network* NetworkDirectory::findLately(std::string_view name) const {
  if (auto named = byName_.find(name); named != byName_.end())
    return &all_.find(named->second.begin()->second)->second;
  auto gone = std::find_if(gone_.begin(), gone_.end(),
                           [name](const Network& each) { return each.name == name; });
  return gone == gone_.end() ? nullptr : &*gone;
}

uint64_t NetworkDirectory::versionOf(const std::string& id) const {
  const cluster::ObjectVersion* version = objects_.findObject(std::string(networkObjects) + id);
  return version ? version->index : 0;
}

}  // namespace overlay
