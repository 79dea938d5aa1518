// Which settings of a user's own proxy the load balancer would lose.

#include "ingress/routing/proxy_guards.h"

#include <criterion/criterion.h>

Test(proxy_guards, passwords_count_only_in_a_proxy) {
  const auto count = [](const std::string& image, const std::string& target) {
    return ingress::proxyGuardsOf(R"({"Image":")" + image + R"(","Mounts":[{"Destination":")" +
                                  target +
                                  R"("},{"Destination":"/etc/nginx/htpasswd/a.example"}]})")
        .size();
  };
  cr_expect_eq(count("own-build", "/tmp/docker.sock"), 1);
  cr_expect_eq(count("nginxproxy/nginx-proxy:1.6", "/etc/nginx/certs"), 1);
  cr_expect_eq(count("nginx", "/etc/nginx/certs"), 0);
}

Test(proxy_guards, only_the_middlewares_of_an_entry_point_count) {
  cr_expect_eq(
      ingress::proxyGuardsOf(
          R"({"Command":"/entrypoint.sh --entryPoints.web.address=:80 --entryPoints.web.http.middlewares=auth@file"})")
          .size(),
      1);
  for (const char* each :
       {R"({"Command":"a","Labels":{"traefik.http.middlewares.a.compress":"true"}})",
        R"({"Command":7,"Mounts":"/etc/nginx/htpasswd"})", "/etc/nginx/htpasswd", ""})
    cr_expect(ingress::proxyGuardsOf(each).empty(), "%s", each);
}

Test(proxy_guards, routes_stay_closed_until_each_guard_is_accepted) {
  const ingress::ProxyGuards guards =
      ingress::decodeProxyGuards(R"([{"Guard":"first","Accepted":true},{"Guard":"second"}])");
  cr_expect(ingress::whyClosed(guards).contains("apply second,"));
  cr_expect(ingress::decodeProxyGuards(ingress::encodeProxyGuards(guards)) == guards);
  cr_expect(ingress::whyClosed({{"first", true}}).empty());
  cr_expect(ingress::decodeProxyGuards("{").empty());
}

Test(proxy_guards, a_router_may_depend_on_the_tls_of_the_proxy) {
  const auto count = [](const std::string& option, const std::string& value, bool hasTlsPort) {
    ingress::AllServed all;
    all["a"].routes = labels::routesOf({{{"traefik.http.routers.a.rule", "Host(`a.example`)"},
                                         {"traefik.http.routers.a." + option, value}},
                                        {},
                                        {80},
                                        "a"});
    const ingress::BalancePlan plan = ingress::balancePlan(
        all, {{"web", 80}, {"websecure", 443, ingress::Entry::Kind::tls}}, {80, 443}, {});
    return ingress::proxyGuardsOf(plan, hasTlsPort).size();
  };
  cr_expect_eq(count("tls.options", "mtls@file", false), 1);
  cr_expect_eq(count("priority", "1", true), 1);
  cr_expect_eq(count("priority", "1", false), 0);
  cr_expect_eq(count("tls", "true", true), 0);
  cr_expect_eq(count("entrypoints", "websecure", true), 0);
}
