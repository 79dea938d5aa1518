// Which addresses processes of a host ask from the host's own one.

#include "overlay/kernel/host_routes.h"

#include <criterion/criterion.h>

#include <string>

#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;
using test::node;

Test(host_routes, lead_to_what_other_nodes_have) {
  Network network = test::smallNetwork();  // where node a has the first 16 addresses
  network.blocks.emplace(1, node('b'));
  network.fixed = {{address("10.1.0.99"), node('b')}, {address("10.1.0.98"), node('a')}};
  auto routesOf = [&] {
    std::string all;
    for (const auto& [to, route] : hostRoutes({{network.id, network}}, node('a')))
      all += to.text() + " from " + route.source.text() + ";";
    return all;
  };
  cr_expect_eq(routesOf(), "");
  network.hostIps = {{node('a'), address("10.1.0.254")}, {node('b'), address("10.1.0.253")}};
  cr_expect_eq(routesOf(), "10.1.0.16/28 from 10.1.0.254;10.1.0.99/32 from 10.1.0.254;");
}
