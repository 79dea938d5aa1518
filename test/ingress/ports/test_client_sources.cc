// Which connections to published ports keep their source address.

#include "ingress/ports/client_sources.h"

#include <criterion/criterion.h>

#include "overlay/kernel/client_tunnel.h"
#include "test/overlay/network_stage.h"

using test::address;
using test::node;

Test(client_sources, only_nodes_that_both_have_the_tunnel_use_it) {
  std::map<cluster::NodeId, overlay::MeshFacts> nodes;
  nodes[node('a')] = {.publicKey = {},
                      .nextPublicKey = {},
                      .routes = {},
                      .addressV4 = address("169.254.200.1"),
                      .clients = {true}};
  nodes[node('b')] = nodes[node('a')];
  nodes[node('b')].addressV4 = address("169.254.200.2");
  // A node without the tunnel.
  nodes[node('c')] = *overlay::decodeMeshFacts(R"({"mtu":1500,"addressV4":"169.254.200.3"})");
  const auto destination = [&](char from, const char* to, bool keepsSource = true) {
    ingress::Targets targets;
    targets.keepsSource = keepsSource;
    return destinationOf(ingress::clientSources(nodes, node(from), "id", {}), targets, address(to))
        .text();
  };
  cr_expect_eq(destination('a', "169.254.200.2"), "169.254.72.2");
  cr_expect_eq(destination('a', "169.254.200.2", false), "169.254.200.2");
  cr_expect_eq(destination('a', "169.254.200.3"), "169.254.200.3");
  cr_expect_eq(destination('c', "169.254.200.2"), "169.254.200.2");
  cr_expect_eq(destination('a', "172.17.0.2"), "172.17.0.2");
}

Test(client_sources, a_tunnel_address_leads_back_to_its_mesh_address) {
  const overlay::Address self = address("fd12:3456:789a::1");
  for (const char* each : {"169.254.192.1", "169.254.255.254", "fd12:3456:789a:0:ffff::2"})
    cr_expect(meshAddressBehind(clientTunnelAddress(address(each)), self) == address(each));
  for (const char* each : {"169.254.169.254", "10.0.0.1", "fd00:0:0:1::2", "fd12:3456:789a::2"})
    cr_expect(meshAddressBehind(address(each), self) == address(each), "%s", each);
}
