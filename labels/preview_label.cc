#include "labels/preview_label.h"

#include <algorithm>
#include <array>
#include <set>

#include "labels/external_dns.h"
#include "labels/routes.h"
#include "labels/text.h"

namespace labels {
namespace {

constexpr auto prefixesWithEffects = std::to_array<std::string_view>(
    {"io.drover.", "io.rancher.", "com.docker.compose.", "com.docker.swarm."});

// An entry also stands for the keys that continue it with a dot.
constexpr auto keysOfPreviews = std::to_array<std::string_view>({"com.docker.swarm.affinities",
                                                                 "com.docker.swarm.constraints",
                                                                 "io.drover.affinity",
                                                                 "io.drover.autoscale",
                                                                 "io.drover.constraint",
                                                                 "io.drover.data-files",
                                                                 "io.drover.depends-on",
                                                                 "io.drover.drain-timeout",
                                                                 "io.drover.files",
                                                                 "io.drover.health",
                                                                 "io.drover.host-config",
                                                                 "io.drover.image",
                                                                 "io.drover.lb",
                                                                 "io.drover.max-per-node",
                                                                 "io.drover.metadata",
                                                                 "io.drover.names",
                                                                 "io.drover.node",
                                                                 "io.drover.policy",
                                                                 "io.drover.rebalance",
                                                                 "io.drover.reserve",
                                                                 "io.drover.spread-by",
                                                                 "io.drover.strategy",
                                                                 "io.drover.update",
                                                                 "io.drover.whitelist",
                                                                 "io.rancher.health_check"});

}  // namespace

bool isKeptInPreview(std::string_view key, std::string_view value) {
  const std::string lowerKey = lowered(key);
  // drover would manage such a volume, and keep it when the preview is removed.
  if (lowerKey == "io.drover.volumes") return !equalIgnoringCase(trimmed(value), "move");
  const auto startsKey = [&lowerKey](std::string_view each) { return lowerKey.starts_with(each); };
  const auto namesKey = [&](std::string_view each) {
    return startsKey(each) && (lowerKey.size() == each.size() || lowerKey[each.size()] == '.');
  };
  return std::ranges::none_of(prefixesWithEffects, startsKey) ||
         std::ranges::any_of(keysOfPreviews, namesKey) ||
         dnsRequestOf({{std::string(key), std::string(value)}}, "").optsOut;
}

void renamePreviewRoutes(const Labels& labels, Routes& routes) {
  const auto preview = labels.find(previewLabel);
  if (preview == labels.end()) return;
  const std::string suffix = "@" + preview->second;
  std::set<std::string> defined;
  for (const Middleware& each : routes.middlewares) defined.insert(each.name);
  const auto renameDefined = [&](std::vector<std::string>& names) {
    for (std::string& each : names) {
      if (defined.contains(each)) each += suffix;
    }
  };
  for (RoutedService& each : routes.services) each.name += suffix;
  for (Middleware& each : routes.middlewares) {
    each.name += suffix;
    renameDefined(each.chained);
  }
  for (Router& each : routes.routers) {
    each.name += suffix;
    if (each.service != "noop@internal") each.service += suffix;
    renameDefined(each.middlewares);
  }
}

}  // namespace labels
