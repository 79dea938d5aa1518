// A guard in drover's labels holds for the other routes of its container.

#include "ingress/routing/own_guards.h"

#include <criterion/criterion.h>

#include "ingress/routing/balance_plan.h"
#include "ingress/routing/conditions.h"

namespace {

// Returns each route in the order in which it is asked, as its host and path, with "!" for a guard.
std::string routesBesideVirtualHost(const labels::Labels& options,
                                    const std::string& host = "a.example") {
  labels::Labels given{{"io.drover.lb.web.allow", "10.0.0.0/8"}};
  for (const auto& [option, value] : options) given["io.drover.lb.web." + option] = value;
  ingress::AllServed all;
  ingress::Served& served = all["a"];
  served.standing = ingress::Served::Standing::ready;
  served.routes =
      labels::routesOf({given, {"VIRTUAL_HOST=" + host, "VIRTUAL_PORT=3000"}, {80}, "a"});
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

Test(own_guards, a_wildcard_guards_its_hosts) {
  cr_expect_eq(routesBesideVirtualHost({{"host", "*.example"}}), "a.example! ! ");
  cr_expect_eq(routesBesideVirtualHost({{"host", "*.example"}}, "*.example"), "! ! ");
  cr_expect(
      routesBesideVirtualHost({{"host", "a.example"}}, "*.example").starts_with("a.example! "));
}

Test(own_guards, other_hosts_and_entry_points_stay_open) {
  for (const labels::Labels& each :
       {labels::Labels{{"host", "b.example"}}, labels::Labels{{"entry", "8080"}}})
    cr_expect(routesBesideVirtualHost(each).find("a.example!") == std::string::npos);
}

Test(own_guards, the_other_route_keeps_its_requests_and_its_password) {
  ingress::AllServed all;
  ingress::Served& served = all["a"];
  served.routes = labels::routesOf({{{"io.drover.lb.web.allow", "10.0.0.0/8"},
                                     {"io.drover.lb.web.host", "a.example"},
                                     {"traefik.http.routers.a.rule", "Host(`a.example`)"},
                                     {"traefik.http.routers.a.middlewares", "auth"},
                                     {"traefik.http.middlewares.auth.basicauth.users", "u:$6$a$b"}},
                                    {},
                                    {80},
                                    "a"});
  ingress::extendOwnGuards(served.routes);
  const ingress::BalancePlan plan = ingress::balancePlan(all, {{"web", 80}}, {}, {});
  cr_expect_eq(plan.routes.at(0).router.name, "a");
  cr_expect_eq(std::ranges::count_if(plan.routes.at(0).steps, ingress::guardsAccess), 2);
  cr_expect(plan.routes.at(1).isOverridden);
}

Test(own_guards, a_guarded_path_keeps_the_password_of_its_site_on_each_entry_point) {
  for (const char* strip : {"true", "false"}) {
    ingress::AllServed all;
    ingress::Served& served = all["a"];
    served.routes =
        labels::routesOf({{{"io.drover.lb.admin.allow", "10.0.0.0/8"},
                           {"io.drover.lb.admin.host", "a.example"},
                           {"io.drover.lb.admin.path", "/admin"},
                           {"io.drover.lb.admin.strip", strip},
                           {"traefik.http.routers.a.rule", "Host(`a.example`)"},
                           {"traefik.http.routers.a.tls", "true"},
                           {"traefik.http.routers.a.middlewares", "auth"},
                           {"traefik.http.middlewares.auth.basicauth.users", "u:$6$a$b"}},
                          {},
                          {80},
                          "a"});
    ingress::extendOwnGuards(served.routes);
    const ingress::BalancePlan plan = ingress::balancePlan(
        all, {{"web", 80}, {"websecure", 443, ingress::Entry::Kind::tls}}, {}, {});
    cr_assert_eq(plan.routes.size(), 3);
    for (const ingress::Route& each : plan.routes)
      cr_expect_eq(std::ranges::count_if(each.steps, ingress::guardsAccess),
                   each.router.name == "a" ? 1 : 2, "%s", each.router.name.c_str());
  }
}

Test(own_guards, a_path_without_guards_is_exempt_from_the_password_only_by_its_priority) {
  for (const auto& [option, guards] : {std::pair("rate", 1), std::pair("priority", 0)}) {
    ingress::AllServed all;
    ingress::Served& served = all["a"];
    served.routes = labels::routesOf(
        {{{std::string("io.drover.lb.admin.") + option, "100"},
          {"io.drover.lb.admin.host", "a.example,www.a.example"},
          {"io.drover.lb.admin.path", "/admin/users"},
          {"traefik.http.routers.a.rule", "Host(`a.example`) && PathPrefix(`/admin`)"},
          {"traefik.http.routers.a.middlewares", "auth"},
          {"traefik.http.middlewares.auth.basicauth.users", "u:$6$a$b"}},
         {},
         {80},
         "a"});
    ingress::extendOwnGuards(served.routes);
    const ingress::BalancePlan plan = ingress::balancePlan(all, {{"web", 80}}, {}, {});
    cr_assert_eq(plan.routes.at(0).router.name, "admin");
    cr_expect_eq(std::ranges::count_if(plan.routes.at(0).steps, ingress::guardsAccess), guards);
  }
}
