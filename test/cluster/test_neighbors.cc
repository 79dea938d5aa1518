// The choice of neighbors, and its effect on the connections that replication needs.

#include "cluster/neighbors.h"

#include <criterion/criterion.h>

#include <set>
#include <string>
#include <vector>

#include "test/cluster/state_stage.h"

namespace {

std::set<size_t> neighborsAmong(size_t count, size_t self) {
  std::vector<cluster::Receiver> peers;
  for (size_t i = 0; i < count; i++) {
    cluster::Endpoint at;
    at.port = static_cast<uint16_t>(i);
    if (i != self) peers.push_back({test::nodeId(i), at});
  }
  std::set<size_t> numbers;
  for (const cluster::Receiver& each : cluster::neighborsOf(test::nodeId(self), peers))
    numbers.insert(each.at.port);
  return numbers;
}

}  // namespace

Test(neighbors, are_all_peers_in_a_small_cluster) {
  cr_expect(neighborsAmong(1, 0).empty());
  cr_expect_eq(neighborsAmong(cluster::fullMeshPeers + 1, 0).size(), cluster::fullMeshPeers);
}

Test(neighbors, are_few_and_mutual_and_connect_200_nodes_in_five_hops) {
  std::vector<std::set<size_t>> graph(200);
  for (size_t i = 0; i < graph.size(); i++) graph[i] = neighborsAmong(graph.size(), i);
  for (size_t i = 0; i < graph.size(); i++) {
    cr_assert_leq(graph[i].size(), 2 * cluster::neighborRings);
    for (size_t each : graph[i]) cr_assert(graph[each].contains(i));
  }
  std::set<size_t> reached{0};
  for (int hop = 0; hop < 5; hop++) {
    for (size_t each : std::set(reached)) reached.insert(graph[each].begin(), graph[each].end());
  }
  cr_expect_eq(reached.size(), graph.size());
}

Test(neighbors, change_only_beside_a_node_that_joins) {
  const std::set<size_t> adjacent = neighborsAmong(51, 50);
  for (size_t i = 0; i < 50; i++)
    cr_expect_eq(neighborsAmong(50, i) != neighborsAmong(51, i), adjacent.contains(i));
}

Test(neighbors, get_the_comparisons_that_are_likely_to_need_a_connection) {
  cluster::ComparisonScope scope;
  cr_expect_not(scope.allowsAnyPeer(1, false));
  cr_expect_not(scope.allowsAnyPeer(1, true));
  cr_expect(scope.allowsAnyPeer(1, false));
  for (int i = 1; i < cluster::ComparisonScope::anyPeerEvery; i++)
    cr_expect_not(scope.allowsAnyPeer(1 + i, false));
  cr_expect(scope.allowsAnyPeer(0, false));
}

Test(neighbors, carry_confidential_records_without_a_full_mesh) {
  constexpr size_t count = 60;
  test::StateStage stage(count);
  std::set<std::pair<size_t, size_t>> connections;
  stage.passes = [&](const test::StateStage::Letter& letter) {
    if (letter.isStream) connections.emplace(letter.from, letter.to);
    return true;
  };
  for (size_t i = 0; i < count; i++) {
    stage.put(i, "spec", "value", true);
    stage.run(cluster::Time(50));
  }
  cr_assert(stage.runUntil(cluster::Time(5'000), [&] { return stage.agree(); }).has_value());
  cr_expect_leq(connections.size(), count * 12, "%zu connections", connections.size());
}

Test(neighbors, that_are_unreachable_do_not_isolate_a_node) {
  test::StateStage stage(30);
  const std::set<size_t> blocked = neighborsAmong(30, 0);
  stage.passes = [&](const test::StateStage::Letter& letter) {
    if (letter.from == 0) return !blocked.contains(letter.to);
    return letter.to != 0 || !blocked.contains(letter.from);
  };
  stage.put(0, "a", "1");
  stage.put(1, "b", "2");
  cr_expect(stage.runUntil(cluster::Time(10'000), [&] { return stage.agree(); }).has_value());
}
