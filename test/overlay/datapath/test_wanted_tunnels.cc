// Which entries the records of all nodes ask for.

#include "overlay/datapath/wanted_tunnels.h"

#include <criterion/criterion.h>

#include "overlay/model/engine_part.h"
#include "test/overlay/network_stage.h"

using namespace overlay;
using namespace test;

namespace {

constexpr TunnelPorts ports{7947, 7948};

// Two nodes besides ours, and what their containers are.
struct Records {
  Records() { networks.emplace(network.id, network); }

  void run(char owner, const std::string& name, catalog::Endpoint endpoint,
           const char* state = "running") {
    catalog::ContainerFacts facts;
    facts.state = state;
    facts.running = facts.state == "running";
    facts.endpoints = {std::move(endpoint)};
    index.put(node(owner), name, std::move(facts), 1);
  }
  TunnelHost host(char letter, const char* mesh, const char* plain) const {
    return {node(letter), address(mesh), address(plain), &index.of(node(letter))};
  }
  Tunnel tunnel() const {
    return wantedTunnels(networks, host('c', "fd00::c", "10.0.0.3"),
                         {host('a', "fd00::a", "10.0.0.1"), host('b', "fd00::b", "10.0.0.2")},
                         ports)
        .at(tunnelName(network));
  }

  Network network = smallNetwork();
  NetworkDirectory::All networks;
  catalog::ContainerIndex index;
};

}  // namespace

Test(wanted_tunnels, lead_to_the_containers_of_other_nodes_that_run) {
  Records records;
  records.run('a', "1", {"app", "10.1.0.5", "", "02:42:0a:01:00:05"});
  records.run('a', "2", {"app", "10.1.0.6", "", ""});
  records.run('a', "3", {"app", "10.1.0.7", "", ""}, "exited");
  records.run('a', "4", {"other", "10.1.0.8", "", ""});
  records.run('c', "5", {"app", "10.1.0.9", "", ""});
  Tunnel tunnel = records.tunnel();
  cr_expect(tunnel.local == address("fd00::c") && tunnel.port == 7947 && tunnel.mtu == 1370);
  cr_expect_eq(tunnel.answers.size(), 2);
  cr_expect(tunnel.hosts.at(macOf(address("10.1.0.5"))) == address("fd00::a"));
  cr_expect(tunnel.answers.at(address("10.1.0.6")) == macOf(address("10.1.0.6")));
}

// It may send as soon as it starts, and wants answers.
Test(wanted_tunnels, lead_to_containers_that_are_about_to_start) {
  Records records;
  records.run('a', "1", {"app", "10.1.0.5", "", ""}, "created");
  cr_expect_eq(records.tunnel().answers.size(), 1);
}

Test(wanted_tunnels, containers_that_are_kept_apart_are_for_the_firewall) {
  Records records;
  records.run('a', "1", {"app", "10.1.0.5", "", ""});
  cr_expect_eq(records.tunnel().containers.size(), 1);
  records.networks.begin()->second.options = {{"com.docker.network.bridge.enable_icc", "false"}};
  cr_expect(records.tunnel().containers.empty());
}

Test(wanted_tunnels, networks_that_are_not_encrypted_go_by_the_hosts_own_addresses) {
  Records records;
  records.networks.begin()->second.encrypted = false;
  records.run('a', "1", {"app", "10.1.0.5", "", ""});
  Tunnel tunnel = records.tunnel();
  cr_expect(tunnel.local == address("10.0.0.3") && tunnel.port == 7948);
  cr_expect(tunnel.hosts.begin()->second == address("10.0.0.1"));
}

// A node may lie, and take the traffic of others' containers.
Test(wanted_tunnels, a_node_is_believed_of_its_own_addresses_only) {
  Records records;
  records.run('b', "1", {"app", "10.1.0.5", "", ""});
  records.run('b', "2", {"app", "10.1.0.1", "", ""});
  records.run('a', "3", {"app", "10.1.0.1", "", ""});
  records.run('a', "4", {"app", "10.9.0.5", "", ""});
  records.run('a', "5", {"app", "nonsense", "", "03:00:00:00:00:01"});
  cr_expect(records.tunnel().hosts.empty() && records.tunnel().answers.empty());
  records.networks.begin()->second.fixed.emplace(address("10.1.0.5"), node('b'));
  cr_expect_eq(records.tunnel().hosts.size(), 1);
}

// Halves of a split cluster have each made one.
Test(wanted_tunnels, of_two_networks_with_one_name_each_host_has_the_one_that_it_says) {
  Records records;
  Network other = records.network;
  other.id = "2" + std::string(63, '0');
  other.vni++;
  records.networks.emplace(other.id, other);
  records.run('a', "1", {"app", "10.1.0.5", "", ""});
  TunnelHost elsewhere = records.host('a', "fd00::a", "10.0.0.1");
  auto countIn = [&](const Network& network) {
    return wantedTunnels(records.networks, records.host('c', "fd00::c", "10.0.0.3"), {elsewhere},
                         ports)
        .at(tunnelName(network))
        .hosts.size();
  };
  cr_expect(countIn(records.network) == 0 && countIn(other) == 0, "it has not said");
  elsewhere.parts = {other.id};
  cr_expect(countIn(records.network) == 0 && countIn(other) == 1);
}

// What a host passes on for a service comes from its own address there.
Test(wanted_tunnels, hosts_that_pass_on_for_services_are_reached) {
  Records records;
  Network& network = records.networks.begin()->second;
  network.hostIps = {{node('a'), address("10.1.0.253")}, {node('c'), address("10.1.0.252")}};
  network.virtualIps = {{"web", address("10.1.0.251")}};
  Tunnel tunnel = records.tunnel();
  Mac mac = tunnel.answers.at(address("10.1.0.253"));
  cr_expect(tunnel.answers.size() == 1 && tunnel.hosts.at(mac) == address("fd00::a"));
  cr_expect(tunnel.ownIps == (std::set{address("10.1.0.252"), address("10.1.0.251")}));
  cr_expect(tunnel.mac != mac && (tunnel.mac[0] & 1) == 0);
}

Test(wanted_tunnels, the_routed_path_leads_only_to_nodes_that_accept_it) {
  Records records;
  Network& network = records.networks.begin()->second;
  network.blocks.emplace(1, node('b'));
  network.fixed.emplace(address("10.1.0.9"), node('b'));
  records.run('a', "1", {"app", "10.1.0.5", "", ""});
  records.run('b', "2", {"app", "10.1.0.17", "", ""});
  TunnelHost self = records.host('c', "fd00::c", "10.0.0.3");
  std::vector others{records.host('a', "fd00::a", "10.0.0.1"),
                     records.host('b', "fd00::b", "10.0.0.2")};
  self.acceptsRouted = others[0].acceptsRouted = true;
  const auto routed = [&](uint32_t mtu = 1440) {
    KernelPlan plan;
    plan.meshMtu = mtu;
    plan.meshAddresses = {{address("169.254.200.3"), 18}};
    plan.tunnels = wantedTunnels(records.networks, self, others, ports);
    addRoutedPath(plan, records.networks, self, others);
    return plan.tunnels.begin()->second.routed;
  };
  cr_expect(routed().targets.size() == 1 && routed().targets.contains(address("10.1.0.5")));
  const std::set blocks{subnet("10.1.0.9/32"), subnet("10.1.0.16/28")};
  cr_expect(routed().blocks.at(address("fd00::b")) == blocks);
  cr_expect(routed(1300).targets.empty(), "the path is narrower than the network");
  self.acceptsRouted = false;
  cr_expect(routed().targets.empty(), "this node has the kernel's WireGuard");
  network.options["com.docker.network.bridge.enable_icc"] = "false";
  cr_expect(routed().subnets.empty());
  network.options.clear();
  network.pools.front().subnet = subnet("169.254.201.0/24");
  cr_expect(routed().blocks.empty(), "the subnet is part of the mesh");
}
