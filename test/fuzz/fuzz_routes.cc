// What containers ask of balancing: whatever their labels say, it is refused, or becomes data in
// HAProxy's configuration and not a line of it.

#include <algorithm>
#include <string>
#include <string_view>

#include "ingress/haproxy/haproxy_config.h"
#include "ingress/haproxy/route_tables.h"
#include "ingress/routing/balance_plan.h"
#include "ingress/routing/weights.h"
#include "labels/problem.h"
#include "labels/rancher_balancer.h"
#include "test/fuzz/feed.h"
#include "workloads/orchestrator/create/container_clone.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view body(reinterpret_cast<const char*>(data), size);
  const ingress::Weights weights = ingress::decodeWeights(body);
  fuzz::require(ingress::decodeWeights(ingress::encode(weights)) == weights);
  orchestrator::cloneRequest(body, "web", body);
  ingress::Served served;
  try {
    docker::CreateRequest request(body);
    labels::keepPseudoContainer(request);
    served.routes = labels::routesOf(labels::routeSource(request, "web"));
  } catch (const labels::Problem&) {
    return 0;
  }
  served.standing = ingress::Served::Standing::ready;
  served.address = "169.254.200.2";
  for (const labels::RoutedService& each : served.routes.services) served.reach[each.port] = 61'000;
  const std::vector<ingress::Entry> entries = {{"web", 80},
                                               {"websecure", 443, ingress::Entry::Kind::tls},
                                               {"db", 1, ingress::Entry::Kind::tcp}};
  ingress::BalancePlan plan =
      ingress::balancePlan({{"a", served}}, entries, {}, [](const std::string&) { return true; });
  const ingress::LayoutNeeds needs = ingress::needsOf(plan, "key", false);
  const ingress::Layout layout = ingress::newLayout(needs);
  const std::optional<ingress::AllSlots> slots = ingress::placeServers(plan.routes, layout, {});
  fuzz::require(slots.has_value());
  ingress::HaproxyConfig config =
      ingress::haproxyConfig(plan, layout, slots.value_or(ingress::AllSlots()), {});
  // Each row of a table is one expression and one value.
  for (const auto& [name, rows] : ingress::routeTables(plan, needs, layout))
    fuzz::require(std::ranges::count(rows, ' ') == std::ranges::count(rows, '\n'));
  size_t lines = 0;
  for (char each : config.text) {
    lines += each == '\n';
    fuzz::require(each == '\n' || (static_cast<unsigned char>(each) >= ' ' && each != 127));
  }
  fuzz::require(lines == config.lines);
  return 0;
}
