// A guard in drover's labels holds for the other routes of its container.

#include "ingress/routing/own_guards.h"

#include <criterion/criterion.h>

#include "ingress/routing/balance_plan.h"
#include "ingress/routing/conditions.h"

namespace {

// Returns each route in the order in which it is asked, as its host and path, with "!" for a guard.
std::string routesBesideVirtualHost(const labels::Labels& options) {
  labels::Labels given{{"io.drover.lb.web.allow", "10.0.0.0/8"}};
  for (const auto& [option, value] : options) given["io.drover.lb.web." + option] = value;
  ingress::AllServed all;
  ingress::Served& served = all["a"];
  served.standing = ingress::Served::Standing::ready;
  served.routes = labels::routesOf({given, {"VIRTUAL_HOST=a.example"}, {80}, "a"});
  ingress::extendOwnGuards(served.routes);
  std::string text;
  const ingress::BalancePlan plan =
      ingress::balancePlan(all, {{"web", 80}}, {}, [](auto&) { return false; });
  for (const ingress::Route& each : plan.routes) {
    const labels::Condition& first = each.router.any.front();
    text.append(ingress::exactHost(first)).append(ingress::pathOf(first));
    text.append(std::ranges::any_of(each.steps, ingress::guardsAccess) ? "! " : " ");
  }
  return text;
}

}  // namespace

Test(own_guards, the_shared_requests_are_guarded) {
  cr_expect_eq(routesBesideVirtualHost({}), "a.example! ! ");
  cr_expect_eq(routesBesideVirtualHost({{"host", "a.example"}}), "a.example! a.example! ");
  cr_expect_eq(routesBesideVirtualHost({{"host", "a.example"}, {"path", "/admin"}}),
               "a.example/admin! a.example/admin! a.example ");
  cr_expect(routesBesideVirtualHost({{"path", "/admin"}}).starts_with("a.example/admin! "));
}

Test(own_guards, other_hosts_and_ports_stay_open) {
  for (const labels::Labels& each :
       {labels::Labels{{"host", "b.example"}}, labels::Labels{{"port", "81"}},
        labels::Labels{{"entry", "8080"}}})
    cr_expect(routesBesideVirtualHost(each).find("a.example!") == std::string::npos);
}
