// Objects of the cluster as a whole, among whole droverds: who dies, comes back or is removed takes
// nothing along.

#include <criterion/criterion.h>

#include <string>

#include "cluster/object_service.h"
#include "test/cluster_checks.h"

using namespace test;
using cluster::EditResult;
using cluster::ObjectVersion;
using EditVerdict = cluster::EditResult::Verdict;

namespace {

const std::string key = "network/n1";

// Hosts of which all count.
struct Voting {
  explicit Voting(int count) : hosts(count) {
    hosts.stage.until([&] { return allCount(static_cast<size_t>(count)); });
  }
  bool allCount(size_t count) {
    for (const std::unique_ptr<Host>& each : hosts.hosts) {
      if (each->droverd && each->agent().objectVoters().size() != count) return false;
    }
    return true;
  }
  EditResult create(Host& host, const std::string& value) {
    return hosts.stage.run(host.agent().createObject(key, value, false));
  }
  EditResult edit(Host& host, uint64_t index, const std::string& value) {
    return hosts.stage.run(host.agent().editObject(key, index, value));
  }
  void sees(Host& host, const std::string& value) {
    hosts.stage.until([&] {
      const ObjectVersion* found = host.agent().findObject(key);
      return found && found->value == value;
    });
  }

  Hosts hosts;
  Host& one = hosts.one();
  Host& two = hosts.two();
  Host& three = *hosts.hosts.back();
};

base::Task<> leaveCluster(cluster::Agent& agent, bool& left) {
  co_await agent.leave();
  left = true;
}

}  // namespace

Test(objects, made_on_one_host_are_edited_on_another) {
  Voting three(3);
  cr_expect(three.create(three.one, "a").verdict == EditVerdict::done);
  three.sees(three.two, "a");
  EditResult edited = three.edit(three.two, 1, "b");
  cr_expect(edited.verdict == EditVerdict::done);
  cr_expect_eq(edited.index, 2);
  three.sees(three.three, "b");
  EditResult late = three.edit(three.three, 1, "c");
  cr_expect(late.verdict == EditVerdict::conflict);
  cr_expect_eq(late.index, 2, "it tells where it is now");
  EditResult erased = three.hosts.stage.run(three.three.agent().eraseObject(key, 2));
  cr_expect(erased.verdict == EditVerdict::done);
  three.hosts.stage.until([&] { return !three.one.agent().findObject(key); });
}

Test(objects, are_on_a_new_node_when_its_join_returns) {
  Hosts hosts(2, false);
  cluster::Agent& first = hosts.one().agent();
  cr_assert_eq(hosts.one().init().status, 200);
  // The copy of this many bytes takes several round trips.
  const std::string value(cluster::ObjectOptions().maxDelta, 'a');
  const size_t count = 4;
  for (size_t i = 0; i < count; i++)
    hosts.stage.run(first.createObject("memo/" + std::to_string(i), value, false));

  cr_assert_eq(hosts.two().join(hosts.one().api(), first.workerToken()).status, 200);

  size_t copied = 0;
  hosts.two().agent().eachObject("memo/",
                                 [&](const std::string&, const ObjectVersion&) { copied++; });
  cr_expect_eq(copied, count);
}

Test(objects, outlive_who_made_them) {
  Voting three(3);
  three.create(three.one, "a");
  three.one.kill();
  three.sees(three.two, "a");
  cr_expect(three.edit(three.two, 1, "b").verdict == EditVerdict::done);
  three.one.start();
  three.sees(three.one, "b");
  size_t seen = 0;
  three.one.agent().eachObject("network/",
                               [&](const std::string&, const ObjectVersion&) { seen++; });
  cr_expect_eq(seen, 1);
}

Test(objects, are_edited_without_a_majority_only_when_the_others_were_removed) {
  Voting three(3);
  three.create(three.one, "a");
  std::string two = three.two.id(), last = three.three.id();
  three.two.kill();
  three.three.kill();
  EditResult alone = three.edit(three.one, 1, "b");
  cr_expect(alone.verdict == EditVerdict::unreachable);
  cr_assert_eq(alone.silent.size(), 2);
  cr_expect_eq(three.one.agent().findObject(key)->value, "a");
  for (const std::string& id : {two, last})
    three.one.agent().removeNode(*cluster::NodeId::parse(id), true);
  three.hosts.stage.until([&] { return three.one.agent().objectVoters().size() == 1; });
  cr_expect(three.edit(three.one, 1, "b").verdict == EditVerdict::done);
}

Test(objects, a_change_without_quorum_names_the_object_and_the_unreachable_nodes) {
  Voting three(3);
  three.two.kill();
  three.three.kill();
  three.hosts.stage.until(
      [&] { return std::ranges::count(three.one.agent().nodes(), true, &cluster::Node::up) == 1; });
  const base::HttpReply reply =
      three.one.ask("POST", "/services/create",
                    R"({"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"app"}}})");
  cr_expect_eq(reply.status, 503, "%s", reply.body.c_str());
  for (const char* each : {"cannot create service web: no quorum (", "host-2", "host-3"})
    cr_expect(holds(reply.body, each), "%s", reply.body.c_str());
}

Test(objects, are_on_the_disk) {
  Voting three(3);
  three.create(three.one, "a");
  three.sees(three.three, "a");
  for (const std::unique_ptr<Host>& each : three.hosts.hosts) each->kill();
  for (const std::unique_ptr<Host>& each : three.hosts.hosts) each->start();
  for (const std::unique_ptr<Host>& each : three.hosts.hosts) three.sees(*each, "a");
  cr_expect_eq(three.one.agent().findObject(key)->index, 1);
}

Test(objects, do_not_count_on_who_leaves) {
  Voting two(2);
  two.create(two.one, "a");
  bool left = false;
  two.hosts.stage.start(leaveCluster(two.two.agent(), left));
  two.hosts.stage.until([&] { return left; });
  cr_expect_eq(two.one.agent().objectVoters().size(), 1);
  cr_expect(two.edit(two.one, 1, "b").verdict == EditVerdict::done);
}
