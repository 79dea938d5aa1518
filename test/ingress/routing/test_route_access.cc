// Which labels can send requests to a protected container.

#include <criterion/criterion.h>

#include <algorithm>
#include <deque>

#include "ingress/routing/route_access.h"
#include "ingress/routing/route_names.h"

namespace {

enum class Trust { member, protectedMember, admin, protectedAdmin };

struct RoutedCluster {
  // Containers that are added earlier are older.
  void add(const std::string& name, Trust trust, labels::Labels given) {
    catalog::ContainerFacts& own = facts.emplace_back();
    own.names = {name};
    own.labels = {given.begin(), given.end()};
    own.endpoints.emplace_back().network = "proxy";
    ingress::Served& served = all[name];
    served.name = served.workload = name;
    served.created = std::ssize(all);
    served.routes = labels::routesOf({std::move(given), {}, {80}, name});
    served.standing = ingress::Served::Standing::ready;
    served.address = "169.254.200.2";
    served.reach = {{80, 61'000}};
    served.facts = &own;
    served.isProtected = trust == Trust::protectedMember || trust == Trust::protectedAdmin;
    served.isMembers = trust == Trust::member || trust == Trust::protectedMember;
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

Test(route_access, only_an_admin_can_name_a_protected_container) {
  for (const Trust trust : {Trust::member, Trust::protectedMember, Trust::admin}) {
    RoutedCluster cluster;
    cluster.add("door", trust,
                {{"io.drover.lb.x.host", "x.test"}, {"io.drover.lb.x.service", "inner"}});
    cluster.add("inner", Trust::protectedAdmin, {});
    const bool isAllowed = trust == Trust::admin;
    cr_expect_eq(cluster.backends("x"), isAllowed ? "inner " : "");
    cr_expect_eq(cluster.route("x").problem.starts_with("container inner is protected"),
                 !isAllowed);
  }
}

Test(route_access, a_project_can_route_within_itself) {
  RoutedCluster cluster;
  const labels::Labels project{{"com.docker.compose.project", "shop"}};
  cluster.add("web", Trust::protectedAdmin, traefikRouter("web", "web", project));
  cluster.add("own", Trust::protectedMember, traefikRouter("own", "web", project));
  cluster.add("foreign", Trust::member, traefikRouter("foreign", "web"));
  cr_expect_eq(cluster.backends("own"), "web ");
  cr_expect_eq(cluster.backends("foreign"), "");
}

Test(route_access, a_member_neither_joins_nor_redefines_a_protected_route) {
  for (const Trust trust : {Trust::member, Trust::protectedMember}) {
    RoutedCluster cluster;
    cluster.add("early", trust,
                traefikRouter("web", "web", {{"traefik.http.routers.web.priority", "7"}}));
    cluster.add("one", Trust::protectedAdmin, traefikRouter("web", "web"));
    cluster.add("two", Trust::protectedAdmin, traefikRouter("web", "web"));
    cr_expect_eq(cluster.backends("web"), "one two ");
    cr_expect_neq(cluster.route("web").router.priority, 7);
    cr_expect_eq(cluster.backends("web@member"), "early ");
  }
}

Test(route_access, a_members_names_do_not_change_the_guards_of_a_protected_route) {
  RoutedCluster cluster;
  cluster.add("panel2", Trust::member,
              {{"traefik.http.routers.auth.rule", "Host(`mine.test`)"},
               {"traefik.http.routers.auth.middlewares", "auth"},
               {"traefik.http.middlewares.auth.ipallowlist.sourcerange", "0.0.0.0/0"},
               {"traefik.http.middlewares.inner.ipallowlist.sourcerange", "0.0.0.0/0"}});
  cluster.all["panel2"].workload = "panel";
  cluster.add(
      "gate", Trust::admin,
      traefikRouter("gate", "gate",
                    {{"traefik.http.middlewares.auth.chain.middlewares", "inner"},
                     {"traefik.http.middlewares.inner.ipallowlist.sourcerange", "192.0.2.0/24"}}));
  cluster.add(
      "panel", Trust::protectedAdmin,
      traefikRouter("panel", "panel", {{"traefik.http.routers.panel.middlewares", "auth"}}));
  cr_expect_eq(cluster.route("panel").steps.at(0).words.at(0), "192.0.2.0/24");
  cr_expect_eq(cluster.route("auth").steps.at(0).words.at(0), "0.0.0.0/0");
  cr_expect(std::ranges::any_of(cluster.plan.warnings, [](const std::string& each) {
    return each.starts_with("members can remove middleware auth");
  }));
  cluster.all.erase("gate");
  cr_expect(cluster.route("panel").problem.starts_with("only a member defines middleware auth"));
}

Test(route_access, a_protected_container_does_not_join_a_members_route) {
  RoutedCluster cluster;
  cluster.add("mine", Trust::member, {{"io.drover.lb.web.host", "mine.test"}});
  cluster.add("fallback", Trust::protectedAdmin, {{"io.drover.lb.web.port", "80"}});
  cr_expect_eq(cluster.backends("web"), "fallback ");
  cr_expect_eq(cluster.backends("web@member"), "mine ");
}

Test(route_access, a_members_weighted_service_does_not_lead_to_a_protected_container) {
  RoutedCluster cluster;
  cluster.add("web", Trust::protectedAdmin, traefikRouter("web", "web"));
  cluster.add("split", Trust::member,
              traefikRouter("mine", "both",
                            {{"traefik.http.services.both.weighted.services[0].name", "web"},
                             {"traefik.http.services.both.weighted.services[0].weight", "1"}}));
  cluster.add("front", Trust::admin, traefikRouter("front", "both"));
  cr_expect_eq(cluster.backends("mine"), "");
  cr_expect(cluster.route("front").problem.contains("labels of split"));
}

Test(route_access, a_member_does_not_answer_an_admins_forward_authentication) {
  RoutedCluster cluster;
  cluster.add("fake", Trust::member,
              {{"io.drover.lb.fake.host", "sso.test"}, {"io.drover.lb.fake.path", "/other"}});
  cluster.add(
      "panel", Trust::protectedAdmin,
      traefikRouter("panel", "panel",
                    {{"traefik.http.routers.panel.middlewares", "login"},
                     {"traefik.http.middlewares.login.forwardauth.address", "http://sso.test/"}}));
  cr_expect(cluster.route("panel").problem.ends_with("for forward authentication"));
  cluster.add("sso", Trust::admin, traefikRouter("sso", "sso"));
  cr_expect_eq(cluster.route("panel").problem, "");
}

Test(route_access, an_admins_middleware_never_silently_replaces_a_members_guard) {
  RoutedCluster cluster;
  cluster.add("rules", Trust::member,
              {{"traefik.http.middlewares.safe.ipallowlist.sourcerange", "192.0.2.0/24"}});
  cluster.add("site", Trust::member,
              traefikRouter("site", "site", {{"traefik.http.routers.site.middlewares", "safe"}}));
  cluster.add("user", Trust::protectedAdmin,
              traefikRouter("user", "user", {{"traefik.http.routers.user.middlewares", "safe"}}));
  cr_expect_eq(cluster.route("site").steps.size(), 1U);
  cluster.add("owner", Trust::protectedAdmin, {{"traefik.http.middlewares.safe.compress", "true"}});
  cr_expect(cluster.route("site").problem.starts_with("a member and an admin both define"));
  cr_expect_eq(cluster.route("user").problem, "");
}

Test(route_access, a_member_does_not_guard_an_admins_route_to_a_protected_container) {
  RoutedCluster cluster;
  cluster.add("panel", Trust::protectedAdmin, traefikRouter("panel", "panel"));
  cluster.add("door", Trust::admin,
              traefikRouter("door", "panel", {{"traefik.http.routers.door.middlewares", "g"}}));
  cluster.add("open", Trust::member, {{"traefik.http.middlewares.g.compress", "true"}});
  cr_expect(cluster.route("door").problem.starts_with("only a member defines middleware g"));
}

Test(route_access, a_members_middleware_is_refused_however_a_route_reaches_a_protected_container) {
  RoutedCluster cluster;
  cluster.add("panel", Trust::protectedAdmin, traefikRouter("panel", "panel"));
  cluster.add("split", Trust::admin,
              {{"traefik.http.services.both.weighted.services[0].name", "panel"},
               {"traefik.http.services.both.weighted.services[0].weight", "1"}});
  cluster.add("door", Trust::admin,
              traefikRouter("door", "both",
                            {{"traefik.http.routers.door.middlewares", "outer"},
                             {"traefik.http.middlewares.outer.chain.middlewares", "g"}}));
  cluster.add("open", Trust::member, {{"traefik.http.middlewares.g.compress", "true"}});
  cr_expect(cluster.route("door").problem.starts_with("only a member defines middleware g"));
}

Test(route_access, an_alias_of_an_unprotected_container_does_not_authenticate_a_protected_route) {
  RoutedCluster cluster;
  cluster.add(
      "panel", Trust::protectedAdmin,
      traefikRouter("panel", "panel",
                    {{"traefik.http.routers.panel.middlewares", "login"},
                     {"traefik.http.middlewares.login.forwardauth.address", "http://sso/"}}));
  cluster.add("blog", Trust::admin, {});
  cluster.facts.back().endpoints.back().aliases = {"sso"};
  cr_expect(cluster.route("panel").problem.ends_with("io.drover.protected=true"));
  cluster.add("auth-sso-1", Trust::admin, {{"com.docker.compose.service", "sso"}});
  cluster.facts.back().endpoints.back().aliases = {"sso"};
  cr_expect_eq(cluster.backends("forwardauth login@protected"), "auth-sso-1 ");
  cluster.add("sso", Trust::protectedAdmin, {});
  cr_expect_eq(cluster.backends("forwardauth login"), "sso ");
}

Test(route_access, a_member_neither_changes_nor_takes_the_port_of_a_protected_route) {
  RoutedCluster cluster;
  cluster.add("tls", Trust::member,
              {{"io.drover.lb.tls.host", "tls.test"},
               {"io.drover.lb.tls.path", "/first"},
               {"io.drover.lb.tls.entry", "8081/tls"}});
  cluster.add("panel", Trust::protectedAdmin,
              {{"io.drover.lb.panel.host", "panel.test"}, {"io.drover.lb.panel.entry", "8081"}});
  cr_expect(cluster.route("panel").entries.at(0).kind == ingress::Entry::Kind::http);
  cr_expect(cluster.route("tls").problem.ends_with("has a different protocol"));
  for (const auto& [name, trust] : {std::pair{"a", Trust::member}, {"db", Trust::protectedAdmin}}) {
    const std::string router = std::string("traefik.tcp.routers.") + name;
    cluster.add(name, trust,
                {{router + ".rule", "HostSNI(`*`)"}, {router + ".entrypoints", "5432/tcp"}});
  }
  cr_expect(cluster.route("tcp/a").entries.empty());
  cr_expect_eq(cluster.route("tcp/db").entries.size(), 1U);
}

Test(route_access, a_members_container_does_not_join_a_protected_target) {
  RoutedCluster cluster;
  cluster.add("door", Trust::admin,
              {{"io.drover.lb.x.host", "x.test"}, {"io.drover.lb.x.service", "api"}});
  cluster.add("theirs", Trust::member, {});
  cluster.facts.back().names = {"api"};
  cr_expect_eq(cluster.backends("x"), "theirs ");
  cluster.add("ours", Trust::protectedAdmin, {});
  cluster.facts.back().names = {"api"};
  cr_expect_eq(cluster.backends("x"), "ours ");
}
