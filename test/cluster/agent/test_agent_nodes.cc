// Which changes of a node's record the agent reports to its listener.

#include <criterion/criterion.h>

#include <string>

#include "cluster/agent/agent.h"
#include "test/stage.h"

namespace {

struct NodeChangeCounter : cluster::AgentListener {
  void entered(const cluster::Endpoint&) override {}
  void exited() override {}
  void recordChanged(const cluster::NodeId&, const std::string&, const cluster::Record&) override {}
  void recordErased(const cluster::NodeId&, const std::string&) override {}
  void objectChanged(const std::string&) override {}
  void nodesChanged() override { changes++; }

  int changes = 0;
};

}  // namespace

Test(agent_nodes, a_change_of_usage_is_visible_but_does_not_wake_the_listener) {
  const test::TempDir directory;
  base::Loop loop;
  base::Log log;
  NodeChangeCounter listener;
  cluster::Agent agent(loop, {directory / "state", "one", "test", 0}, log);
  agent.begin(listener);
  const cluster::Endpoint here = cluster::Endpoint::parse("127.0.0.1", 2377).value();
  agent.init({here, here, ""}, {}, "active");
  cluster::NodeRecord facts;
  agent.setFacts(facts);
  listener.changes = 0;
  const uint64_t revision = agent.revision();

  facts.containers = facts.running = facts.load = facts.reservedMemory = facts.reservedNanoCpus = 3;
  agent.setFacts(facts);
  cr_expect_eq(listener.changes, 0);
  cr_expect_neq(agent.revision(), revision);
  cr_expect_eq(agent.nodeViews().front().record.containers, 3);

  agent.takeNodeUpdate(R"({"availability":"drain"})");
  cr_expect_eq(listener.changes, 1);
  cr_expect_eq(agent.nodeViews().front().record.availability, "drain");
}
