// Which rule a published port gets on this node.

#include <criterion/criterion.h>

#include "ingress/policy/table.h"

namespace {

struct PortsOfNode {
  policy::Snapshot snapshot;

  void add(const std::string& name, bool runs, const std::string& ip, const labels::Labels& given) {
    catalog::ContainerFacts facts;
    facts.names = {name};
    facts.labels.assign(given.begin(), given.end());
    facts.running = runs;
    facts.ports = facts.reserves.ports = {{ip, 22, "tcp", 22}};
    snapshot.workloads.push_back(std::make_shared<const policy::Workload>(
        policy::workloadOf(name, snapshot.self, facts, facts, {})));
  }
  bool isRestricted(const std::set<policy::Port>& taken = {}) const {
    policy::Tables tables = tablesOf(snapshot, {}, publishersOf(snapshot), taken);
    return !tables.all.front().elements["input_tcp"].empty();
  }
};

}  // namespace

Test(policy_table, a_stopped_container_keeps_its_rule_until_another_has_the_port) {
  PortsOfNode node;
  node.add("old", false, "", {{labels::publishAllowLabel, "none"}});
  cr_expect(node.isRestricted());
  cr_expect(!node.isRestricted({{"tcp", 22}}));
  node.add("new", true, "192.0.2.1", {});
  cr_expect(!node.isRestricted());
}

Test(policy_table, an_invalid_label_restricts_and_a_loopback_port_needs_no_rule) {
  PortsOfNode node;
  node.add("local", true, "127.0.0.1", {{labels::publishAllowLabel, "none"}});
  cr_expect(!node.isRestricted());
  node.add("typo", true, "", {{labels::publishAllowLabel, "al"}});
  cr_expect(node.isRestricted());
}
