// Which tasks answer at a port that a service publishes.

#include "ingress/ports/service_ports.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/command.h"
#include "overlay/kernel/nftables.h"
#include "test/node_id.h"
#include "test/overlay/network_stage.h"

using namespace ingress;
using namespace test;

namespace {

const MeshHosts meshed{{node('b'), {address("169.254.200.2"), address("fd00::2")}},
                       {node('c'), {address("169.254.200.3"), address("fd00::3")}}};
const std::set<cluster::NodeId> everyone{node('a'), node('b'), node('c')};
const Port webPort{32, "tcp", 8080};

ServiceWorld serviceWorld() {
  ServiceWorld made;
  made.ports["s"] = {{webPort, 80}};
  made.tasks = {{"one", {node('a'), "s", true}},
                {"two", {node('b'), "s", true}},
                {"three", {node('b'), "s", true}},
                {"sick", {node('c'), "s", false}},
                {"other", {node('c'), "t", true}}};
  for (const char* each : {"one", "two", "three", "sick", "other"})
    made.reach[each] = {{80, static_cast<uint16_t>(61'000 + each[0])}};
  return made;
}

Targets answering(const ServiceWorld& from, const std::set<cluster::NodeId>& up = everyone) {
  SharedPorts ports;
  PortHolders holders;
  const MeshPorts own{{61'000 + 'o', {address("10.0.0.2"), 80}}};
  addServicePorts(from, node('a'), up, meshed, own, ports, holders);
  return ports[webPort];
}

}  // namespace

Test(service_ports, all_tasks_that_are_well_answer) {
  ServiceWorld from = serviceWorld();
  Targets targets = answering(from);
  cr_expect(targets.tasks ==
                (std::map<MeshTarget, uint32_t>{{{address("10.0.0.2"), 80}, 1},
                                                {{address("169.254.200.2"), 61'000 + 't'}, 1}}),
            "two on one host here have one number, which is the test's doing");
  cr_expect(targets.here && targets.others == std::set<cluster::NodeId>{node('b')});
  from.reach["three"] = {{80, 62'000}};
  cr_expect_eq(answering(from).tasks.size(), 3);
  from.reach.erase("two");
  cr_expect_eq(answering(from).tasks.size(), 2, "there is no way yet");
}

Test(service_ports, hosts_that_are_down_are_asked_if_there_is_no_other) {
  ServiceWorld from = serviceWorld();
  cr_expect(answering(from, {node('a')}).others.empty());
  from.tasks.erase("one");
  cr_expect(answering(from, {node('a')}).others == std::set<cluster::NodeId>{node('b')});
}

Test(service_ports, a_clone_answers_for_its_service) {
  ServiceWorld from = serviceWorld();
  from.answerers["s"] = {{"s", 0}, {"t", 100}};
  SharedPorts ports;
  PortHolders holders;
  addServicePorts(from, node('a'), everyone, meshed, {}, ports, holders);
  const MeshTarget clone{address("169.254.200.3"), 61'000 + 'o'};
  cr_expect(ports[webPort].tasks == (std::map<MeshTarget, uint32_t>{{clone, 1}}));
  cr_expect(holders[webPort] == (std::set{node('b'), node('c')}), "connections to others go on");
  from.answerers["s"] = {{"s", 50}, {"t", 50}};
  Targets both = answering(from);
  cr_expect_eq(both.tasks.size(), 3);
  cr_expect_eq(both.tasks[clone], 50'000);
  const MeshTarget own{address("10.0.0.2"), 80};
  cr_expect_eq(both.tasks[own], 25'000, "one of two");
}

Test(service_ports, connections_end_with_their_task) {
  ServiceWorld from = serviceWorld();
  const Port udp{32, "udp", 8080};
  from.ports["s"].push_back({udp, 80});
  auto holders = [&](const std::set<cluster::NodeId>& up) {
    SharedPorts ports;
    PortHolders holders;
    addServicePorts(from, node('a'), up, meshed, {}, ports, holders);
    return holders;
  };
  const std::set both{node('b'), node('c')};
  cr_expect(holders(everyone)[webPort] == both, "the sick one is perhaps being stopped");
  cr_expect(holders(everyone)[udp] == std::set{node('b')}, "which has no end that one could see");
  cr_expect(holders({node('a'), node('c')})[webPort] == both, "it may be a droverd alone");
  from.tasks.erase("sick");
  cr_expect(holders(everyone)[webPort] == std::set{node('b')});
}

Test(service_ports, a_task_is_known_by_where_it_was_asked) {
  const Reach reach{{80, 61'000}, {443, 61'001}};
  const MeshPorts own{{61'000, {address("10.0.0.2"), 80}}};
  auto targets = [&](char host) {
    return targetsOf({node(host), "s", true}, reach, node('a'), meshed, own);
  };
  cr_expect(targets('a') == (std::set<MeshTarget>{{address("10.0.0.2"), 80}}));
  cr_expect(targets('b') == (std::set<MeshTarget>{{address("169.254.200.2"), 61'000},
                                                  {address("169.254.200.2"), 61'001}}));
  cr_expect(targets('d').empty(), "it is in no mesh");
}

Test(service_ports, a_container_that_publishes_the_port_keeps_it) {
  SharedPorts ports{{webPort, {false, {node('c')}}}};
  PortHolders holders;
  addServicePorts(serviceWorld(), node('a'), everyone, meshed, {}, ports, holders);
  cr_expect(ports.at(webPort) == (Targets{false, {node('c')}}));
}

Test(service_ports, the_kernel_takes_their_rules) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  SharedPorts ports;
  for (const char* protocol : {"tcp", "udp"})
    ports[{32, protocol, 8080}] = {
        true,
        {node('b')},
        {{{address("10.0.0.2"), 80}, 1}, {{address("169.254.200.2"), 61'000}, 2}}};
  overlay::RuleTables done;
  overlay::putTables(portRules(ports, meshed, {}), done);
  std::string rules = base::runCommand({"nft", "list", "ruleset"}).out;
  for (const char* part :
       {"numgen random mod 3 < 1 ct mark set", "dnat to 10.0.0.2:80\n",
        "dnat to 169.254.200.2:61000\n", "masquerade", "127.0.0.0/8 ct state new"})
    cr_expect_neq(rules.find(part), rules.npos, "%s\n%s", part, rules.c_str());
}

Test(service_ports, a_service_keeps_a_port_that_an_engine_has_chosen_for_a_container) {
  const Port wanted{32, "tcp", 32'768}, other{32, "tcp", 32'769};
  const cluster::NodeId self = node('a');
  Publications all;
  all["random"] = {self, {.ports = {wanted, other}, .service = "a", .chosen = {wanted, other}}};
  all["fixed"] = {self, {.ports = {wanted}, .service = "b"}};
  const ServicePorts services{{"site", {{wanted, 80}}}};
  cr_expect(yieldToServices(all, services, self) == std::set{wanted});
  cr_expect(all["random"].second.ports == std::set{other});
  cr_expect(all["fixed"].second.ports == std::set{wanted});
}
