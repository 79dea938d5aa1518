// The choice of replicas, and the edits that change a volume's home.

#include "base/duration.h"
#include "storage/model/plan.h"

#include <criterion/criterion.h>

#include <array>

namespace {

using namespace storage;
using namespace std::chrono_literals;
using Names = std::vector<std::string>;

Volume replicatedVolume(size_t count) {
  Volume volume;
  volume.id = volume.backupId = "v1";
  volume.name = "data";
  volume.home = "home";
  volume.policy.replicas = count;
  return volume;
}

}  // namespace

Test(storage_plan, replicas_prefer_other_zones) {
  const std::vector<ReplicaCandidate> nodes{
      {"home", "a"}, {"n1", "a"}, {"n2", "b"}, {"n3", "b"}, {"n4", "c"}};
  const Names chosen = chooseReplicas(replicatedVolume(2), nodes);
  cr_expect(chosen == Names({"n2", "n4"}) || chosen == Names({"n3", "n4"}));
}

Test(storage_plan, a_single_node_keeps_its_own_replica_until_another_joins) {
  Volume volume = replicatedVolume(1);
  std::vector<ReplicaCandidate> nodes{{"home", ""}};
  setReplicas(volume, chooseReplicas(volume, nodes), 0);
  cr_expect(volume.hasRole("home", Role::replica));
  nodes.push_back({"n1", ""});
  setReplicas(volume, chooseReplicas(volume, nodes), 0);
  cr_expect(volume.hasRole("n1", Role::replica) && volume.hasRole("home", Role::archive));
}

Test(storage_plan, a_replica_is_replaced_after_ten_minutes_or_for_a_drain) {
  Volume volume = replicatedVolume(1);
  volume.holders["n1"] = {};
  std::vector<ReplicaCandidate> nodes{{"home", ""}, {"n1", "", false, 9min}, {"n2", ""}};
  cr_expect(chooseReplicas(volume, nodes) == Names({"n1"}));
  nodes[1].downFor = 10min;
  cr_expect(chooseReplicas(volume, nodes) == Names({"n2"}));
  nodes[1] = {.node = "n1", .zone = "", .isDrained = true};
  cr_expect(chooseReplicas(volume, nodes) == Names({"n2"}));
  nodes.pop_back();
  cr_expect(chooseReplicas(volume, nodes) == Names({"n1"}));
}

Test(storage_plan, a_former_home_is_awaited_but_a_diverged_one_is_not) {
  Volume volume = replicatedVolume(1);
  const std::vector<ReplicaCandidate> nodes{{"home", ""}, {"n1", ""}, {"n2", ""}};
  volume.holders["n1"] = {Role::former};
  cr_expect(chooseReplicas(volume, nodes).empty());
  volume.holders["n1"] = {Role::diverged};
  cr_expect(chooseReplicas(volume, nodes) == Names({"n2"}));
}

Test(storage_plan, a_former_home_can_be_promoted_once_it_has_put_its_copy_aside) {
  Volume volume = replicatedVolume(1);
  cr_assert(beginMove(volume, {.from = "home", .to = "n1", .volumes = {"v1"}, .containers = {}}));
  cr_assert(commitMove(volume, 7));
  volume.handover.reset();
  volume = *decodeVolume(volume.id, encodeVolume(volume));
  cr_expect(volume.holders["home"] == Holder({Role::former, 0, 7}));

  const Handover back{.from = "n1", .to = "home", .volumes = {"v1"}, .containers = {}};
  cr_expect(!commitFailover(volume, Volume(volume), back));
  cr_assert(markRetired(volume, "home", 0));
  cr_expect(commitFailover(volume, Volume(volume), back));
}

Test(storage_plan, a_prepared_commit_counts_only_if_every_volume_can_reach_it) {
  auto decide = [](ReplicaReport one, ReplicaReport other) {
    const auto commits = decideCommits(std::array{one, other});
    return std::pair(commits[0].sequence, commits[1].sequence);
  };
  const ReplicaReport old{{4}, {}}, prepared{{4}, {5}}, accepted{{5}, {}};
  cr_expect(decide(prepared, old) == std::pair(4UL, 4UL));
  cr_expect(decide(prepared, prepared) == std::pair(5UL, 5UL));
  cr_expect(decide(accepted, prepared) == std::pair(5UL, 5UL));
}

Test(storage_plan, a_confirmation_by_the_home_defeats_a_failover) {
  Volume volume = replicatedVolume(1);
  volume.holders["n1"] = {};
  const Volume seen = volume;
  const Handover handover{.from = "home", .to = "n1", .volumes = {"v1"}, .containers = {}};
  Volume confirmed = volume;
  cr_expect(confirmHome(confirmed, "home") && !commitFailover(confirmed, seen, handover));
  cr_expect(commitFailover(volume, seen, handover) && !confirmHome(volume, "home"));
  cr_expect(volume.epoch == 2 && volume.hasRole("home", Role::diverged));
  markRemoved(volume, 1);
  cr_expect(volume.hasRole("home", Role::diverged));
}

Test(storage_plan, the_loss_ends_when_the_lost_home_has_stopped_its_containers) {
  cr_expect(possibleLoss(80s, 20s, 10s) == 70s);
  cr_expect(base::shortDuration(12min + 7s) == "12m" && base::shortDuration(75s) == "1m15s");
}

Test(storage_plan, a_revoked_handover_outranks_the_fence_of_a_volume_that_has_not_followed) {
  Volume lead = replicatedVolume(1), other = replicatedVolume(1);
  other.id = "v2";
  lead.holders["n1"] = other.holders["n1"] = {};
  cr_assert(commitFailover(
      lead, Volume(lead), {.from = "home", .to = "n1", .volumes = {"v1", "v2"}, .containers = {}}));
  const Handover handover = lead.handover.value_or(Handover());
  const uint64_t fenced = lead.epoch;
  cr_expect(!wasRevoked(handover));
  cr_assert(revokeHandover(other, handover) && revokeHandover(lead, handover));
  cr_expect(other.home == "home" && other.epoch > fenced);
  cr_expect(lead.home == "home" && lead.epoch > fenced);
  cr_expect(wasRevoked(lead.handover.value_or(Handover())));
}

Test(storage_plan, only_linked_copies_have_to_be_from_one_sync) {
  const LinkedCopy data{5, {"data", "db"}}, log{4, {"log", "db"}}, state{4, {"state", "vpn"}};
  cr_expect(areTorn(std::array{data, log}));
  cr_expect(!areTorn(std::array{data, state}) && !areTorn(std::array{log, state}));
}

Test(storage_plan, a_group_does_not_start_from_two_snapshots) {
  const auto restoring = [](const char* id, const char* restoreId, const char* snapshot) {
    Volume volume;
    volume.id = id;
    volume.restore = Restore{.phase = Restore::Phase::writing,
                             .source = id,
                             .snapshot = snapshot,
                             .id = restoreId,
                             .volumes = {"db", "wal"}};
    return volume;
  };
  const auto written = [](Volume volume) {
    if (volume.restore) volume.restore->isWritten = true;
    return volume;
  };
  const Volume db = restoring("db", "second", "monday");
  for (const char* restoreId : {"first", "second"}) {
    const Volume wal = restoring("wal", restoreId, "monday");
    cr_expect(restorePeerOf(db, wal) == RestorePeer::unwritten);
    cr_expect(restorePeerOf(db, written(wal)) == RestorePeer::ready);
  }

  Volume wal = restoring("wal", "first", "sunday");
  cr_expect(restorePeerOf(db, wal) == RestorePeer::otherSnapshot);
  cr_expect(restorePeerOf(written(wal), written(db)) == RestorePeer::otherSnapshot);

  // As after a restore with --only.
  if (wal.restore) wal.restore->volumes = {"wal"};
  cr_expect(restorePeerOf(db, wal) == RestorePeer::unwritten);
  cr_expect(restorePeerOf(db, written(wal)) == RestorePeer::ready);
  wal.restore.reset();
  cr_expect(restorePeerOf(db, wal) == RestorePeer::ready);
}
