// Who answers at the virtual address of a service.

#include "ingress/ports/virtual_ips.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/command.h"
#include "overlay/kernel/nftables.h"
#include "test/node_id.h"
#include "test/overlay/network_stage.h"

using namespace ingress;
using namespace test;

namespace {

const overlay::Address webIp = address("10.1.0.251"), idleIp = address("10.1.0.250");
const std::set<cluster::NodeId> bothHosts{node('a'), node('b')};

overlay::NetworkDirectory::All networkOfServices() {
  overlay::Network network = smallNetwork();
  network.blocks.emplace(1, node('b'));
  network.hostIps = {{node('a'), address("10.1.0.253")}, {node('b'), address("10.1.0.252")}};
  network.virtualIps = {{"web", webIp}, {"idle", idleIp}};
  return {{network.id, network}};
}

ServiceTask taskOf(char host, const char* ip, bool isWell = true) {
  return {node(host), "web", isWell, false, {{"app", address(ip)}}};
}

const ServiceTasks webTasks{{"1", taskOf('a', "10.1.0.2")},
                            {"2", taskOf('b', "10.1.0.18")},
                            {"3", taskOf('b', "10.1.0.19", false)},
                            {"4", taskOf('b', "10.1.0.3")}};  // which is not its node's

VirtualNetworks shownTo(char host, const std::set<cluster::NodeId>& up = bothHosts) {
  return virtualNetworks(networkOfServices(), webTasks, node(host), up);
}

}  // namespace

Test(virtual_ips, lead_to_tasks_that_are_well) {
  VirtualNetworks all = shownTo('a');
  const VirtualService* service = find(all, webIp);
  cr_assert(service);
  cr_expect(service->tasks == (std::map<overlay::Address, uint32_t>{{address("10.1.0.2"), 1},
                                                                    {address("10.1.0.18"), 1}}));
  cr_expect_eq(service->standing.size(), 3);
  cr_expect_eq(find(shownTo('a', {node('a')}), webIp)->tasks.size(), 1, "one host is down");
  cr_expect_eq(find(shownTo('a', {}), webIp)->tasks.size(), 2, "there is no better one");
  cr_expect(shownTo('c').empty(), "it has no address to pass it on from");
}

Test(virtual_ips, lead_to_a_clone_that_answers_for_its_service) {
  ServiceTasks tasks = webTasks;
  tasks["5"] = {node('a'), "clone", true, false, {{"app", address("10.1.0.5")}}};
  ServiceAnswerers answerers{{"web", {{"web", 100}, {"clone", 0}}}};
  auto shown = [&] {
    return *find(virtualNetworks(networkOfServices(), tasks, node('a'), bothHosts, answerers),
                 webIp);
  };
  cr_expect_eq(shown().tasks.size(), 2);
  cr_expect_eq(shown().standing.size(), 4, "connections to either may go on");
  answerers["web"] = {{"web", 0}, {"clone", 100}};
  cr_expect(shown().tasks == (std::map<overlay::Address, uint32_t>{{address("10.1.0.5"), 1}}));
  cr_expect_eq(shown().standing.size(), 4);
  answerers["web"] = {{"web", 80}, {"clone", 20}};
  std::map<overlay::Address, uint32_t> both = shown().tasks;
  cr_expect_eq(both.size(), 3);
  cr_expect_eq(both[address("10.1.0.2")], 2 * both[address("10.1.0.5")], "80 of 2, and 20 of 1");
}

Test(virtual_ips, the_kernel_takes_their_rules) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  VirtualNetworks all = shownTo('a');
  overlay::RuleTables done;
  overlay::putTables(portRules({}, {}, {}, rulesOf(all)), done);
  std::string rules = base::runCommand({"nft", "list", "ruleset"}).out;
  for (const char* part :
       {"numgen random mod 2 < 1 dnat to 10.1.0.2\n\t\tdnat to 10.1.0.18\n", "snat to 10.1.0.253",
        "ip daddr 10.1.0.250 meta l4proto { tcp, udp } ct state new",
        "ip daddr 10.1.0.251 ip saddr 10.1.0.0/24 goto vip_10_1_0_251"})
    cr_expect_neq(rules.find(part), rules.npos, "%s\n%s", part, rules.c_str());
  all.begin()->second.services.at(webIp).isChosenBySource = true;
  all.begin()->second.services.at(webIp).tasks[address("10.1.0.18")] = 3;
  overlay::putTables(portRules({}, {}, {}, rulesOf(all)), done);
  rules = base::runCommand({"nft", "list", "ruleset"}).out;
  cr_expect_neq(rules.find("jhash ip saddr mod 4"), rules.npos, "%s", rules.c_str());
  cr_expect_neq(rules.find("< 1 dnat to 10.1.0.2\n\t\tdnat to 10.1.0.18\n"), rules.npos, "%s",
                rules.c_str());
}

Test(virtual_ips, connections_end_with_their_task) {
  VirtualNetworks all = shownTo('a');
  const VirtualService& service = *find(all, webIp);
  auto flow = [](const char* protocol, const char* answers, bool isAnswered = true) {
    return Flow{{32, protocol, 80}, address(answers), isAnswered, webIp};
  };
  cr_expect_not(isStale(flow("tcp", "10.1.0.19"), service), "it may come to an end");
  cr_expect(isStale(flow("tcp", "10.1.0.19", false), service));
  cr_expect(isStale(flow("udp", "10.1.0.19"), service));
  cr_expect(isStale(flow("tcp", "10.1.0.5"), service));
  VirtualNetworks fewer = all;
  cr_expect_not(hasLostTasks(all, fewer));
  fewer.begin()->second.services.at(webIp).tasks.erase(address("10.1.0.2"));
  cr_expect(hasLostTasks(all, fewer) && !hasLostTasks(fewer, all));
}
