// The state of a route, from its plan and what the node has observed.

#include "ingress/routing/route_status.h"

#include <criterion/criterion.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "base/fd.h"

using namespace ingress;

namespace {

struct StatusScene {
  AllServed all;
  RouteObservations seen;
  std::set<uint16_t> published;
  BalancePlan plan;

  Served& add(const std::string& name, std::optional<ProbeResult> probed,
              labels::Labels given = {{"io.drover.lb.shop.host", "shop.example"}}) {
    Served& served = all[name];
    served.name = served.workload = name;
    served.routes = labels::routesOf({std::move(given), {}, {80}, name});
    served.standing = Served::Standing::ready;
    served.state = "running";
    served.node = "db-2";
    served.address = "192.0.2.2";
    served.reach = {{80, 61'000}};
    if (probed) seen.probes[{name, served.address, 61'000}] = *probed;
    return served;
  }

  void expect(const std::string& route, const std::string& start, bool isWanted = true) {
    plan = balancePlan(all, {{"web", 80}, {"websecure", 443, Entry::Kind::tls}}, published, {});
    const std::vector<RouteStatus> statuses = routeStatuses(plan, all, seen);
    const auto status = std::ranges::find(statuses, route, &RouteStatus::name);
    cr_assert(status != statuses.end(), "no route %s", route.c_str());
    const std::string text = std::string(stateName(status->state)) + ": " + status->reason;
    cr_expect(text.starts_with(start), "%s", text.c_str());
    cr_expect_eq(status->isWanted, isWanted, "%s", text.c_str());
  }
};

}  // namespace

Test(route_status, follows_the_probes_of_its_servers) {
  StatusScene scene;
  scene.add("a", std::nullopt);
  scene.expect("shop", "unavailable: its backends have not been checked yet");
  scene.add("a", ProbeResult::refused);
  scene.expect("shop", "unavailable: nothing accepts connections on port 80 of container a");
  scene.add("b", ProbeResult::accepted);
  scene.expect("shop", "degraded: nothing accepts");
  scene.add("a", ProbeResult::noResponse);
  scene.expect("shop", "degraded: container a on node db-2 does not respond");
  scene.all["a"].weight = 0;
  scene.expect("shop", "active: ");
  scene.seen.failedChecks[{scene.plan.routes[0].id, "b"}] = "status 500";
  scene.expect("shop", "unavailable: container b fails the health check");
}

Test(route_status, only_a_redirect_of_every_request_needs_no_server) {
  for (const auto& [regex, state] : {std::pair("^https?://(www.)?old.example/(.*)", "active"),
                                     {"^https?://www.old.example/(.*)", "unavailable"},
                                     {"^https?://(www.)?old.example/$", "unavailable"}}) {
    StatusScene scene;
    scene.add("a", ProbeResult::refused,
              {{"traefik.http.routers.old.rule", "Host(`old.example`) || Host(`www.old.example`)"},
               {"traefik.http.routers.old.middlewares", "away"},
               {"traefik.http.middlewares.away.redirectregex.regex", regex},
               {"traefik.http.middlewares.away.redirectregex.replacement", "http://new.example/"}});
    scene.expect("old", state);
  }
}

Test(route_status, a_redirect_to_the_same_url_needs_a_server) {
  StatusScene scene;
  scene.add("a", ProbeResult::refused,
            {{"traefik.http.routers.site.rule", "Host(`a.example`) || Host(`www.a.example`)"},
             {"traefik.http.routers.site.middlewares", "www"},
             {"traefik.http.middlewares.www.redirectregex.regex", "^http://(?:www.)?(.+)"},
             {"traefik.http.middlewares.www.redirectregex.replacement", "http://www.${1}"}});
  scene.expect("site", "unavailable");
}

Test(route_status, a_route_needs_a_node_that_opens_its_port) {
  StatusScene scene;
  scene.add("a", ProbeResult::accepted);
  scene.seen.missingLabel = "role=edge";
  scene.expect("shop", "unavailable: no running node has the label role=edge");
}

Test(route_status, a_node_that_is_down_counts_only_if_its_container_does_not_respond) {
  StatusScene scene;
  scene.add("a", ProbeResult::accepted).standing = Served::Standing::doubtful;
  scene.expect("shop", "active: ");
  scene.add("a", ProbeResult::refused).standing = Served::Standing::doubtful;
  scene.expect("shop", "unavailable: container a is on node db-2, which is down");
}

Test(route_status, names_why_it_has_no_server) {
  StatusScene scene;
  Served& container = scene.add("a", std::nullopt);
  container.standing = Served::Standing::out;
  container.health = "unhealthy";
  scene.expect("shop", "unavailable: container a is unhealthy");
  container.state = "restarting";
  scene.expect("shop", "unavailable: container a is restarting");
  container.state = "exited";
  scene.expect("shop", "unavailable: none of its containers is running", false);
}

Test(route_status, needs_its_entrypoint_and_haproxy) {
  StatusScene scene;
  scene.add("a", ProbeResult::accepted);
  scene.seen.fault = "not installed";
  scene.expect("shop", "unavailable: cannot configure HAProxy");
  scene.seen.servesEarlierPlan = true;
  scene.expect("shop", "degraded: cannot configure HAProxy");
  scene.seen.takenPorts = {80};
  scene.expect("shop", "unavailable: another program listens on port 80");
  scene.published = {80};
  scene.expect("shop", "unavailable: port 80 is published");
}

Test(route_status, is_not_wanted_while_another_proxy_serves_its_requests) {
  StatusScene scene;
  scene.published = {80};
  labels::Labels given{{"traefik.http.routers.site.rule", "Host(`shop.example`)"},
                       {"io.drover.lb.shop.host", "shop.example"},
                       {"io.drover.lb.shop.allow", "10.0.0.0/8"}};
  scene.add("a", ProbeResult::accepted, given).hasOwnLabels = true;
  scene.expect("site", "unavailable: port 80 is published", false);
  scene.expect("shop", "unavailable: port 80 is published", false);
}

Test(route_status, covers_redirects_shadowed_routers_and_invalid_labels) {
  StatusScene scene;
  scene.add("a", ProbeResult::refused, {{"io.drover.lb.a.tls", "redirect"}});
  scene.expect("a-to-https", "active: ");
  scene.add("b", ProbeResult::accepted, {{"io.drover.lb.b.host", "x"}});
  scene.add("c", ProbeResult::accepted, {{"io.drover.lb.c.host", "x"}});
  scene.expect("c", "unavailable: router b has the same rule");
  scene.add("e", ProbeResult::accepted,
            {{"io.drover.lb.e.host", "y"}, {"io.drover.lb.e.priority", "900"}});
  scene.add("f", ProbeResult::accepted,
            {{"io.drover.lb.f.host", "y"}, {"io.drover.lb.f.path", "/blog"}});
  scene.expect("f", "unavailable: router e has a higher priority", false);
  scene.add("g", ProbeResult::accepted,
            {{"io.drover.lb.g.host", "x"}, {"io.drover.lb.g.priority", "900"}});
  scene.expect("b", "unavailable: router g has the same rule", false);
  scene.add("d", std::nullopt, {}).invalid = "unknown label";
  scene.expect("d", "invalid: unknown label");
}

Test(backend_probe, tells_an_open_port_from_a_closed_one) {
  const base::Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  cr_assert(socket && ::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), size) == 0);
  ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size);
  const ProbeTarget target{"a", "127.0.0.1", ntohs(address.sin_port)}, bad{"b", "no address", 1};
  cr_expect(probeServers({target, bad}) ==
            (ProbeResults{{target, ProbeResult::refused}, {bad, ProbeResult::noResponse}}));
  ::listen(socket.get(), 1);
  cr_expect(probeServers({target}).at(target) == ProbeResult::accepted);
}

Test(route_status, a_route_has_the_guard_of_a_backend_whose_definition_is_ignored) {
  StatusScene scene;
  scene.add("old", ProbeResult::accepted).created = 1;
  Served& guarded = scene.add(
      "new", ProbeResult::accepted,
      {{"io.drover.lb.shop.host", "shop.example"}, {"io.drover.lb.shop.allow", "10.0.0.0/8"}});
  guarded.created = 2;
  scene.expect("shop", "active");
  cr_expect(std::ranges::any_of(scene.plan.routes[0].steps, labels::guardsAccess));
  guarded.standing = Served::Standing::out;
  scene.expect("shop", "active");
  cr_expect(std::ranges::none_of(scene.plan.routes[0].steps, labels::guardsAccess));
}

Test(route_status, no_guard_of_a_backend_with_an_ignored_definition_is_left_out) {
  const auto routed = [](const std::string& middlewares) {
    labels::Labels all{{"traefik.http.routers.shop.rule", "Host(`shop.example`)"},
                       {"traefik.http.services.shop.loadbalancer.server.port", "80"},
                       {"traefik.http.middlewares.cdn.ipallowlist.sourcerange", "10.0.0.0/8"},
                       {"traefik.http.middlewares.vpn.ipallowlist.sourcerange", "10.9.0.0/16"}};
    all["traefik.http.routers.shop.middlewares"] = middlewares;
    return all;
  };
  for (const auto& [middlewares, guards, servers] :
       {std::tuple("cdn,vpn", 2, 2U), std::tuple("vpn", 1, 2U),
        std::tuple("authelia@file", 1, 1U)}) {
    StatusScene scene;
    scene.add("old", ProbeResult::accepted, routed("cdn")).created = 1;
    scene.add("new", ProbeResult::accepted, routed(middlewares)).created = 2;
    scene.expect("shop", "active");
    cr_expect_eq(std::ranges::count_if(scene.plan.routes[0].steps, labels::guardsAccess), guards);
    cr_expect_eq(scene.plan.routes[0].servers.size(), servers);
  }
}
