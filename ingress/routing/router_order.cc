#include "ingress/routing/router_order.h"

#include <algorithm>
#include <limits>
#include <string>
#include <tuple>
#include <unordered_map>

#include "ingress/routing/conditions.h"

namespace ingress {
namespace {

using labels::Matcher;

// The requests of one condition. The host of a wildcard is its domain, which starts with a dot.
struct HostAndPath {
  std::string host;
  std::string_view path;
};

std::string hostOrDomainOf(const labels::Condition& condition) {
  const auto host = std::ranges::find(condition, Matcher::Kind::host, &Matcher::kind);
  if (host == condition.end() || host->isNot) return {};
  if (!host->isRegex) return host->value;
  const size_t dot = host->value.find("+\\.");
  if (dot == std::string::npos || !host->value.ends_with('$')) return {};
  std::string domain = host->value.substr(dot + 1);
  domain.pop_back();
  std::erase(domain, '\\');
  return domain;
}

struct RankedRouter {
  const labels::Router* router = nullptr;
  int64_t priority = 0;
  std::vector<HostAndPath> requests = {};  // empty unless the priority is the default
  // Of its widest condition: the length of the path, and that of a wildcard's domain.
  std::pair<size_t, size_t> precision = {};
  bool isRaised = false;
};

RankedRouter rankedRouterOf(const labels::Router& router) {
  constexpr size_t exact = std::numeric_limits<size_t>::max();
  RankedRouter ranked{&router, router.priority};
  if (!hasDefaultPriority(router)) return ranked;
  ranked.precision = {exact, exact};
  for (const labels::Condition& each : router.any) {
    HostAndPath requests{hostOrDomainOf(each), pathOf(each)};
    if (requests.host.empty()) continue;
    const size_t host = requests.host.starts_with('.') ? requests.host.size() : exact;
    ranked.precision = std::min(ranked.precision, {requests.path.size(), host});
    ranked.requests.push_back(std::move(requests));
  }
  return ranked;
}

using RoutersByHost = std::unordered_map<
    std::string_view, std::vector<std::pair<std::string_view, const RankedRouter*>>>;  // with paths

void raiseAboveWider(RankedRouter& narrow, const HostAndPath& own, const RoutersByHost& byHost) {
  for (size_t begin = 0; begin != std::string::npos; begin = own.host.find('.', begin + 1)) {
    const auto found = byHost.find(std::string_view(own.host).substr(begin));
    if (found == byHost.end()) continue;
    for (const auto& [path, wide] : found->second) {
      const bool isWider = own.path.starts_with(path) && (begin > 0 || path != own.path);
      if (!isWider || wide == &narrow || wide->priority < narrow.priority) continue;
      narrow.priority = wide->priority;
      narrow.isRaised = true;
    }
  }
}

}  // namespace

void sortByPriority(std::vector<const labels::Router*>& routers) {
  std::vector<RankedRouter> ranked;
  ranked.reserve(routers.size());
  for (const labels::Router* each : routers) ranked.push_back(rankedRouterOf(*each));
  // The wider ones are raised first.
  std::ranges::sort(ranked, [](const RankedRouter& one, const RankedRouter& other) {
    return std::tie(one.precision, one.router->name) <
           std::tie(other.precision, other.router->name);
  });
  RoutersByHost byHost;
  for (const RankedRouter& router : ranked) {
    for (const HostAndPath& each : router.requests)
      byHost[each.host].emplace_back(each.path, &router);
  }
  for (RankedRouter& router : ranked) {
    if (!hasPriorityOfOurLabels(*router.router)) continue;
    for (const HostAndPath& each : router.requests) raiseAboveWider(router, each, byHost);
  }
  for (RankedRouter& each : ranked) {
    if (!each.isRaised) each.precision = {};
  }
  std::ranges::sort(ranked, [](const RankedRouter& one, const RankedRouter& other) {
    return std::tie(other.priority, other.precision, one.router->name) <
           std::tie(one.priority, one.precision, other.router->name);
  });
  for (size_t i = 0; i < ranked.size(); i++) routers[i] = ranked[i].router;
}

}  // namespace ingress
