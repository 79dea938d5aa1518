#include "operations/pools/lifecycle.h"

#include <algorithm>

#include "base/backoff.h"

namespace pools {
namespace {

constexpr int64_t joinSeconds = 15 * 60, drainSeconds = 15 * 60;
// An empty node stays this long, so that load balancers notice and open requests end.
constexpr int64_t settleSeconds = 10;
// A container that is being moved is stopped for a moment, which must not cancel the drain. A pool
// that is being removed also waits this long for tasks that find no other node.
constexpr int64_t patienceSeconds = 120;
constexpr base::Backoff providerBackoff(std::chrono::seconds(5), std::chrono::minutes(5));

int64_t retryTime(int64_t now, uint64_t earlierFailures) {
  return now + providerBackoff.delayAfter(earlierFailures).count() / 1000;
}

void countFailure(Pool& pool, int64_t now, const std::string& error) {
  pool.lastError = error;
  pool.retryAt = retryTime(now, pool.failures);
  if (++pool.failures != maxFailures) return;
  pool.spec.isPaused = true;
  pool.decide(now, "pause", "", "three failures in a row; the last: " + error);
}

void discard(Pool& pool, Instance& instance, int64_t now, const std::string& error) {
  enter(pool, instance, Phase::deleting, now, error);
  countFailure(pool, now, error);
}

void matchNode(Pool& pool, Instance& instance, const Facts& facts) {
  for (const auto& [id, each] : facts.nodes) {
    if (instance.node.empty() && each.instance == instance.name) instance.node = id;
  }
  const NodeFacts* found = facts.nodeOf(instance);
  if (!found) return;
  const scheduler::Node& node = found->node;
  instance.nodeName = node.name;
  if (node.availability != scheduler::Availability::drain) instance.isReturning = false;
  if (instance.phase < Phase::ready && instance.revision == pool.revision && node.has.memory > 0)
    pool.shape = {node.has.nanoCpus,
                  node.has.memory,
                  node.architecture,
                  {node.engineLabels.begin(), node.engineLabels.end()}};
}

void advanceJoin(Pool& pool, Instance& instance, const Facts& facts) {
  const NodeFacts* node = facts.nodeOf(instance);
  const bool isLate = facts.now - instance.since >= joinSeconds;
  // A host that has joined may have received data, so only a drain can lead to its deletion.
  if (!instance.node.empty() && (isLate || (node && node->isUp && node->node.has.memory > 0))) {
    enter(pool, instance, Phase::ready, facts.now, "node " + instance.nodeName + " has joined");
    if (!pool.spec.isPaused) pool.failures = 0;
  } else if (isLate) {
    discard(pool, instance, facts.now,
            "instance " + instance.name + " did not join within 15 minutes");
  }
}

void advanceDrain(Pool& pool, Instance& instance, const Facts& facts, Timers& timers) {
  const NodeFacts* node = facts.nodeOf(instance);
  if (!node || !node->isUp) return cancelDrain(pool, instance, facts.now, "its node is down");
  const Contents contents = facts.contentsOf(instance.node, instance.since);
  const int64_t elapsed = facts.now - instance.since;
  const bool isImpatient = pool.isRemoving && elapsed >= patienceSeconds;

  std::string waitsFor = whyIndispensable(facts, instance.node);
  if (waitsFor.empty() && !pool.isForced) waitsFor = contents.pin;
  if (!waitsFor.empty() && elapsed >= patienceSeconds)
    return cancelDrain(pool, instance, facts.now, "its node " + waitsFor);
  if (node->node.availability != scheduler::Availability::drain) waitsFor = "is not drained yet";
  if (!contents.movers.empty() && !(isImpatient && (pool.isForced || !contents.hasContainers)))
    waitsFor = "still has containers to move";
  if (waitsFor.empty() && !contents.awaited.empty() && !isImpatient)
    waitsFor = "waits for the new tasks of service " + contents.awaited;
  if (waitsFor.empty() && !isImpatient) waitsFor = whyStillInDns(facts);

  instance.message = waitsFor.empty() ? "waiting for clients to leave" : "its node " + waitsFor;
  if (timers.hasHeld("empty " + instance.name, waitsFor.empty(), facts.now,
                     settleSeconds + facts.dns.ttl)) {
    enter(pool, instance, Phase::deleting, facts.now, "its node is drained");
  } else if (!waitsFor.empty() && elapsed >= drainSeconds) {
    cancelDrain(pool, instance, facts.now, "after 15 minutes, its node " + waitsFor);
  }
}

// The worker removes the node only if these hold, so without this the instance would stay forever.
void reviewDeletion(Pool& pool, Instance& instance, const Facts& facts) {
  const NodeFacts* node = facts.nodeOf(instance);
  if (!node || pool.isForced || facts.terminated.contains(instance.name)) return;
  const std::string pin = node->isUp ? facts.contentsOf(instance.node, 0).pin : "is down";
  if (!pin.empty()) cancelDrain(pool, instance, facts.now, "its node " + pin);
}

// The node that was given a call keeps it while it is up, even if another one becomes the leader.
void assignWorker(Instance& instance, const Facts& facts) {
  const auto canWork = [&](const std::string& id) {
    const auto found = facts.nodes.find(id);
    return found != facts.nodes.end() && found->second.isUp && id != instance.node;
  };
  if (instance.phase != Phase::creating && instance.phase != Phase::deleting) {
    instance.worker.clear();
  } else if (!canWork(instance.worker)) {
    instance.worker = canWork(facts.self) ? facts.self : "";
    for (const auto& [id, each] : facts.nodes) {
      if (instance.worker.empty() && canWork(id)) instance.worker = id;
    }
  }
}

}  // namespace

bool Timers::hasHeld(const std::string& key, bool holds, int64_t now, int64_t seconds) {
  if (!holds) return false;
  const auto earlier = since_.find(key);
  const int64_t since = next_[key] = earlier == since_.end() ? now : std::min(now, earlier->second);
  return now - since >= seconds;
}

void enter(Pool& pool, Instance& instance, Phase phase, int64_t now, const std::string& reason) {
  constexpr const char* actions[] = {"create", "start", "ready", "drain", "delete"};
  const bool isCancelled = phase < instance.phase;
  pool.decide(now, isCancelled ? "cancel" : actions[static_cast<size_t>(phase)], instance.name,
              reason);
  instance.phase = phase;
  instance.since = now;
  instance.isReturning = isCancelled;
  instance.retryAt = 0;
  instance.attempts = 0;
  instance.message.clear();
}

void cancelDrain(Pool& pool, Instance& instance, int64_t now, const std::string& reason) {
  enter(pool, instance, Phase::ready, now, reason);
  if (!pool.isRemoving) pool.size = std::min(std::max(pool.size, pool.wanted()), pool.spec.max);
}

std::string whyIndispensable(const Facts& facts, const std::string& node) {
  const auto isOtherLive = [&](const auto& each) { return each.second.isUp && each.first != node; };
  if (std::ranges::none_of(facts.nodes, isOtherLive)) return "is the last one of its environment";
  return facts.canSpareNode() ? "" : "is needed for the quorum while other nodes are down";
}

std::string whyStillInDns(const Facts& facts) {
  if (facts.dns.failingZone.empty()) return {};
  return "cannot be withdrawn from zone " + facts.dns.failingZone + ", which is not in sync";
}

void advance(Pool& pool, Instance& instance, const Facts& facts, Timers& timers) {
  matchNode(pool, instance, facts);
  const NodeFacts* node = facts.nodeOf(instance);
  const bool isUp = node && node->isUp;
  if (instance.phase == Phase::deleting) {
    reviewDeletion(pool, instance, facts);
  } else if (!isUp && facts.terminated.contains(instance.name)) {
    const std::string reason = "the provider reports instance " + instance.name + " as terminated";
    if (instance.node.empty()) {
      discard(pool, instance, facts.now, reason);
    } else {
      enter(pool, instance, Phase::deleting, facts.now, reason);
    }
  } else if (!isUp && pool.isForced) {
    enter(pool, instance, Phase::deleting, facts.now, "the pool is removed with --force");
  } else if (instance.phase == Phase::joining) {
    advanceJoin(pool, instance, facts);
  } else if (instance.phase == Phase::draining) {
    advanceDrain(pool, instance, facts, timers);
  }
  if (instance.phase == Phase::ready)
    instance.message = isUp   ? ""
                       : node ? "its node is down"
                              : "its node has left; terminate the host at the provider";
  assignWorker(instance, facts);
}

void applyOutcome(Pool& pool, const std::string& name, Phase phase, const Outcome& outcome,
                  int64_t now) {
  Instance* instance = pool.find(name);
  if (!instance || instance->phase != phase) return;
  const bool hasFailed = outcome.kind == Outcome::Kind::failed;
  if (outcome.kind == Outcome::Kind::throttled || (hasFailed && phase == Phase::deleting)) {
    instance->message = outcome.error;
    instance->retryAt = retryTime(now, instance->attempts++);
    if (hasFailed) countFailure(pool, now, outcome.error);
  } else if (phase == Phase::deleting) {
    // The cleanup after a failed create does not show that the provider works again.
    if (!instance->node.empty() && !pool.spec.isPaused) pool.failures = 0;
    pool.decide(now, "destroy", name, "the provider has deleted it");
    std::erase_if(pool.instances, [&name](const Instance& each) { return each.name == name; });
  } else if (hasFailed && instance->node.empty()) {
    discard(pool, *instance, now, outcome.error);
  } else {
    instance->providerId = outcome.providerId;
    instance->address = outcome.address;
    enter(pool, *instance, Phase::joining, now,
          hasFailed ? outcome.error + ", but the host has joined" : "the provider has created it");
  }
}

}  // namespace pools
