// Applications that use one route name for different requests.

#include "ingress/routing/route_names.h"

#include <criterion/criterion.h>

#include "ingress/routing/route_rivals.h"

namespace {

void addWorkload(ingress::AllServed& all, const std::string& id, const std::string& workload,
                 labels::Labels given) {
  ingress::Served& served = all[id];
  served.name = id;
  served.workload = workload;
  served.routes = labels::routesOf({std::move(given), {}, {80}, id});
  served.standing = ingress::Served::Standing::ready;
  served.address = "169.254.200.2";
  served.reach = {{80, static_cast<uint16_t>(61'000 + all.size())}};
}

// Returns "ROUTE:CONTAINER..." for each route, with a "!" if it has middlewares.
std::set<std::string> separatedRoutes(ingress::AllServed& all) {
  ingress::separateRouteNames(all);
  std::set<std::string> found;
  const ingress::BalancePlan plan =
      balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
  for (const ingress::Route& route : plan.routes) {
    std::string line = route.router.name + (route.steps.empty() ? ":" : "!:") + route.problem;
    for (const ingress::Server& each : route.servers) line += each.container;
    found.insert(line);
  }
  return found;
}

// The container also has facts, which `facts` keeps.
void addLabeled(ingress::AllServed& all, std::map<std::string, catalog::ContainerFacts>& facts,
                const std::string& id, const labels::Labels& given) {
  addWorkload(all, id, id, given);
  facts[id].labels = {given.begin(), given.end()};
  all[id].facts = &facts[id];
}

labels::Labels routerWith(const std::string& name, const std::string& host,
                          const std::string& middlewares, labels::Labels more = {}) {
  more["traefik.http.routers." + name + ".rule"] = "Host(`" + host + "`)";
  more["traefik.http.routers." + name + ".middlewares"] = middlewares;
  return more;
}

std::string rivalOnWeb(const labels::Routes& routes, const ingress::AllServed& all,
                       const ingress::IsOwnWorkload& isOwn, bool isShared = false) {
  return rivalOf(routes, all, {{"web", 80}, {"websecure", 443, ingress::Entry::Kind::tls}}, isOwn,
                 isShared);
}

labels::Labels webRouteTo(const std::string& host) {
  return {{"io.drover.lb.web.host", host}};
}

}  // namespace

Test(route_names, each_application_keeps_its_requests_and_its_middlewares) {
  ingress::AllServed all;
  labels::Labels guarded = webRouteTo("admin.example");
  guarded["io.drover.lb.web.allow"] = "10.0.0.0/8";
  addWorkload(all, "a", "site", webRouteTo("site.example"));
  addWorkload(all, "b", "admin", guarded);
  addWorkload(all, "c", "canary", webRouteTo("site.example"));
  for (int pass = 0; pass < 2; pass++)
    cr_expect(separatedRoutes(all) ==
              (std::set<std::string>{"web@site.example:ac", "web@admin.example!:b"}));
  all.erase("b");
  cr_expect(separatedRoutes(all) == std::set<std::string>{"web:ac"});
}

Test(route_names, a_route_without_a_host_joins_only_within_its_stack) {
  ingress::AllServed all;
  labels::Labels guarded = webRouteTo("admin.example");
  guarded["io.drover.lb.web.allow"] = "10.0.0.0/8";
  addWorkload(all, "a", "site", {{"io.drover.lb.web.port", "80"}});
  addWorkload(all, "b", "admin", guarded);
  cr_expect(separatedRoutes(all) == std::set<std::string>{"web!:ab"});
  all["b"].state = "exited";
  all["b"].standing = ingress::Served::Standing::out;
  cr_expect(separatedRoutes(all) == std::set<std::string>{"web!:a"});
  all["b"].state = "running";
  all["b"].standing = ingress::Served::Standing::ready;
  all["a"].stack = "site";
  const std::set<std::string> routes = separatedRoutes(all);
  cr_expect(routes.size() == 2 && routes.contains("web@admin.example!:b"));
}

Test(route_names, traefik_routers_are_separated_with_their_services) {
  ingress::AllServed all;
  for (const std::string name : {"a", "b"})
    addWorkload(all, name, name,
                {{"traefik.http.routers.web.rule", "Host(`" + name + ".example`)"},
                 {"traefik.http.services.web.loadbalancer.server.port", "80"}});
  cr_expect(separatedRoutes(all) == (std::set<std::string>{"web@a.example:a", "web@b.example:b"}));
}

Test(route_names, the_tasks_of_an_update_stay_in_one_route) {
  ingress::AllServed all;
  addWorkload(all, "a", "site", webRouteTo("old.example"));
  addWorkload(all, "b", "site", webRouteTo("new.example"));
  cr_expect(separatedRoutes(all) == std::set<std::string>{"web:ab"});
}

Test(route_names, an_exited_task_keeps_no_route_of_its_own) {
  ingress::AllServed all;
  addWorkload(all, "a", "site", webRouteTo("old.example"));
  all["a"].state = "exited";
  all["a"].standing = ingress::Served::Standing::out;
  addWorkload(all, "b", "site", webRouteTo("new.example"));
  addWorkload(all, "c", "blog", webRouteTo("old.example"));
  cr_expect(separatedRoutes(all) ==
            (std::set<std::string>{"web@new.example:b", "web@old.example:c"}));
}

Test(route_names, a_copy_of_an_application_does_not_take_its_requests) {
  ingress::AllServed all;
  addWorkload(all, "a", "shop", webRouteTo("shop.example"));
  addWorkload(all, "b", "staging", {{"io.drover.lb.copy.host", "shop.example"}});
  const auto isStaging = [](const std::string& workload) { return workload == "staging"; };
  cr_expect(rivalOnWeb(all["b"].routes, all, isStaging).starts_with("route web of shop already"));
  cr_expect_eq(rivalOnWeb(all["a"].routes, all, isStaging), "");
  addWorkload(all, "b", "staging", webRouteTo("staging.shop.example,shop.example"));
  cr_expect_neq(rivalOnWeb(all["b"].routes, all, isStaging), "");
  addWorkload(all, "b", "staging",
              {{"io.drover.lb.copy.host", "shop.example"}, {"io.drover.lb.copy.priority", "500"}});
  cr_expect_eq(rivalOnWeb(all["b"].routes, all, isStaging), "");
  addWorkload(all, "b", "staging", webRouteTo("shop.example"));
  cr_expect_eq(rivalOnWeb(all["b"].routes, all, isStaging), "");
  cr_expect(
      rivalOnWeb(all["b"].routes, all, isStaging, true).starts_with("route web is that of shop"));
}

Test(route_names, an_exited_container_takes_no_request_from_a_running_one) {
  for (const char* workload : {"site", "old"}) {
    ingress::AllServed all;
    addWorkload(all, "a", workload,
                {{"io.drover.lb.app.host", "a.example"}, {"io.drover.lb.app.path", "/"}});
    all["a"].state = "exited";
    all["a"].standing = ingress::Served::Standing::out;
    addWorkload(all, "b", "site", webRouteTo("a.example"));
    const ingress::BalancePlan plan =
        balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
    cr_expect_eq(plan.routes.front().router.name, "web");
    cr_expect_eq(plan.routes.size(), all["a"].workload == "site" ? 1 : 2);
  }
}

Test(route_names, a_wildcard_has_rivals_and_a_pattern_for_all_hosts_has_none) {
  const auto isCopy = [](const std::string& workload) { return workload == "b"; };
  ingress::AllServed wildcards, redirects;
  for (const std::string name : {"a", "b"}) {
    addWorkload(wildcards, name, name, {{"io.drover.lb." + name + ".host", "*.shop.example"}});
    addWorkload(redirects, name, name,
                {{"traefik.http.routers." + name + ".rule", "HostRegexp(`{host:.+}`)"}});
  }
  cr_expect_neq(rivalOnWeb(wildcards["b"].routes, wildcards, isCopy), "");
  cr_expect_eq(rivalOnWeb(redirects["b"].routes, redirects, isCopy), "");
}

Test(route_names, a_task_on_a_lost_node_defines_nothing_beside_its_replacement) {
  ingress::AllServed all;
  addWorkload(all, "a", "site", {{"io.drover.lb.old.host", "site.example"}});
  all["a"].standing = ingress::Served::Standing::doubtful;
  cr_expect(separatedRoutes(all) == std::set<std::string>{"old:a"});
  labels::Labels guarded = webRouteTo("site.example");
  guarded["io.drover.lb.web.allow"] = "10.0.0.0/8";
  addWorkload(all, "b", "site", guarded);
  cr_expect(separatedRoutes(all) == std::set<std::string>{"web!:b"});
}

Test(route_names, a_router_uses_the_middleware_of_its_own_application) {
  const std::string range = "traefik.http.middlewares.auth.ipallowlist.sourcerange";
  const auto routerOf = [](const std::string& name) {
    return labels::Labels{{"traefik.http.routers." + name + ".rule", "Host(`" + name + "`)"},
                          {"traefik.http.routers." + name + ".middlewares", "auth"}};
  };
  ingress::AllServed all;
  labels::Labels first = routerOf("a"), second = routerOf("b");
  first[range] = "10.1.0.0/16";
  second[range] = "10.2.0.0/16";
  addWorkload(all, "a", "a", first);
  addWorkload(all, "b", "b", second);
  addWorkload(all, "c", "c", routerOf("c"));
  catalog::ContainerFacts facts;
  facts.labels = {{"com.docker.compose.project", "second"}};
  all["b"].facts = all["c"].facts = &facts;
  for (const bool hasStranger : {false, true}) {
    if (hasStranger) addWorkload(all, "d", "d", routerOf("d"));
    ingress::separateRouteNames(all);
    const ingress::BalancePlan plan =
        balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
    std::string networks;
    for (const ingress::Route& each : plan.routes)
      networks += each.problem.empty() ? each.steps.at(0).words.at(0)[3] : '-';
    cr_expect_eq(networks, hasStranger ? "122-" : "122");
  }
}

Test(route_names, a_stopped_container_keeps_the_guard_of_its_path) {
  ingress::AllServed all;
  addWorkload(all, "a", "a",
              {{"io.drover.lb.admin.host", "a.example"},
               {"io.drover.lb.admin.path", "/admin"},
               {"io.drover.lb.admin.allow", "10.0.0.0/8"}});
  all["a"].state = "exited";
  all["a"].standing = ingress::Served::Standing::out;
  addWorkload(all, "b", "site", webRouteTo("a.example"));
  const auto first = [&all] {
    const auto plan = balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
    return plan.routes.front().router.name;
  };
  cr_expect_eq(first(), "admin");
  all["a"].workload = "service";
  cr_expect_eq(first(), "web");
  all["a"].workload = "a";
  addWorkload(all, "c", "next",
              {{"io.drover.lb.next.host", "a.example"}, {"io.drover.lb.next.path", "/admin"}});
  cr_expect_eq(first(), "next");
}

Test(route_names, a_rival_is_found_however_its_requests_are_written) {
  const auto isCopy = [](const std::string&) { return false; };
  const std::string router = "traefik.http.routers.copy.";
  ingress::AllServed all;
  addWorkload(all, "a", "shop", webRouteTo("a.example"));
  const auto rival = [&](labels::Labels given, std::vector<std::string> env = {}) {
    return rivalOnWeb(labels::routesOf({std::move(given), std::move(env), {80}, "b"}), all, isCopy);
  };
  const std::string rule = "PathPrefix(`/`) && Host(`a.example`)";
  cr_expect_neq(rival({{router + "rule", rule}, {router + "entrypoints", "web,websecure"}}), "");
  cr_expect_eq(rival({{router + "rule", rule}, {router + "entrypoints", "websecure"}}), "");
  cr_expect_neq(rival({}, {"VIRTUAL_HOST=a.example"}), "");
  const labels::Labels blog{{"io.drover.lb.blog.host", "a.example"},
                            {"io.drover.lb.blog.path", "/blog"}};
  cr_expect_eq(rival(blog), "");
  addWorkload(all, "a", "shop", webRouteTo("a.example,autodiscover.of.a.very.long.name.a.example"));
  cr_expect_eq(rival(blog), "");
  cr_expect(rival({{router + "rule", "Host(`a.example`)&&PathPrefix(`/x`)"}})
                .ends_with("give the other one a higher priority"));
}

Test(route_names, a_path_precedes_its_host_whatever_other_names_that_has) {
  for (const char* hosts : {"w.example,www.w.example", "w.example,autodiscover.w.example"}) {
    ingress::AllServed all;
    addWorkload(all, "a", "app", {{"io.drover.lb.app.host", hosts}});
    for (const auto& [name, path] :
         {std::pair<std::string, std::string>("b", "/api"), {"c", "/api/2"}})
      addWorkload(all, name, name,
                  {{"io.drover.lb." + name + ".host", "w.example"},
                   {"io.drover.lb." + name + ".path", path}});
    const auto plan = balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
    std::string order;
    for (const ingress::Route& each : plan.routes) order += each.router.name;
    cr_expect_eq(order, "cbapp");
  }
}

Test(route_names, routers_that_both_redirect_to_https_are_no_rivals) {
  ingress::AllServed all;
  for (const std::string name : {"a", "b"})
    addWorkload(all, name, name,
                {{"traefik.http.routers." + name + ".rule", "Host(`a.example`)"},
                 {"traefik.http.routers." + name + ".middlewares", "secure"},
                 {"traefik.http.middlewares.secure.redirectscheme.scheme", "https"}});
  cr_expect_eq(rivalOnWeb(all["b"].routes, all, [](auto& each) { return each == "b"; }), "");
  const auto plan = balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
  cr_expect(plan.conflicts.empty());
}

Test(route_names, each_project_asks_its_own_server_for_forward_authentication) {
  ingress::AllServed all;
  std::map<std::string, catalog::ContainerFacts> facts;
  for (const std::string name : {"a", "b"}) {
    addWorkload(all, name, name,
                {{"traefik.http.routers." + name + ".rule", "Host(`" + name + "`)"},
                 {"traefik.http.routers." + name + ".middlewares", "sso"},
                 {"traefik.http.middlewares.sso.forwardauth.address", "http://auth:80/"}});
    facts[name].labels = {{"com.docker.compose.project", name}};
    all[name].facts = &facts[name];
  }
  ingress::separateRouteNames(all);
  const auto plan = balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
  cr_expect_eq(std::ranges::count(plan.routes, true, &ingress::Route::isGuard), 2);
  addWorkload(all, "c", "c",
              {{"traefik.http.routers.c.rule", "Host(`c`)"},
               {"traefik.http.routers.c.middlewares", "sso"}});
  for (const std::string network : {"a", "b"}) {
    facts["a"].endpoints.resize(1);
    facts["b"].endpoints.resize(1);
    facts["a"].endpoints[0].network = "a";
    facts["b"].endpoints[0].network = network;
    ingress::separateRouteNames(all);
    const ingress::BalancePlan next = balancePlan(all, {{"web", 80}}, {}, {});
    cr_expect_eq(next.routes.at(2).problem.starts_with("several"), network == "b");
  }
}

Test(route_names, of_a_service_that_is_down_the_last_task_defines_the_route) {
  ingress::AllServed all;
  for (const std::string name : {"a", "b"}) {
    addWorkload(all, name, "site", {{"io.drover.lb." + name + ".host", "site.example"}});
    all[name].state = "exited";
    all[name].standing = ingress::Served::Standing::out;
    all[name].created = static_cast<int64_t>(all.size());
  }
  cr_expect(separatedRoutes(all) == std::set<std::string>{"b:"});
}

Test(route_names, the_more_specific_of_our_routes_is_asked_first) {
  ingress::AllServed all;
  const std::vector<std::array<std::string, 3>> routes{
      {"a", "w.example,*.w.example", "/"},
      {"b", "*.eu.w.example", "/"},
      {"c", "x.eu.w.example", "/"},
      {"d", "x.eu.w.example,a.very.long.name.of.another.example", "/api"},
      {"e", "x.eu.w.example", "/api/2"}};
  for (const auto& [name, host, path] : routes)
    addWorkload(
        all, name, name,
        {{"io.drover.lb." + name + ".host", host}, {"io.drover.lb." + name + ".path", path}});
  const auto plan = balancePlan(all, {{"web", 80}}, {}, [](const std::string&) { return false; });
  std::string order;
  for (const ingress::Route& each : plan.routes) order += each.router.name;
  cr_expect_eq(order, "edcba");
}

Test(route_names, an_unchanged_preview_leaves_the_names_that_other_applications_use) {
  ingress::AllServed all;
  std::map<std::string, catalog::ContainerFacts> facts;
  labels::Labels shop{{"traefik.http.services.shop.loadbalancer.server.port", "80"},
                      {"traefik.http.middlewares.shop.compress", "true"}};
  addLabeled(all, facts, "A", routerWith("shop", "shop", "shop", shop));
  addLabeled(all, facts, "B",
             routerWith("tool", "tool", "shop", {{"traefik.http.routers.tool.service", "shop"}}));
  shop["io.drover.preview"] = "p";
  shop["io.drover.preview.hosts"] = "preview";
  addLabeled(all, facts, "C", routerWith("shop", "preview", "shop", shop));
  cr_expect(separatedRoutes(all) == (std::set<std::string>{"shop!:A", "tool!:A", "shop@p!:C"}));
}

Test(route_names, a_preview_gets_no_request_header_from_another_application) {
  ingress::AllServed all;
  std::map<std::string, catalog::ContainerFacts> facts;
  const std::string key = "traefik.http.middlewares.key.headers.customrequestheaders.X-Key";
  addLabeled(all, facts, "A",
             {{key, "of-production"},
              {"traefik.http.middlewares.sso.forwardauth.address", "http://auth.example/"},
              {"traefik.http.middlewares.sso.forwardauth.authresponseheaders",
               "Remote-User, Remote-Email"},
              {"traefik.http.middlewares.token.forwardauth.address", "http://auth.example/"},
              {"traefik.http.middlewares.token.forwardauth.authresponseheaders",
               "Remote-User, Authorization"},
              {"traefik.http.middlewares.both.chain.middlewares", "office,key"},
              {"traefik.http.middlewares.office.ipallowlist.sourcerange", "10.0.0.0/8"}});
  addLabeled(all, facts, "B", {{key, "of-q"}, {"io.drover.preview", "q"}});
  const auto previewRoute = [&](const std::string& middleware) {
    addLabeled(all, facts, "C",
               routerWith("web", "p", middleware,
                          {{"io.drover.preview", "p"}, {"io.drover.preview.hosts", "p"}}));
    all["C"].labeled.reset();
    ingress::separateRouteNames(all);
    const std::vector<ingress::Route> routes = balancePlan(all, {{"web", 80}}, {}, {}).routes;
    const auto own =
        std::ranges::find(routes, "web@p", [](auto& each) { return each.router.name; });
    cr_assert(own != routes.end());
    return *own;
  };
  for (const char* each : {"key", "key@docker", "both", "key@q", "key@A", "token"})
    cr_expect(previewRoute(each).problem.contains("adds to requests"), "%s", each);
  cr_expect(previewRoute("office").problem.empty());
  cr_expect(previewRoute("sso").problem.find("adds to requests") == std::string::npos);

  addLabeled(all, facts, "D", {{key, "of-sibling"}, {"io.drover.preview", "p"}});
  cr_expect_eq(previewRoute("key").steps.at(0).words.at(1), "of-sibling");
}

Test(route_names, a_preview_serves_only_accepted_hosts_that_no_other_application_has) {
  ingress::AllServed all;
  std::map<std::string, catalog::ContainerFacts> facts;
  addLabeled(all, facts, "A", {{"io.drover.lb.shop.host", "shop.example"}});
  addLabeled(all, facts, "B",
             {{"io.drover.preview", "p"},
              {"io.drover.preview.hosts", "own.example,shop.example"},
              {"TRAEFIK.http.routers.unchecked.rule", "Host(`other.example`)"},
              {"TRAEFIK.http.routers.taken.rule", "Host(`own.example`) || Host(`SHOP.example`)"},
              {"TRAEFIK.http.routers.any.rule", "PathPrefix(`/`)"},
              {"TRAEFIK.http.routers.own.rule", "Host(`own.example`)"}});
  cr_expect(separatedRoutes(all) == (std::set<std::string>{"shop:A", "own@p:B"}));
}
