// The planner, in a simulated cluster.

#include "test/operations/pools/simulation.h"
#include "test/seeds.h"

using pools::Phase;
using test::Simulation;

Test(plan, tasks_that_wait_30_seconds_add_as_many_hosts_as_they_need_once) {
  Simulation s(0, 10);
  s.hostsJoin = false;
  s.setTasks(7);  // two fit each node
  s.run(30);
  cr_expect_eq(s.pool.size, 0);
  s.run(10);
  cr_expect_eq(s.pool.size, 3);
  s.run(600);
  cr_expect_eq(s.pool.serial, 3);
}

Test(plan, an_unknown_host_size_is_learned_from_one_host) {
  Simulation s(0, 10);
  s.pool.spec.nodeMemory = 0;
  s.taskMemory = 9 * Simulation::gib;
  s.setTasks(5);
  s.run(3600);
  cr_expect_eq(s.pool.serial, 1);
  cr_expect(s.hosts.empty());
}

Test(plan, hosts_that_never_join_are_deleted_and_pause_the_pool) {
  Simulation s(1, 10);
  s.hostsJoin = false;
  s.run(3600);
  cr_expect(s.pool.spec.isPaused && s.hosts.empty());
  cr_expect_eq(s.pool.serial, 3);
  cr_expect(s.pool.failure().ends_with("did not join within 15 minutes"));
}

Test(plan, load_or_data_cancels_a_drain) {
  for (const bool isLoad : {true, false}) {
    Simulation s(0, 1);
    s.pool.size = 1;
    for (int i = 0; i < 50 && s.pool.count(Phase::draining) == 0; i++) s.run(10);
    cr_assert_eq(s.pool.count(Phase::draining), 1);
    isLoad ? s.setTasks(4) : void(s.pinned.insert("web-abcd-1"));
    s.run(1200);
    cr_expect(s.pool.serial == 1 && s.pool.size == 1 && s.pool.count(Phase::ready) == 1);
  }
}

Test(plan, a_node_that_the_quorum_needs_stays) {
  Simulation s(0, 1);
  s.facts.nodes["down"].node.id = "down";
  s.facts.nodes["down"].isUp = false;
  s.pool.size = 1;
  s.run(1200);
  cr_expect_eq(s.hosts.size(), 1);
  s.facts.nodes.erase("down");
  s.run(100);
  cr_expect(s.hosts.empty());
}

Test(plan, a_node_stays_while_a_zone_cannot_withdraw_it) {
  for (const bool isDraining : {false, true}) {
    Simulation s(0, 1);
    s.pool.size = 1;
    for (int i = 0; isDraining && i < 50 && s.pool.count(Phase::draining) == 0; i++) s.run(10);
    s.facts.dns.failingZone = "example.com";
    s.run(3600);
    cr_assert_eq(s.pool.count(Phase::ready), 1);
    cr_expect(s.pool.instances[0].message.ends_with("zone example.com, which is not in sync"));
    s.facts.dns.failingZone.clear();
    s.run(100);
    cr_expect(s.hosts.empty());
  }
}

Test(plan, only_a_confirmed_termination_replaces_a_node_that_is_down) {
  Simulation s(1, 1);
  s.run(60);
  s.facts.nodes.at("web-abcd-1").isUp = false;
  s.run(3600);
  cr_expect(s.hosts == std::set<std::string>{"web-abcd-1"});
  s.facts.terminated.insert("web-abcd-1");
  s.run(60);
  cr_expect(s.hosts == std::set<std::string>{"web-abcd-2"});
}

Test(plan, a_removed_pool_keeps_a_node_with_data_unless_forced) {
  Simulation s(2, 2);
  s.run(60);
  s.pinned.insert("web-abcd-2");
  s.pool.isRemoving = true;
  s.pool.size = 0;
  s.run(3600);
  cr_expect(s.hosts == std::set<std::string>{"web-abcd-2"});
  s.pool.isForced = true;
  s.run(100);
  cr_expect(s.hosts.empty());
}

Test(plan, five_busy_minutes_add_a_host) {
  Simulation s(0, 5);
  s.pool.spec.cpu = 70;
  s.cpuLoad = 90;
  s.run(300);
  cr_expect_eq(s.pool.size, 0);
  s.run(3600);
  cr_expect(s.pool.size == 1 && s.pool.serial == 1);
}

Test(plan, seeded_scenarios_keep_bounds_and_data_and_come_to_rest) {
  for (unsigned long seed = 0; seed < test::seedCount(1000); seed++) {
    Simulation s(seed % 3, seed % 3 + seed % 5, seed);
    s.taskMemory = (1 + s.random() % 5) * Simulation::gib;
    s.pool.spec.cpu = s.chance(30) ? 70 : 0;
    s.faultPercent = s.chance(50) ? 20 : 0;
    for (int change = 0; change < 5; change++) {
      s.setTasks(s.random() % 10);
      s.cpuLoad = s.random() % 150;
      for (auto& [id, node] : s.facts.nodes) {
        if (s.chance(10)) s.pinned.insert(id);
        if (id == s.facts.self || !s.chance(s.faultPercent / 2)) continue;
        node.isUp = false;
        s.facts.terminated.insert(id);
      }
      s.run(static_cast<int64_t>(s.random() % 400));
    }
    s.faultPercent = 0;
    s.pool.spec.isPaused = false;
    s.pool.failures = 0;
    s.run(1800);
    const std::vector<pools::Decision> decisions = s.pool.decisions;
    s.run(700);
    cr_assert(decisions == s.pool.decisions, "seed %lu oscillates", seed);
    cr_assert_eq(s.hosts.size(), s.pool.size, "seed %lu has an orphan or lacks a host", seed);
    cr_assert(s.countOn("") == 0 || s.pool.size == s.pool.spec.max, "seed %lu is too small", seed);
    cr_assert(pools::decodePool(s.pool.id, encodePool(s.pool)) == s.pool);
  }
}
