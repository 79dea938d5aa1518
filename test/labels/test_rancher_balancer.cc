// Rancher's balancers, as Compose asks for their containers.

#include "labels/rancher_balancer.h"

#include <criterion/criterion.h>

#include <string>

#include "labels/problem.h"

namespace {

// "RULE ENTRY > TARGET:PORT; " for each route, or what is wrong.
std::string balanced(const std::string& label, const std::string& value) {
  docker::CreateRequest request(R"({"Image":"rancher/load-balancer-service:1",
      "Labels":{"com.docker.compose.project":"shop"},"HostConfig":{"Links":["shop-web-1:web"],
      "PortBindings":{"8/tcp":[{"HostPort":"80"},{"HostPort":"81"},
                               {"HostIp":"127.0.0.1","HostPort":"82"}]}}})");
  request.setLabel("io.rancher." + label, value);
  labels::keepPseudoContainer(request);
  cr_expect(docker::CreateRequest(request.body()).portBindings().empty());
  std::string text;
  try {
    const labels::Routes routes = labels::routesOf(labels::routeSource(request, "lb"));
    for (size_t i = 0; i < routes.routers.size(); i++)
      text += routes.routers[i].rule + " " + routes.routers[i].entries.at(0) + " > " +
              routes.services[i].target.name + ":" + std::to_string(routes.services[i].port) + "; ";
  } catch (const labels::Problem& problem) {
    text = problem.what;
  }
  return text;
}

}  // namespace

Test(rancher_balancer, ports_links_and_labels_become_routes) {
  const char* cases[][3] = {
      {"lb_service.target", "any", ":80 80 > shop/web:8; :81 81/tcp > shop/web:8; "},
      {"loadbalancer.ssl.ports", "81", ":80 80 > shop/web:8; :81 81/tls > shop/web:8; "},
      {"loadbalancer.target.web", "9", ":80 80 > shop/web:9; :81 81/tcp > shop/web:9; "},
      {"loadbalancer.target.web", "81/x", ":81/x 81 > shop/web:8; "},
      {"loadbalancer.target.shop/web", "a1.b:80/x=9", "a1.b:80/x 80 > shop/web:9; "},
      {"loadbalancer.target.web", "a=b", "\"a=b\" does not have the form HOST:PORT/PATH=PORT"},
      {"lb_config", R"({"port_rules":[{"source_port":81,"protocol":"udp","service":"a"}]})",
       ":81 81/udp > shop/a:81; "},
      {"lb_config", R"({"port_rules":[{"source_port":82,"service":"a"}]})", ""},
      {"lb_config", R"({"port_rules":[{"source_port":80,"path":"/\n"}]})",
       "contains control characters"},
      {"lb_config", R"({"port_rules":[1]})", "\"0\" is not a port"},
      {"lb_config", "[", "is not a JSON object with port_rules"},
  };
  for (const auto& [label, value, expected] : cases) {
    const std::string got = balanced(label, value);
    cr_expect_eq(got, expected, "%s: %s", value, got.c_str());
  }
}
