// Devices and entries in a real kernel: each test has a network namespace of its own, so it needs
// root.

#include "overlay/kernel/netlink.h"

#include <criterion/criterion.h>
#include <sched.h>

#include <chrono>
#include <string>

#include "base/command.h"
#include "overlay/model/engine_part.h"
#include "test/overlay/network_stage.h"

using namespace overlay;
using test::address;

namespace {

const std::string name = "drv-v0000000000";

std::string run(const std::vector<std::string>& words) {
  base::CommandResult result = base::runCommand(words);
  cr_assert_eq(result.status, 0, "%s: %s", words.back().c_str(), result.err.c_str());
  return result.out;
}

// A host with a bridge, as an engine makes one.
void enterHost() {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "these tests need root");
  run({"ip", "link", "set", "lo", "up"});
  run({"ip", "link", "add", "br0", "type", "bridge"});
  run({"ip", "link", "set", "br0", "up"});
}

Tunnels wanted(const char* local, const char* host) {
  Tunnel tunnel;
  tunnel.bridge = "br0";
  tunnel.vni = 0x800005;
  tunnel.port = 7947;
  tunnel.mtu = 1370;
  tunnel.local = address(local);
  tunnel.mac = {6, 0, 0, 0, 0, 1};
  for (const char* each : {"10.1.0.2", "10.1.0.3"}) {
    tunnel.hosts[macOf(address(each))] = address(host);
    tunnel.answers[address(each)] = macOf(address(each));
  }
  tunnel.answers[address("fd01::2")] = macOf(address("10.1.0.2"));
  return {{name, tunnel}};
}

bool isSame(const Tunnels& present, const Tunnels& other) {
  TunnelChanges changes = changesBetween(present, other);
  if (!changes.none())
    cr_log_error("%zu removed, %zu made, %zu, %zu, %zu, %zu entries", changes.removed.size(),
                 changes.made.size(), changes.lostHosts.size(), changes.lostAnswers.size(),
                 changes.hosts.size(), changes.answers.size());
  return changes.none();
}

void becomes(Netlink& netlink, const Tunnels& now) {
  for (const std::string& fault : netlink.change(changesBetween(netlink.tunnels(), now)))
    cr_expect_fail("%s", fault.c_str());
  cr_expect(isSame(netlink.tunnels(), now));
}

}  // namespace

Test(netlink, a_tunnel_becomes_what_is_wanted_and_goes) {
  enterHost();
  Netlink netlink;
  cr_expect(netlink.tunnels().empty());
  // Hosts reach each other by IPv6 within the mesh, and by either outside.
  for (auto [local, host] : {std::pair{"fd00::1", "fd00::2"}, {"10.0.0.1", "10.0.0.2"}}) {
    Tunnels tunnels = wanted(local, host);
    becomes(netlink, tunnels);
    tunnels[name].hosts.erase(macOf(address("10.1.0.3")));
    tunnels[name].answers.erase(address("10.1.0.3"));
    tunnels[name].hosts[macOf(address("10.1.0.2"))] = address(local);
    becomes(netlink, tunnels);
  }
  std::string link = run({"ip", "-details", "link", "show", name});
  for (const char* part : {"master br0", "nolearning", "proxy", "learning off", "flood off", "UP"})
    cr_expect_neq(link.find(part), link.npos, "%s: %s", part, link.c_str());
  becomes(netlink, {});
  cr_expect(netlink.tunnels().empty());
}

// As after a start of the host: what fifty others run.
Test(measured, hundreds_of_containers_elsewhere_are_known_within_a_second) {
  enterHost();
  Tunnels tunnels = wanted("fd00::1", "fd00::2");
  Tunnel& tunnel = tunnels[name];
  for (uint64_t i = 0; i < 500; i++) {
    Address container = address("10.1.1.0"), host = address("fd00::100");
    container.number += i;
    host.number += i / 10;
    tunnel.hosts[macOf(container)] = host;
    tunnel.answers[container] = macOf(container);
  }
  Netlink netlink;
  auto began = std::chrono::steady_clock::now();
  becomes(netlink, tunnels);
  std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
  cr_log_info("500 containers of others known after %.3f s", took.count());
  cr_expect_lt(took.count(), 1);
}

Test(netlink, what_others_have_changed_is_seen_and_mended) {
  enterHost();
  Tunnels tunnels = wanted("10.0.0.1", "10.0.0.2");
  auto makeSo = [&tunnels] {
    Netlink netlink;
    becomes(netlink, tunnels);
  };
  makeSo();
  const std::string mac = textOf(macOf(address("10.1.0.2")));
  const std::vector<std::string> harm[] = {
      {"ip", "link", "del", name},
      {"ip", "link", "set", name, "nomaster"},
      {"ip", "link", "set", name, "down"},
      {"ip", "neigh", "del", "10.1.0.2", "dev", name},
      {"bridge", "fdb", "del", mac, "dev", name, "dst", "10.0.0.2", "self"},
      {"bridge", "fdb", "del", mac, "dev", name, "master"},
      {"bridge", "fdb", "add", "02:42:01:02:03:04", "dev", name, "dst", "10.0.0.9", "self"},
  };
  for (const std::vector<std::string>& each : harm) {
    run(each);
    makeSo();
  }
}

Test(netlink, devices_of_others_are_left_alone) {
  enterHost();
  run({"ip", "link", "add", "vxlan7", "type", "vxlan", "id", "7", "dstport", "4789", "local",
       "10.0.0.1"});
  Netlink netlink;
  becomes(netlink, wanted("10.0.0.1", "10.0.0.2"));
  becomes(netlink, {});
  run({"ip", "link", "show", "vxlan7"});
}

Test(netlink, a_missing_bridge_is_told_and_the_rest_is_done) {
  enterHost();
  Netlink netlink;
  Tunnels tunnels = wanted("10.0.0.1", "10.0.0.2");
  Tunnel other = tunnels[name];
  other.bridge = "gone";
  other.vni++;
  tunnels["drv-v1111111111"] = other;
  std::vector<std::string> faults = netlink.change(changesBetween({}, tunnels));
  cr_assert(!faults.empty());
  cr_expect_neq(faults[0].find("there is no device gone"), std::string::npos, "%s",
                faults[0].c_str());
  cr_expect(isSame({{name, netlink.tunnels()[name]}}, wanted("10.0.0.1", "10.0.0.2")));
}

Test(netlink, routes_and_the_interface_of_an_address_are_known) {
  enterHost();
  run({"ip", "address", "add", "10.9.0.1/24", "dev", "br0"});
  run({"ip", "link", "set", "br0", "mtu", "1400"});
  Netlink netlink;
  Netlink::Interface interface = netlink.interfaceOf(address("10.9.0.1"));
  cr_expect(interface.name == "br0" && interface.mtu == 1400, "%s", interface.name.c_str());
  cr_expect(netlink.interfaceOf(address("10.9.0.2")).name.empty());
  bool isThere = false;
  for (const MeshFacts::Route& each : netlink.routes())
    isThere = isThere || (each.to.text() == "10.9.0.0/24" && each.interface == "br0");
  cr_expect(isThere);
}

// wireguard-go does what a kernel without WireGuard does not.
Test(netlink, the_mesh_has_the_addresses_that_it_is_given_and_no_others) {
  enterHost();
  run({"ip", "tuntap", "add", "drv-wg", "mode", "tun"});
  Netlink netlink;
  cr_assert(netlink.makeWireguard("drv-wg"));
  netlink.setUpMesh("drv-wg", {{address("fd00::1"), 64}}, 1440);
  const std::vector<Subnet> both{{address("fd01::1"), 64}, {address("169.254.200.1"), 18}};
  for (int twice = 0; twice < 2; twice++) netlink.setUpMesh("drv-wg", both, 1380);
  std::string shown = run({"ip", "address", "show", "drv-wg"});
  cr_expect(shown.find("fd01::1/64") != shown.npos && shown.find("fd00::1") == shown.npos &&
                shown.find("169.254.200.1/18") != shown.npos &&
                shown.find("mtu 1380") != shown.npos,
            "%s", shown.c_str());
  cr_expect_eq(run({"cat", "/proc/sys/net/ipv4/conf/drv-wg/route_localnet"}), "1\n");
  cr_expect(netlink.addresses().contains(address("169.254.200.1")));
}

Test(netlink, a_host_has_an_address_of_its_own) {
  enterHost();
  Netlink netlink;
  for (int twice = 0; twice < 2; twice++) {
    netlink.makeLocal("drv-host", {address("169.254.169.250"), address("10.1.0.9")});
    cr_expect_eq(netlink.interfaceOf(address("169.254.169.250")).name, "drv-host");
  }
  netlink.makeLocal("drv-host", {address("169.254.169.250")}, true);
  cr_expect_eq(netlink.interfaceOf(address("10.1.0.9")).name, "drv-host", "not all is known yet");
  netlink.makeLocal("drv-host", {address("169.254.169.250")});
  cr_expect_eq(netlink.interfaceOf(address("10.1.0.9")).name, "");
  netlink.removeDevice("drv-host");
  cr_expect_eq(netlink.interfaceOf(address("169.254.169.250")).name, "");
}

Test(netlink, a_bridge_sends_back_to_the_container_that_asks) {
  enterHost();
  run({"ip", "link", "add", "one", "master", "br0", "type", "veth", "peer", "name", "two"});
  Netlink netlink;
  becomes(netlink, wanted("10.0.0.1", "10.0.0.2"));
  for (int twice = 0; twice < 2; twice++) netlink.reflect({"br0"});
  auto isOn = [](const std::string& port) {
    return run({"ip", "-details", "link", "show", port}).find("hairpin on") != std::string::npos;
  };
  cr_expect(isOn("one"));
  cr_expect_not(isOn(name));
}

Test(netlink, routes_of_ours_are_those_that_are_wanted) {
  enterHost();
  run({"ip", "addr", "add", "10.1.0.1/24", "dev", "br0"});
  run({"ip", "addr", "add", "10.1.0.254/32", "dev", "lo"});
  run({"ip", "addr", "add", "10.1.0.253/32", "dev", "lo"});
  auto to = [](const char* text) { return test::subnet(text); };
  auto listed = [] { return run({"ip", "route", "show", "proto", "215"}); };
  Netlink netlink;
  HostRoutes routes = {{to("10.1.0.16/28"), {"br0", address("10.1.0.254")}},
                       {to("10.1.0.99/32"), {"br0", address("10.1.0.254")}}};
  netlink.keepRoutes(routes);
  netlink.keepRoutes(routes);
  cr_expect_eq(listed(),
               "10.1.0.16/28 dev br0 scope link src 10.1.0.254 \n"
               "10.1.0.99 dev br0 scope link src 10.1.0.254 \n");
  cr_expect(run({"ip", "route", "get", "10.1.0.20"}).find("src 10.1.0.254") != std::string::npos);
  routes.erase(to("10.1.0.99/32"));
  routes.begin()->second.source = address("10.1.0.253");
  netlink.keepRoutes({}, true);
  netlink.keepRoutes(routes);
  cr_expect_eq(listed(), "10.1.0.16/28 dev br0 scope link src 10.1.0.253 \n");
  netlink.keepRoutes({});
  cr_expect_eq(listed(), "");
  cr_expect(run({"ip", "route"}).find("10.1.0.0/24") != std::string::npos, "not ours");
}
