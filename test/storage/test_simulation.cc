// A model of hosts that move two volumes of one container, and fail them over, under seeded crashes
// and partitions. The decisions are those of storage/model/plan.h. The steps around them imitate
// storage/jobs and storage/replication/replica.h, one step per tick, so that a fault can fall
// between any two. The files are reduced to a count of writes; test/replication covers real ones.

#include <criterion/criterion.h>

#include <algorithm>
#include <array>
#include <deque>
#include <functional>
#include <random>
#include <set>

#include "storage/model/plan.h"
#include "test/seeds.h"

namespace {

using namespace storage;
using Pair = std::array<Volume, 2>;  // the lead, and a second volume

constexpr int fenceTicks = 10, failoverTicks = 20;

struct SimulatedReplica {
  uint64_t epoch = 0, sealedFor = 0;
  ReplicaReport report;
  int committed = 0, prepared = 0;  // writes

  void decide(uint64_t sequence) {
    if (report.prepared.sequence != 0 && report.prepared.sequence <= sequence) {
      report.committed = report.prepared;
      committed = prepared;
    }
    report.prepared = {};
  }
};

struct SimulatedHost {
  std::string id;
  Pair view;
  std::array<std::optional<int>, 2> live;  // the last write
  std::array<SimulatedReplica, 2> replicas;
  bool isOn = true, isCut = false, runs = false, isConfirmed = false;
  int awayFor = 0;
  // The operation in progress. A step that returns false ends it.
  std::deque<std::function<bool()>> steps;
};

class StorageSimulation {
 public:
  explicit StorageSimulation(unsigned seed) : seed_(seed), random_(seed), hosts_(3 + seed % 3) {
    for (size_t i = 0; i < hosts_.size(); i++) hosts_[i].id = std::to_string(i);
    for (size_t v = 0; v < 2; v++) {
      store_[v].id = v == 0 ? "a" : "b";
      store_[v].home = "0";
      store_[v].policy.replicas = 1 + seed % 2;
    }
    hosts_[0].live = {0, 0};
    for (SimulatedHost& each : hosts_) each.view = store_;
  }

  void run() {
    for (int tick = 0; tick < 700; tick++) {
      const bool isCalm = tick >= 500;
      for (SimulatedHost& each : hosts_) disturb(each, isCalm);
      for (size_t i = 0; i < hosts_.size(); i++) act(hosts_[random_() % hosts_.size()], isCalm);
      failOver();
      const auto writers = std::ranges::count_if(hosts_, &SimulatedHost::runs);
      cr_assert_leq(writers, 1, "seed %u: two writers at tick %d", seed_, tick);
    }
    cr_assert(host(store_[0].home).runs, "seed %u: the container does not run in the end", seed_);
    for (const SimulatedHost& each : hosts_)
      cr_assert_eq(each.live[0].has_value(), each.runs, "seed %u: a stale volume stays", seed_);
  }

  int moves = 0, failovers = 0, savedCopies = 0;

 private:
  bool chance(unsigned oneIn) { return random_() % oneIn == 0; }
  SimulatedHost& host(const std::string& id) { return hosts_[std::stoul(id)]; }
  static bool isReachable(const SimulatedHost& each) { return each.isOn && !each.isCut; }
  bool hasQuorum(const SimulatedHost& each) const {
    return isReachable(each) && 2 * std::ranges::count_if(hosts_, isReachable) > std::ssize(hosts_);
  }

  // As Directory::update: decided on this host's view, and again on the current one after a
  // conflict. A write can succeed although its writer is told that it has failed.
  bool update(SimulatedHost& self, size_t v, const std::function<bool(Volume&)>& change) {
    Volume seen = self.view[v];
    if (!change(seen) || !hasQuorum(self)) return false;
    const bool isChanged = change(store_[v]);
    if (isChanged && chance(30)) return false;
    self.view[v] = store_[v];
    return isChanged;
  }

  void disturb(SimulatedHost& self, bool isCalm) {
    if (!isCalm && chance(150)) self.isCut = true;
    if (!isCalm && chance(250)) self.isOn = self.runs = false;
    if (!self.isOn || (!isCalm && chance(150))) {  // droverd is restarted
      self.steps.clear();
      self.isConfirmed = false;
    }
    if (isCalm || chance(30)) self.isCut = false;
    if (isCalm || chance(30)) self.isOn = true;
    self.awayFor = isReachable(self) ? 0 : self.awayFor + 1;
    if (self.awayFor >= fenceTicks) self.runs = self.isConfirmed = false;
    for (size_t v = 0; v < 2; v++) {
      if (isReachable(self) && chance(4)) self.view[v] = store_[v];
    }
    if (self.runs) self.live = {++writes_, writes_};
  }

  void act(SimulatedHost& self, bool isCalm) {
    if (!self.isOn) return;
    if (!self.steps.empty()) {
      const std::function<bool()> step = std::move(self.steps.front());
      self.steps.pop_front();
      if (!step()) self.steps.clear();
      return;
    }
    const Volume& lead = self.view[0];
    if (lead.handover && lead.home == self.id) {
      const bool isCommitted = lead.handover->phase == Handover::Phase::committed;
      return isCommitted ? arrive(self, *lead.handover) : rollBack(self);
    }
    if (lead.handover) return;
    for (size_t v = 0; v < 2; v++) {
      if (self.view[v].isLeftOn(self.id)) return retire(self, v);
    }
    if (lead.home != self.id || self.view[1].home != self.id) return;
    if (!self.runs) return start(self);
    placeReplicas(self);
    const std::vector<std::string> replicas = lead.nodesWith(Role::replica);
    if (replicas.empty()) return;
    SimulatedHost& other = host(replicas[random_() % replicas.size()]);
    if (&other != &self && !isCalm && chance(8)) return move(self, other);
    sync(self, other);
  }

  void start(SimulatedHost& self) {
    for (size_t v = 0; v < 2 && !self.isConfirmed; v++)
      self.steps.emplace_back([this, &self, v] {
        return update(self, v, [&](Volume& each) { return confirmHome(each, self.id); });
      });
    self.steps.emplace_back([this, &self] {
      if (self.view[0].home != self.id || !hasQuorum(self)) return false;
      cr_assert(self.live[0] && self.live[0] == self.live[1], "seed %u: torn volumes", seed_);
      return self.runs = self.isConfirmed = true;
    });
  }

  void placeReplicas(SimulatedHost& self) {
    for (size_t v = 0; v < 2; v++) {
      std::vector<ReplicaCandidate> nodes;
      nodes.reserve(hosts_.size());
      for (const SimulatedHost& each : hosts_)
        nodes.push_back(
            {.node = each.id,
             .zone = "",
             .isUp = isReachable(each),
             .hasRelatedReplica = v == 1 && self.view[0].hasRole(each.id, Role::replica)});
      const std::vector<std::string> wanted = chooseReplicas(self.view[v], nodes);
      const uint64_t epoch = self.view[v].epoch;
      update(self, v, [&](Volume& each) {
        if (each.epoch != epoch || each.handover) return false;
        setReplicas(each, wanted, 0);
        return true;
      });
    }
  }

  void sync(SimulatedHost& self, SimulatedHost& to) {
    const uint64_t sequence = ++sequence_;
    const std::array epochs{self.view[0].epoch, self.view[1].epoch};
    auto isOpen = [&self, &to, epochs] {
      return isReachable(self) && isReachable(to) && to.replicas[0].epoch <= epochs[0] &&
             to.replicas[1].epoch <= epochs[1];
    };
    const auto captured = std::make_shared<int>();
    self.steps.emplace_back([&self, &to, isOpen, epochs, captured] {
      if (!isOpen() || !self.live[0]) return false;
      const auto commits = decideCommits(std::array{to.replicas[0].report, to.replicas[1].report});
      for (size_t v = 0; v < 2; v++) {
        to.replicas[v].epoch = epochs[v];
        to.replicas[v].decide(commits[v].sequence);
      }
      *captured = *self.live[0];
      return true;
    });
    for (size_t step = 0; step < 4; step++)
      self.steps.emplace_back([&to, isOpen, epochs, captured, sequence, step] {
        if (!isOpen()) return false;
        SimulatedReplica& replica = to.replicas[step % 2];
        if (step >= 2) replica.decide(sequence);
        if (step < 2) replica.report.prepared = {sequence, epochs[step]};
        replica.prepared = *captured;
        return true;
      });
  }

  void move(SimulatedHost& self, SimulatedHost& to) {
    if (self.view[1].isLeftOn(to.id)) return;
    const Handover handover{.from = self.id, .to = to.id, .volumes = {"a", "b"}, .containers = {}};
    self.steps.emplace_back([this, &self, handover] {
      return update(self, 0, [&](Volume& lead) { return beginMove(lead, handover); });
    });
    self.steps.emplace_back([&self] { return self.runs = false, true; });
    sync(self, to);
    self.steps.emplace_back([this, &self, sequence = sequence_] {
      return update(self, 0, [&](Volume& lead) { return commitMove(lead, sequence); });
    });
  }

  void rollBack(SimulatedHost& self) {
    update(self, 0, abortMove);
    const std::optional<Handover> aborted = self.view[0].handover;
    if (!aborted || aborted->phase != Handover::Phase::aborted) return;
    update(self, 0, [&](Volume& lead) {
      return lead.handover == aborted && std::exchange(lead.handover, {});
    });
  }

  void failOver() {
    SimulatedHost& leader = *std::ranges::find_if(hosts_.begin(), hosts_.end() - 1, isReachable);
    const Volume seen = leader.view[0];
    if (host(seen.home).awayFor < failoverTicks || leader.view[1].home != seen.home) return;
    for (const std::string& node : seen.nodesWith(Role::replica)) {
      const auto& replicas = host(node).replicas;
      const auto commits = decideCommits(std::array{replicas[0].report, replicas[1].report});
      if (!isReachable(host(node)) || !leader.view[1].hasRole(node, Role::replica) ||
          commits[0].sequence == 0 || commits[1].sequence == 0)
        continue;
      const Handover handover{
          .from = seen.home, .to = node, .volumes = {"a", "b"}, .containers = {}};
      update(leader, 0, [&](Volume& lead) { return commitFailover(lead, seen, handover); });
      return;
    }
  }

  void arrive(SimulatedHost& self, Handover handover) {
    const bool isMove = handover.cause == Handover::Cause::move;
    self.steps.emplace_back(
        [this, &self] { return update(self, 1, [](Volume&) { return true; }); });
    self.steps.emplace_back([this, &self, handover] {
      return update(self, 0, [&](Volume& lead) { return lead.handover == handover; });
    });
    self.steps.emplace_back([this, &self, handover, isMove] {
      const auto commits =
          decideCommits(std::array{self.replicas[0].report, self.replicas[1].report});
      for (size_t v = 0; v < 2; v++) {
        Volume volume = self.view[v];
        followHandover(volume, handover);
        SimulatedReplica& replica = self.replicas[v];
        if (volume.home != self.id || replica.epoch > volume.epoch) return false;
        replica.epoch = volume.epoch;
        if (replica.sealedFor == volume.epoch) continue;
        replica.decide(isMove ? handover.sequence : commits[v].sequence);
        cr_assert_neq(replica.report.committed.sequence, 0, "seed %u: no commit", seed_);
        replica.sealedFor = volume.epoch;
      }
      return true;
    });
    self.steps.emplace_back([this, &self, handover] {
      update(self, 1, [&](Volume& each) { return followHandover(each, handover); });
      return self.view[1].home == self.id;
    });
    for (size_t v = 0; v < 2; v++)
      self.steps.emplace_back([this, &self, handover, isMove, v] {
        if (std::exchange(self.replicas[v].report.committed, {}).sequence == 0) return true;
        cr_assert_not(self.live[v], "seed %u: a promotion replaces a volume", seed_);
        self.live[v] = self.replicas[v].committed;
        if (!isMove) return true;
        cr_assert_eq(self.live[v], host(handover.from).live[v], "seed %u: a move lost writes",
                     seed_);
        handedOver_.emplace(v, self.replicas[v].committed);
        return true;
      });
    self.steps.emplace_back([this, &self, handover, isMove] {
      auto end = [&](Volume& lead) {
        return lead.handover == handover && std::exchange(lead.handover, {});
      };
      (isMove ? moves : failovers) += update(self, 0, end);
      return true;
    });
  }

  void retire(SimulatedHost& self, size_t v) {
    self.runs = false;
    if (self.view[v].hasRole(self.id, Role::diverged)) {
      savedCopies += self.live[v] && handedOver_.emplace(v, *self.live[v]).second;
      update(self, v, [&](Volume& each) { return markDivergedSaved(each, self.id); });
      return;
    }
    if (!update(self, v, [&](Volume& each) { return each.hasRole(self.id, Role::former); })) return;
    if (self.live[v]) {
      cr_assert(handedOver_.contains({v, *self.live[v]}), "seed %u: an unsaved copy is given up",
                seed_);
      self.replicas[v].report = {};
      self.live[v].reset();
    }
    update(self, v, [&](Volume& each) { return markRetired(each, self.id, 0); });
  }

  const unsigned seed_;
  std::mt19937 random_;
  std::vector<SimulatedHost> hosts_;
  Pair store_;
  int writes_ = 0;
  uint64_t sequence_ = 0;
  std::set<std::pair<size_t, int>> handedOver_;  // states that a snapshot or the next home has
};

}  // namespace

Test(storage_simulation, no_torn_volumes_second_writer_or_lost_copy) {
  int moves = 0, failovers = 0, savedCopies = 0;
  const unsigned long seeds = test::seedCount(1000);
  for (unsigned seed = 1; seed <= seeds; seed++) {
    StorageSimulation simulation(seed);
    simulation.run();
    moves += simulation.moves;
    failovers += simulation.failovers;
    savedCopies += simulation.savedCopies;
  }
  cr_log_info("%d moves, %d failovers, %d diverged copies", moves, failovers, savedCopies);
  cr_expect(moves > 0 && failovers > 0 && savedCopies > 0);
}
