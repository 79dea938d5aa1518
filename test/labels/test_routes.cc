// What containers ask of balancing, in all dialects.

#include "labels/routes.h"

#include <criterion/criterion.h>

#include <string>
#include <utility>

#include "labels/decode.h"
#include "labels/problem.h"

using namespace labels;

namespace {

RouteSource source(Labels labels, std::vector<std::string> env = {}) {
  return {std::move(labels), std::move(env), {80, 443}, "web_1"};
}

std::string problemOf(Labels labels) {
  try {
    routesOf(source(std::move(labels)));
  } catch (const Problem& problem) {
    return problem.message();
  }
  return "none";
}

bool has(const std::string& text, const char* part) {
  return text.find(part) != text.npos;
}

}  // namespace

Test(routes, traefik_labels_need_not_say_all) {
  Routes enabled = routesOf(source({{"traefik.enable", "true"}}));
  cr_assert_eq(enabled.routers.size(), 1);
  cr_expect_eq(enabled.routers[0].rule, "Host(`web-1`)");
  cr_expect_eq(enabled.routers[0].service, "web-1");
  cr_expect_eq(enabled.services[0].port, 80);
  Labels compose = {{"com.docker.compose.project", "shop"},
                    {"com.docker.compose.service", "web"},
                    {"traefik.http.services.app.loadbalancer.server.port", "8080"}};
  Routes ofService = routesOf(source(compose));
  cr_assert_eq(ofService.routers.size(), 1);
  cr_expect_eq(ofService.routers[0].rule, "Host(`web-shop`)");
  cr_expect_eq(ofService.routers[0].service, "app");
  cr_expect_eq(ofService.services[0].port, 8080);
  cr_expect(
      routesOf(source({{"traefik.enable", "false"}, {"traefik.http.routers.a.rule", "Host(`a`)"}}))
          .empty());
  cr_expect(routesOf(source({{"traefik.docker.network", "x"}, {"other", "y"}})).empty());
}

Test(routes, traefik_routers_services_and_middlewares) {
  Routes routes = routesOf(source({
      {"traefik.http.routers.Shop.rule", "Host(`a`) && PathPrefix(`/api`)"},
      {"traefik.http.routers.Shop.entryPoints", "web, websecure"},
      {"traefik.http.routers.Shop.tls", "true"},
      {"traefik.http.routers.Shop.middlewares", "strip@docker,auth"},
      {"traefik.http.services.shop.loadbalancer.server.port", "8080"},
      {"traefik.http.services.shop.loadbalancer.sticky.cookie.httpOnly", "true"},
      {"traefik.http.middlewares.strip.stripprefix.prefixes", "/api,/v1"},
      {"traefik.http.middlewares.auth.basicauth.users", "ann:$2y$05$abc"},
      {"traefik.http.middlewares.old.basicauth.users", "bob:$apr1$abc$def"},
      {"traefik.http.middlewares.far.digestauth.users", "ann:traefik:abc"},
  }));
  cr_assert_eq(routes.routers.size(), 1);
  const Router& router = routes.routers[0];
  cr_expect(router.isTls && router.priority == 31);
  cr_expect(router.entries == (std::vector<std::string>{"web", "websecure"}));
  cr_expect(router.middlewares == (std::vector<std::string>{"strip", "auth"}));
  cr_expect_eq(routes.services[0].cookie.name, "_shop");
  cr_expect(routes.services[0].cookie.isHttpOnly);
  for (const Middleware& each : routes.middlewares) {
    // What guards access and cannot be had is not left out.
    bool isRefused = each.steps[0].kind == Step::Kind::refuse;
    cr_expect_eq(isRefused, each.name == "old" || each.name == "far", "%s", each.name.c_str());
  }
}

Test(routes, whom_to_ask_whether_a_request_may_pass) {
  auto asked = [](const std::string& address) {
    Routes routes = routesOf(
        source({{"traefik.http.middlewares.a.forwardauth.address", address},
                {"traefik.http.middlewares.a.forwardauth.trustForwardHeader", "true"},
                {"traefik.http.middlewares.a.forwardauth.authResponseHeaders", "Remote-User, X"}}));
    cr_expect(routes.warnings.empty() && routes.middlewares.at(0).steps.size() == 1);
    return routes.middlewares.at(0).steps.at(0);
  };
  using Words = std::vector<std::string>;
  cr_expect(asked("http://authelia:9091/api/verify?rd=https://a.example/").words ==
            (Words{"http", "authelia", "9091", "/api/verify?rd=https://a.example/", "",
                   "Remote-User,X"}));
  cr_expect(asked("https://a.example").words ==
            (Words{"https", "a.example", "443", "/", "", "Remote-User,X"}));
  for (const char* bad : {"", "auth", "ftp://a", "http://", "http://a:0", "http://a:99999/",
                          "http://a:b", "http://:80/", "http://a/ b"})
    cr_expect(has(problemOf({{"traefik.http.middlewares.a.forwardauth.address", bad}}), "address"),
              "%s", bad);
}

Test(routes, what_has_no_effect_is_said) {
  Routes routes = routesOf(source({{"traefik.http.routers.a.rule", "Host(`a`)"},
                                   {"traefik.http.routers.a.observability.metrics", "true"},
                                   {"traefik.tls.stores.default.x", "y"}}));
  cr_assert_eq(routes.warnings.size(), 2);
  cr_expect(has(routes.warnings[0] + routes.warnings[1], "observability.metrics: has no effect"));
}

Test(routes, what_cannot_be_read_is_refused) {
  cr_expect_eq(problemOf({{"traefik.http.routers.a.rule", "Host(`a`"}}),
               "traefik.http.routers.a.rule: at 9: a ) is missing");
  cr_expect(has(problemOf({{"traefik.enable", "maybe"}}), "not true or false"));
  cr_expect(has(problemOf({{"traefik.http.services.a.loadbalancer.server.port", "99999"}}),
                "not a port"));
  cr_expect(has(problemOf({{"traefik.http.routers.a.rule", "Host(`a`)"},
                           {"traefik.http.middlewares.b.addprefix.prefix", "/x\nuser root"}}),
                "control characters"));
  cr_expect(has(problemOf({{"io.drover.lb.web.hots", "a"}}), "io.drover.lb.web.host"));
  cr_expect(has(problemOf({{"io.drover.lb.host", "a"}}), "NAME.OPTION"));
  cr_expect(has(problemOf({{"io.drover.lb.web.weight", "300"}}), "0 to 256"));
  Decoded decoded = decode(R"({"Labels":{"io.drover.lb.web.port":"x"}})", {"", true});
  cr_expect(decoded.problem.has_value());
  // Where another proxy goes by them they are not ours to judge.
  cr_expect_not(decode(R"({"Labels":{"traefik.http.routers.a.rule":"x"}})").problem.has_value());
}

Test(routes, own_labels) {
  Routes routes = routesOf(source({{"io.drover.lb.web.host", "a.example, *.b.example"},
                                   {"io.drover.lb.web.path", "/api"},
                                   {"io.drover.lb.web.port", "443"},
                                   {"io.drover.lb.web.strip", "true"},
                                   {"io.drover.lb.web.tls", "redirect"},
                                   {"io.drover.lb.web.sticky", "true"},
                                   {"com.docker.compose.project", "shop"},
                                   {"com.docker.compose.service", "web"}}));
  cr_assert_eq(routes.routers.size(), 2);
  cr_expect_eq(routes.routers[0].name, "shop/web-to-https");
  const Router& router = routes.routers[1];
  cr_expect(router.isTls && router.name == "shop/web" && router.service == "shop/web");
  cr_expect_eq(router.any.size(), 2);
  cr_expect_eq(router.any[0].size(), 2);
  cr_expect_eq(routes.services[0].port, 443);
  Routes exposesNone = routesOf({{{"io.drover.lb.web.host", "a"}}, {}, {}, "web"});
  cr_expect_eq(exposesNone.services[0].port, 80);
  cr_expect_eq(routes.services[0].cookie.name, "drover");
}

Test(routes, of_nginx_proxy) {
  Routes routes = routesOf(source(
      {}, {"VIRTUAL_HOST=a.example, ~^b\\d+$", "VIRTUAL_PATH=/x/", "VIRTUAL_DEST=/", "PATH=/bin"}));
  cr_assert_eq(routes.routers.size(), 2);
  cr_expect_eq(routes.routers[0].name, "a.example/x/");
  cr_expect(routes.routers[0].prefersTls);
  cr_expect_gt(routes.routers[0].priority, routes.routers[1].priority);
  cr_expect_eq(routes.services[0].port, 80, "it exposes several");
  cr_expect(routesOf(source({}, {"VIRTUAL_PORT=80"})).empty());
}

Test(routes, of_nginx_proxy_with_several_ports) {
  const std::string yaml =
      "a.example:\n  \"/\":\n    port: 9000\n  \"/api/\":\n    port: \"9001\"\n    dest: \"/\"\n"
      "console.a.example:\n";
  Routes routes =
      routesOf(source({}, {"VIRTUAL_HOST_MULTIPORTS=" + yaml, "VIRTUAL_HOST=other.example"}));
  cr_assert_eq(routes.routers.size(), 3);
  std::string ports;
  for (const RoutedService& each : routes.services)
    ports += each.name + " " + std::to_string(each.port) + ", ";
  cr_expect_eq(ports, "a.example/ 9000, a.example/api/ 9001, console.a.example/ 80, ");
  cr_expect_eq(routes.middlewares.size(), 1, "one path is another one there");
  for (const char* wrong : {"x", "[a]", "a: *b", "a: {b: c"}) {
    Routes none = routesOf(source({}, {std::string("VIRTUAL_HOST_MULTIPORTS=") + wrong}));
    cr_expect(none.routers.empty() && none.warnings.size() == 1, "%s", wrong);
  }
}

Test(routes, say_for_which_names_they_want_certificates) {
  const std::vector<std::string> both{"example.com", "*.example.com"};
  const std::string label = "traefik.http.routers.a.tls.domains[0].";
  Routes listed =
      routesOf(source({{label + "main", "example.com"}, {label + "sans", "*.Example.com"}}));
  cr_assert_eq(listed.routers.size(), 1);
  cr_expect(listed.routers[0].isTls && listed.routers[0].domains == both);
  Routes own = routesOf(source({{"io.drover.lb.a.host", "example.com,*.example.com,example.*"}}));
  cr_expect(own.routers.at(0).domains == both, "nobody has all that begin so");
  cr_expect(has(problemOf({{label + "main", "--config"}, {label + "sans", "a b"}}),
                "is not a host name"));
}

Test(routes, servers_outside_have_a_url_without_a_path) {
  RoutedService service =
      routesOf(source({{"io.drover.lb.a.url", "https://[2001:DB8::1]/"}})).services.at(0);
  cr_expect(service.host == "2001:db8::1" && service.port == 443 && service.scheme == "https");
  for (const char* bad : {"", "a", "ftp://a", "http://", "http://a:0", "http://a/b", "http://a)"})
    cr_expect(has(problemOf({{"io.drover.lb.a.url", bad}}), "is not a URL"), "%s", bad);
}

Test(routes, timeouts_apply_to_a_route_or_to_the_traefik_router_of_that_name) {
  const Routes own =
      routesOf(source({{"io.drover.lb.a.host", "x"}, {"io.drover.lb.a.response-timeout", "90s"}}));
  cr_expect_eq(own.services.at(0).responseTimeout.count(), 90'000);
  cr_expect_eq(own.services.at(0).idleTimeout.count(), 0);
  const Routes traefik = routesOf(source(
      {{"traefik.http.routers.a.rule", "Host(`x`)"}, {"io.drover.lb.a.idle-timeout", "1h"}}));
  cr_assert_eq(traefik.routers.size(), 1);
  cr_expect_eq(traefik.services.at(0).idleTimeout.count(), 3'600'000);
  cr_expect(has(problemOf({{"io.drover.lb.a.idle-timeout", "1h"}}), "no route is named"));
  for (const char* bad : {"soon", "-1s", "577h"})
    cr_expect(has(problemOf({{"io.drover.lb.a.idle-timeout", bad}}), "is not a duration"), "%s",
              bad);
}

Test(routes, a_misspelled_guard_refuses_and_an_option_without_effect_does_not) {
  const auto stepsOf = [](const std::string& option) {
    const Labels given{{"traefik.http.middlewares.m." + option, "x"}};
    return routesOf({given, {}, {}, "web"}).middlewares.at(0).steps;
  };
  for (const char* each :
       {"basic-auth.users", "basic.users", "chain.middleware", "chian.middlewares"})
    cr_expect(stepsOf(each).at(0).kind == Step::Kind::refuse, "%s", each);
  for (const char* each : {"errors.service", "circuitbreaker.expression", "inflightreq.amount"})
    cr_expect(stepsOf(each).empty(), "%s", each);
}

Test(routes, a_health_check_for_another_port_is_not_sent) {
  for (const std::string port : {"8080", "9090"}) {
    const Labels given{{"traefik.http.services.web.loadbalancer.server.port", "8080"},
                       {"traefik.http.services.web.loadbalancer.healthcheck.path", "/health"},
                       {"traefik.http.services.web.loadbalancer.healthcheck.port", port}};
    const Routes routes = routesOf({given, {}, {}, "web"});
    cr_expect_eq(routes.services.at(0).check.path.empty(), port == "9090");
    cr_expect_eq(routes.warnings.size(), port == "9090" ? 1 : 0);
  }
}

Test(routes, a_redirect_to_https_names_the_port_that_the_route_gives) {
  for (const auto& [entry, port] :
       {std::pair("8443/tls", "8443"), {"8443/tls,443/tls", ""}, {"websecure", ""}}) {
    const Routes routes = routesOf({{{"io.drover.lb.web.entry", entry},
                                     {"io.drover.lb.web.host", "a"},
                                     {"io.drover.lb.web.tls", "redirect"}},
                                    {},
                                    {},
                                    "web"});
    cr_expect_eq(routes.middlewares.at(0).steps.at(0).words.at(1), port, "%s", entry);
  }
}

Test(routes, a_middleware_adds_no_default_router_with_the_name_of_an_own_route) {
  const Routes routes = routesOf(source({{"io.drover.lb.web-1.host", "a.test"},
                                         {"traefik.http.middlewares.small.compress", "true"}}));
  cr_assert_eq(routes.routers.size(), 1);
  cr_expect_eq(routes.routers[0].any.at(0).at(0).value, "a.test");
  cr_expect_eq(routes.middlewares.size(), 1);
}
