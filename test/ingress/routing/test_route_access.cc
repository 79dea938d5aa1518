// Which labels can send requests to a protected container.

#include <criterion/criterion.h>

#include <algorithm>
#include <deque>

#include "ingress/routing/route_access.h"
#include "ingress/routing/route_names.h"

namespace {

enum class Trust { none, isProtected, isPrivileged };

struct RoutedCluster {
  // Containers that are added earlier are older.
  void add(const std::string& name, Trust trust, labels::Labels given) {
    catalog::ContainerFacts& own = facts.emplace_back();
    own.names = {name};
    own.labels = {given.begin(), given.end()};
    ingress::Served& served = all[name];
    served.name = served.workload = name;
    served.created = std::ssize(all);
    served.routes = labels::routesOf({std::move(given), {}, {80}, name});
    served.standing = ingress::Served::Standing::ready;
    served.address = "169.254.200.2";
    served.reach = {{80, 61'000}};
    served.facts = &own;
    served.isProtected = trust != Trust::none;
    served.isPrivileged = trust == Trust::isPrivileged;
  }

  ingress::Route route(const std::string& name) {
    ingress::separateRouteNames(all);
    plan = ingress::balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
    for (const ingress::Route& each : plan.routes) {
      if (each.router.name == name) return each;
    }
    cr_assert_fail("no route %s", name.c_str());
    return {};
  }

  std::string backends(const std::string& name) {
    std::string text;
    for (const ingress::Server& each : route(name).servers) text += each.container + " ";
    return text;
  }

  std::deque<catalog::ContainerFacts> facts;
  ingress::AllServed all;
  ingress::BalancePlan plan;
};

labels::Labels traefikRouter(const std::string& name, const std::string& service,
                             labels::Labels more = {}) {
  more["traefik.http.routers." + name + ".rule"] = "Host(`" + name + ".test`)";
  more["traefik.http.routers." + name + ".service"] = service;
  if (name == service) more["traefik.http.services." + name + ".loadbalancer.server.port"] = "80";
  return more;
}

}  // namespace

Test(route_access, only_a_privileged_container_can_name_a_protected_one) {
  for (const Trust trust : {Trust::none, Trust::isProtected, Trust::isPrivileged}) {
    RoutedCluster cluster;
    cluster.add("door", trust,
                {{"io.drover.lb.x.host", "x.test"}, {"io.drover.lb.x.service", "inner"}});
    cluster.add("inner", Trust::isProtected, {});
    const bool isAllowed = trust == Trust::isPrivileged;
    cr_expect_eq(cluster.backends("x"), isAllowed ? "inner " : "");
    cr_expect_eq(cluster.route("x").problem.starts_with("container inner is protected"),
                 !isAllowed);
  }
}

Test(route_access, a_project_can_route_within_itself) {
  RoutedCluster cluster;
  const labels::Labels project{{"com.docker.compose.project", "shop"}};
  cluster.add("web", Trust::isPrivileged, traefikRouter("web", "web", project));
  cluster.add("own", Trust::isProtected, traefikRouter("own", "web", project));
  cluster.add("foreign", Trust::isProtected, traefikRouter("foreign", "web"));
  cr_expect_eq(cluster.backends("own"), "web ");
  cr_expect_eq(cluster.backends("foreign"), "");
}

Test(route_access, protected_containers_with_equal_labels_share_a_route_that_nobody_else_joins) {
  RoutedCluster cluster;
  cluster.add("early", Trust::none,
              traefikRouter("web", "web", {{"traefik.http.routers.web.priority", "7"}}));
  cluster.add("one", Trust::isProtected, traefikRouter("web", "web"));
  cluster.add("two", Trust::isProtected, traefikRouter("web", "web"));
  cr_expect_eq(cluster.backends("web"), "one two ");
  cr_expect_neq(cluster.route("web").router.priority, 7);
}

Test(route_access, a_weighted_service_does_not_lead_to_a_protected_container) {
  RoutedCluster cluster;
  cluster.add("web", Trust::isPrivileged, traefikRouter("web", "web"));
  cluster.add("split", Trust::none,
              traefikRouter("mine", "both",
                            {{"traefik.http.services.both.weighted.services[0].name", "web"},
                             {"traefik.http.services.both.weighted.services[0].weight", "1"}}));
  cluster.add("front", Trust::isPrivileged, traefikRouter("front", "both"));
  cr_expect_eq(cluster.backends("mine"), "");
  cr_expect(cluster.route("front").problem.find("labels of split") != std::string::npos);
}

Test(route_access, a_middleware_that_members_can_replace_draws_a_warning) {
  RoutedCluster cluster;
  cluster.add("rules", Trust::none,
              {{"traefik.http.middlewares.lan.ipallowlist.sourcerange", "192.0.2.0/24"}});
  cluster.add("web", Trust::isPrivileged,
              traefikRouter("web", "web", {{"traefik.http.routers.web.middlewares", "lan"}}));
  cr_expect_eq(cluster.route("web").steps.size(), 1U);
  cr_expect(std::ranges::any_of(cluster.plan.warnings, [](const std::string& each) {
    return each.starts_with("members can replace middleware lan");
  }));
}
