#include "cluster/catalog/api_versions.h"

#include <algorithm>
#include <utility>

#include "docker/version.h"

namespace catalog {

void ApiVersions::refresh() {
  if (!nodes_.clustered()) {
    revision_.reset();
    engines_.clear();
    return;
  }
  if (std::exchange(revision_, nodes_.revision()) == nodes_.revision()) return;
  const std::vector<Engine> known = std::exchange(engines_, {});
  oldest_ = newest_ = 0;
  for (const cluster::NodeView& view : nodes_.nodeViews()) {
    if (view.status == cluster::Status::left) continue;
    Range range{view.record.minApiVersion, view.record.apiVersion};
    // A droverd that has just started has not asked its engine yet.
    if (range.max.empty()) {
      const auto earlier = std::ranges::find(known, view.id, &Engine::node);
      if (earlier == known.end()) continue;
      range = earlier->range;
    }
    engines_.push_back({view.id, view.name, range, view.status != cluster::Status::failed});
    if (docker::isOlderVersion(range.max, engines_[oldest_].range.max))
      oldest_ = engines_.size() - 1;
    if (docker::isOlderVersion(engines_[newest_].range.min, range.min))
      newest_ = engines_.size() - 1;
  }
}

std::optional<ApiVersions::Range> ApiVersions::shared() {
  refresh();
  if (engines_.empty()) return std::nullopt;
  Range range{engines_[newest_].range.min, engines_[oldest_].range.max};
  if (docker::isOlderVersion(range.max, range.min)) return std::nullopt;
  return range;
}

std::string ApiVersions::conflict() {
  if (shared() || engines_.empty()) return {};
  const Engine &oldest = engines_[oldest_], &newest = engines_[newest_];
  return "the engines of nodes " + oldest.name + " (API " + oldest.range.max + " at most) and " +
         newest.name + " (API " + newest.range.min + " at least) share no API version; upgrade " +
         "Docker Engine on " + oldest.name;
}

std::string ApiVersions::whyNotServed(std::string_view version, const cluster::NodeId* only) {
  if (version.empty()) return {};
  refresh();
  for (const Engine& each : engines_) {
    bool isTooNew = docker::isOlderVersion(each.range.max, version);
    bool isTooOld = docker::isOlderVersion(version, each.range.min);
    if (!each.isUp || (only && each.node != *only) || (!isTooNew && !isTooOld)) continue;
    std::string why = "node " + each.name + ": client version " + std::string(version) +
                      (isTooNew ? " is too new. Maximum" : " is too old. Minimum") +
                      " supported API version is " + (isTooNew ? each.range.max : each.range.min);
    std::string conflicting = conflict();
    return conflicting.empty() ? why : why.append("; ").append(conflicting);
  }
  return {};
}

}  // namespace catalog
