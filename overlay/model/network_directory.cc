#include "overlay/model/network_directory.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/wall_clock.h"

namespace overlay {
namespace {

constexpr size_t keptGone = 32;

}  // namespace

void NetworkDirectory::follow(catalog::RecordFeed& feed) {
  store_.watch(networkKind, std::bind_front(&NetworkDirectory::changed, this));
  feed.onMembership({nullptr, [this] { clear(); }});
}

void NetworkDirectory::changed(const std::string& id, std::optional<Network> network) {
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
    gone_.emplace_front(std::move(before.mapped()), base::wallTime());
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

const Network* NetworkDirectory::findLately(std::string_view name,
                                            std::chrono::nanoseconds since) const {
  if (auto named = byName_.find(name); named != byName_.end())
    return &all_.find(named->second.begin()->second)->second;
  auto gone = std::find_if(gone_.begin(), gone_.end(), [&](const auto& each) {
    return each.first.name == name && each.second >= since;
  });
  return gone == gone_.end() ? nullptr : &gone->first;
}

bool NetworkDirectory::knowsId(std::string_view id) const {
  return all_.contains(id) ||
         std::ranges::any_of(gone_, [id](const auto& each) { return each.first.id == id; });
}

base::Task<base::Status> NetworkDirectory::edit(std::string id,
                                                std::function<bool(Network&)> change) {
  auto apply = [&](std::optional<Network>& network) {
    if (!network) throw base::ApiError(404, "network " + id + " not found");
    return change(*network);
  };
  const std::string name = all_.contains(id) ? all_.at(id).name : id;
  base::Status status =
      co_await base::statusOf(store_.update(networkKind, id, apply, catalog::Wait::quorum, name));
  if (status.code() == 400) status = {400, "network " + name + " has become too large"};
  co_return status;
}

}  // namespace overlay
