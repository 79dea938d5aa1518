// The rules of shared ports, as nft and iptables read them, and what they do to connections. Needs
// root: each test has a network namespace of its own.

#include "ingress/ports/port_rules.h"

#include <arpa/inet.h>
#include <criterion/criterion.h>
#include <netinet/in.h>
#include <sched.h>
#include <sys/socket.h>

#include <array>
#include <atomic>
#include <thread>
#include <tuple>

#include "base/acceptor.h"
#include "base/command.h"
#include "base/fd.h"
#include "ingress/ports/flows.h"
#include "ingress/ports/port_kernel.h"
#include "overlay/kernel/nftables.h"
#include "test/node_id.h"
#include "test/overlay/network_stage.h"

using namespace ingress;
using namespace test;

namespace {

const MeshHosts hosts{{node('b'), {address("169.254.200.2"), address("fd00::2")}},
                      {node('c'), {address("169.254.200.3"), address("fd00::3")}}};

std::string tables() {
  return base::runCommand({"nft", "list", "ruleset"}).out;
}

bool has(const std::string& text, const char* part) {
  return text.find(part) != text.npos;
}

// Returns listeners on 192.0.2.9, in a new network namespace that also has the address 192.0.2.1.
std::vector<base::Fd> taskListeners(std::initializer_list<uint16_t> ports) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  base::runOrThrow({"ip", "link", "set", "lo", "up"});
  base::runOrThrow({"ip", "address", "add", "192.0.2.1/24", "dev", "lo"});
  std::vector<base::Fd> listeners;
  for (const uint16_t each : ports) listeners.push_back(base::listenTcp("192.0.2.9", each));
  return listeners;
}

// Connects to port 80 of 192.0.2.1. Returns the index of the listener that gets the connection.
std::optional<size_t> connectOnce(const std::vector<base::Fd>& listeners) {
  const base::Fd client(::socket(AF_INET, SOCK_STREAM, 0));
  const linger reset{1, 0};
  ::setsockopt(client.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  const sockaddr_in host{AF_INET, htons(80), {::inet_addr("192.0.2.1")}, {}};
  if (::connect(client.get(), reinterpret_cast<const sockaddr*>(&host), sizeof host) != 0)
    return std::nullopt;
  for (size_t i = 0;; i = (i + 1) % listeners.size()) {
    if (base::Fd(::accept(listeners[i].get(), nullptr, nullptr))) return i;
  }
}

Targets tasksAt(const std::map<uint16_t, uint32_t>& weights) {
  Targets targets;
  for (const auto& [port, weight] : weights) targets.tasks[{address("192.0.2.9"), port}] = weight;
  return targets;
}

}  // namespace

Test(measured, tasks_get_connections_in_proportion_to_their_weights) {
  const std::vector<base::Fd> listeners = taskListeners({9000, 9001, 9002});
  overlay::RuleTables done;
  overlay::putTables(
      portRules({{{32, "tcp", 80}, tasksAt({{9000, 1}, {9001, 300}, {9002, 299}})}}, {}, {}), done);
  std::array<int, 3> counts{};
  for (int i = 0; i < 12'000; i++) counts.at(connectOnce(listeners).value_or(counts.size()))++;
  cr_expect(counts[0] > 0 && counts[0] < 60 && std::abs(counts[1] - counts[2]) < 700, "%d %d %d",
            counts[0], counts[1], counts[2]);
}

Test(measured, no_connection_is_refused_while_the_rules_of_ports_change) {
  const std::vector<base::Fd> listeners = taskListeners({9000, 9001, 9002});
  const auto put = [](uint16_t round) {
    const SharedPorts ports{
        {{32, "tcp", 80}, tasksAt({{9000, 1}, {9001 + round % 2, 2}})},
        {{32, "tcp", static_cast<uint16_t>(100 + round)}, tasksAt({{9002, 1}})}};
    overlay::RuleTables unknown;
    overlay::putTables(portRules(ports, {}, {}), unknown);
  };
  put(0);
  std::atomic<int> refused = 0, accepted = 0;
  {
    const std::jthread client([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) (connectOnce(listeners) ? accepted : refused)++;
    });
    for (uint16_t round = 1; round <= 500; round++) put(round);
  }
  cr_expect(refused == 0 && accepted > 0, "%d of %d", refused.load(), accepted + refused);
}

Test(port_rules, a_table_that_was_removed_returns_although_the_other_is_there) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  PortPlan plan;
  plan.hosts = hosts;
  for (const int bits : {32, 128}) plan.ports[{bits, "tcp", 80}] = {false, {node('b')}};
  const PortsDone done = hostPortKernel().carryOut(plan, {});
  const std::string before = tables();
  base::runOrThrow({"nft", "delete table ip6 drover"});
  plan.isDoubtful = true;
  cr_expect(hostPortKernel().carryOut(plan, done).faults.empty());
  cr_expect(has(before, "dnat to fd00::2") && has(tables(), "dnat to fd00::2"));
}

Test(port_rules, a_range_of_ports_shares_one_chain) {
  SharedPorts ports;
  for (uint16_t number = 10'000; number < 11'000; number++)
    ports[{32, "udp", number}] = {false, {node('b')}};
  const std::string rules = portRules(ports, hosts, {}).front().rules;
  cr_expect(has(rules, ", 10999 } goto udp_10000\n"));
  cr_expect_eq(rules.find("dnat to"), rules.rfind("dnat to"));
}

Test(port_rules, are_put_in_the_place_of_those_before) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  base::runOrThrow({"nft", "-f", "-"}, "table inet others {}");
  SharedPorts ports{{{32, "tcp", 80}, {true, {node('b'), node('c')}}},
                    {{32, "udp", 53}, {false, {node('c')}}},
                    {{128, "tcp", 80}, {false, {node('b')}}},
                    {{32, "tcp", 90}, {true, {node('b')}, {}, true}},
                    {{128, "tcp", 90}, {true, {node('b')}, {}, true}},
                    // Nobody knows the way to this one.
                    {{32, "tcp", 81}, {true, {node('d')}}}};
  overlay::RuleTables done;
  for (int twice = 0; twice < 2; twice++) {
    done.clear();
    overlay::putTables(portRules(ports, hosts, {}), done);
  }
  std::string all = tables();
  cr_expect(
      has(all,
          "numgen random mod 3 < 1 return\n\t\tnumgen random mod 2 < 1 dnat to 169.254.200.2\n"
          "\t\tdnat to 169.254.200.3\n"),
      "%s", all.c_str());
  cr_expect_not(has(all, "map {"), "a replaced anonymous map refuses connections");
  for (const char* each : {"jhash ip saddr mod 2", "jhash ip6 saddr mod 2"})
    cr_expect(has(all, each), "%s", all.c_str());
  cr_expect(has(all, "dnat to 169.254.200.3") && has(all, "dnat to fd00::2") && !has(all, "81"));
  overlay::putTables(portRules({}, hosts, {}), done);
  cr_expect_eq(tables(), "table inet others {\n}\n");
}

Test(port_rules, the_chain_that_docker_leaves_to_others_lets_the_mesh_through) {
  using Calls = std::vector<std::vector<std::string>>;
  const std::string in = "-A DOCKER-USER -i drv-wg -j ACCEPT\n";
  const std::string out = "-A DOCKER-USER -o drv-wg -j ACCEPT\n";
  const std::string own =
      "-N DOCKER-USER\n-A DOCKER-USER -s 10.0.0.9/32 -j DROP\n"
      "-A DOCKER-USER -i drv-clients -j ACCEPT\n-A DOCKER-USER -o drv-clients -j ACCEPT\n";
  auto insert = [](const char* place, const char* direction) {
    return std::vector<std::string>{"-I",     "DOCKER-USER", place,   direction,
                                    "drv-wg", "-j",          "ACCEPT"};
  };
  cr_expect(missingAccepts(own) == (Calls{insert("4", "-i"), insert("5", "-o")}));
  cr_expect(missingAccepts(own + "-A DOCKER-USER -j RETURN\n") ==
            (Calls{insert("4", "-i"), insert("5", "-o")}));
  cr_expect(missingAccepts(own + in) == Calls{insert("5", "-o")});
  cr_expect(missingAccepts(own + in + out).empty());
  cr_expect_eq(ownAccepts(own + in + out + in).size(), 5);
  cr_expect(ownAccepts("-A DOCKER-USER -s 10.0.0.9/32 -j DROP\n").empty());
}

Test(port_rules, connections_to_who_is_gone_are_known) {
  SharedPorts ports{{{32, "udp", 53}, {false, {node('c')}}}};
  PortHolders holders{{{32, "udp", 53}, {node('b'), node('c')}}, {{32, "tcp", 80}, {node('c')}}};
  auto stale = [&](const char* protocol, uint16_t port, const char* answers) {
    return isStale({{32, protocol, port}, address(answers)}, ports, holders, hosts);
  };
  cr_expect_not(stale("udp", 53, "169.254.200.3"));
  // One that is not well goes on with whom it has.
  cr_expect_not(stale("udp", 53, "169.254.200.2"));
  cr_expect(stale("udp", 53, "169.254.200.9"));
  cr_expect(stale("tcp", 80, "169.254.200.2"));
  cr_expect(stale("tcp", 81, "169.254.200.3"));
  // It began when nobody else had the port.
  cr_expect(stale("udp", 53, "10.0.0.1"));
  cr_expect_not(stale("tcp", 80, "10.0.0.1"));
}

Test(port_rules, who_was_asked_in_vain_is_forgotten_when_others_answer) {
  SharedPorts ports{{{32, "tcp", 80}, {false, {node('c')}}}};
  PortHolders holders{{{32, "tcp", 80}, {node('b'), node('c')}}};
  const Port web{32, "tcp", 80};
  const overlay::Address gone = address("169.254.200.2"), there = address("169.254.200.3");
  cr_expect(isStale({web, gone, false}, ports, holders, hosts));
  cr_expect_not(isStale({web, gone, true}, ports, holders, hosts), "it may be its droverd alone");
  cr_expect_not(isStale({web, there, false}, ports, holders, hosts));
}

Test(port_rules, a_udp_flow_follows_its_port_from_the_engine_to_a_joined_replica) {
  const Port names{32, "udp", 53};
  const overlay::Address host = address("169.254.200.3");
  const SharedPorts ports{{names, {.others = {}, .joined = {{host, 61'000}}}}};
  const PortHolders holders{{names, {node('c')}}};
  cr_expect(isStale({names, host, true, {}, 53}, ports, holders, hosts));
  cr_expect_not(isStale({names, host, true, {}, 61'000}, ports, holders, hosts));
}

Test(port_rules, who_asks_a_task_in_vain_is_sent_to_another_one) {
  const Port web{32, "tcp", 80}, names{32, "udp", 53};
  const overlay::Address host = address("169.254.200.3"), own = address("172.17.0.2");
  const Targets tasks{true, {node('c')}, {{{host, 61'000}, 1}, {{own, 80}, 1}}};
  const SharedPorts ports{{web, tasks}, {names, tasks}};
  const PortHolders holders{{web, {node('c')}}, {names, {node('c')}}};
  auto stale = [&](const Port& port, const overlay::Address& answers, uint16_t at,
                   bool isAnswered) {
    return isStale({port, answers, isAnswered, {}, at}, ports, holders, hosts);
  };
  for (const auto& [address, there, gone] :
       {std::tuple(host, 61'000, 61'001), std::tuple(own, 80, 81)}) {
    cr_expect_not(stale(web, address, there, false));
    cr_expect(stale(web, address, gone, false));
    cr_expect_not(stale(web, address, gone, true), "it goes on with whom it has");
    cr_expect(stale(names, address, gone, true), "it may go on for ever");
  }
}

Test(port_rules, connections_are_forgotten) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  base::runOrThrow({"ip", "link", "set", "lo", "up"});
  // Rules that ask for them have connections noted.
  base::runOrThrow(
      {"nft", "-f", "-"},
      "table ip t {\nchain c {\ntype filter hook output priority 0;\nct state new\n}\n}");
  base::runOrThrow(
      {"bash", "-c", "echo x >/dev/udp/127.0.0.1/5300; echo x >/dev/udp/127.0.0.1/5301"});
  auto seen = [] {
    std::set<uint16_t> ports;
    dropFlows([&](const Flow& flow) {
      cr_expect_eq(flow.port.protocol, "udp");
      ports.insert(flow.port.number);
      return flow.port.number == 5300;
    });
    return ports;
  };
  cr_expect(seen() == (std::set<uint16_t>{5300, 5301}));
  cr_expect(seen() == std::set<uint16_t>{5301});
}
