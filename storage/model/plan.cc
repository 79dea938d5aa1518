#include "storage/model/plan.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "base/hash.h"

namespace storage {
namespace {

void changeHome(Volume& volume, const Handover& handover) {
  // A home that is lost just after a move may never have used the data that it was given.
  for (auto& [node, holder] : volume.holders) {
    if (holder.role == Role::former && handover.cause == Handover::Cause::failover)
      holder = {Role::diverged};
  }
  volume.home = handover.to;
  volume.epoch++;
  volume.loss.reset();
  volume.holders.erase(handover.to);
  volume.holders[handover.from] = handover.cause == Handover::Cause::failover
                                      ? Holder{Role::diverged}
                                      : Holder{Role::former, 0, handover.sequence};
}

bool keepsReplica(const ReplicaCandidate& node) {
  if (node.isDrained) return false;
  return node.isUp ? node.isEligible : node.downFor < replaceReplicaAfter;
}

}  // namespace

std::vector<std::string> chooseReplicas(const Volume& volume,
                                        std::span<const ReplicaCandidate> nodes) {
  size_t wanted = volume.policy.replicas;
  std::vector<std::string> chosen;
  std::multiset<std::string> zones;
  std::vector<const ReplicaCandidate*> others;
  for (const ReplicaCandidate& each : nodes) {
    const bool isReady = each.isUp && each.isEligible && each.isUsable;
    if (each.node == volume.home) {
      zones.insert(each.zone);
    } else if (volume.hasRole(each.node, Role::replica) ? keepsReplica(each) : isReady) {
      others.push_back(&each);
    }
  }
  auto rank = [&](const ReplicaCandidate* each) {
    const bool isReplica = volume.hasRole(each->node, Role::replica);
    return std::tuple(volume.policy.failsOver() && each->isUp && !each->fitsContainers,
                      !each->hasRelatedReplica, !isReplica, zones.count(each->zone),
                      !volume.holders.contains(each->node),
                      base::hashOf(each->node, base::hashOf(volume.id)));
  };
  bool isAwaited = false;
  while (chosen.size() < wanted && !others.empty()) {
    const auto best = std::ranges::min_element(others, {}, rank);
    const std::string& node = (*best)->node;
    if (volume.hasRole(node, Role::former)) {
      // Its copy is current, and it can be the replica in a moment.
      isAwaited = true;
      wanted--;
    } else if (!volume.hasRole(node, Role::diverged) && !volume.hasRole(node, Role::released)) {
      chosen.push_back(node);
      zones.insert((*best)->zone);
    }
    others.erase(best);
  }
  if (chosen.empty() && wanted > 0 && !isAwaited) {
    // A replica on a drained node is better than none.
    for (const ReplicaCandidate& each : nodes) {
      if (each.isUp && each.isDrained && each.node != volume.home &&
          volume.hasRole(each.node, Role::replica))
        return {each.node};
    }
    chosen.push_back(volume.home);
  }
  std::ranges::sort(chosen);
  return chosen;
}

void setReplicas(Volume& volume, const std::vector<std::string>& nodes, int64_t now) {
  for (auto& [node, holder] : volume.holders) {
    if (holder.role == Role::replica) holder = {Role::archive, now + keepCopySeconds};
  }
  for (const std::string& node : nodes) {
    if (!volume.isLeftOn(node) && !volume.hasRole(node, Role::released)) volume.holders[node] = {};
  }
}

std::vector<ReplicaReport::Commit> decideCommits(std::span<const ReplicaReport> reports) {
  std::vector<ReplicaReport::Commit> commits;
  for (const ReplicaReport& each : reports) {
    const uint64_t sequence = each.prepared.sequence;
    auto hasAccepted = [&](const auto& other) { return other.committed.sequence == sequence; };
    auto hasPrepared = [&](const auto& other) { return other.prepared.sequence == sequence; };
    const bool counts = sequence != 0 && (std::ranges::any_of(reports, hasAccepted) ||
                                          std::ranges::all_of(reports, hasPrepared));
    commits.push_back(counts ? each.prepared : each.committed);
  }
  return commits;
}

bool areTorn(std::span<const LinkedCopy> copies) {
  std::map<std::string, uint64_t> sequences;  // by link
  for (const LinkedCopy& copy : copies) {
    for (const std::string& link : copy.links) {
      if (sequences.emplace(link, copy.sequence).first->second != copy.sequence) return true;
    }
  }
  return false;
}

bool beginMove(Volume& lead, Handover handover) {
  if (lead.home != handover.from || lead.handover || lead.restore || lead.loss || lead.removed)
    return false;
  handover.phase = Handover::Phase::stopping;
  lead.handover = std::move(handover);
  return true;
}

bool abortMove(Volume& lead) {
  if (!lead.handover || lead.handover->phase != Handover::Phase::stopping) return false;
  lead.handover->phase = Handover::Phase::aborted;
  return true;
}

bool commitMove(Volume& lead, uint64_t sequence) {
  if (!lead.handover || lead.handover->phase != Handover::Phase::stopping) return false;
  lead.handover->phase = Handover::Phase::committed;
  lead.handover->sequence = sequence;
  changeHome(lead, *lead.handover);
  return true;
}

bool commitFailover(Volume& lead, const Volume& seen, Handover handover) {
  if (lead.epoch != seen.epoch || lead.confirmations != seen.confirmations || lead.removed ||
      lead.handover != seen.handover || !lead.hasCopyOn(handover.to))
    return false;
  handover.phase = Handover::Phase::committed;
  handover.cause = Handover::Cause::failover;
  changeHome(lead, handover);
  lead.handover = std::move(handover);
  return true;
}

bool followHandover(Volume& volume, const Handover& handover) {
  if (volume.home != handover.from) return false;
  changeHome(volume, handover);
  volume.handover.reset();
  return true;
}

bool revokeHandover(Volume& volume, const Handover& handover) {
  const bool isLead = volume.id == handover.volumes.front();
  // The destination's copy is fenced with the next epoch before the volume follows the lead.
  if (!isLead && volume.home == handover.from) {
    volume.epoch += 2;
    return true;
  }
  if (isLead ? volume.handover != handover : volume.home != handover.to) return false;
  volume.home = handover.from;
  volume.epoch++;
  volume.holders.erase(handover.from);
  volume.holders[handover.to] = {};
  if (isLead) volume.handover->phase = Handover::Phase::aborted;
  return true;
}

// A move that was aborted before its commit has no sequence number.
bool wasRevoked(const Handover& handover) {
  return handover.phase == Handover::Phase::aborted &&
         (handover.cause == Handover::Cause::failover || handover.sequence != 0);
}

bool confirmHome(Volume& volume, const std::string& node) {
  if (volume.home != node) return false;
  volume.confirmations++;
  return true;
}

RestorePeer restorePeerOf(const Volume& volume, const Volume& other) {
  if (!volume.restore || !other.restore || other.restore->phase == Restore::Phase::done)
    return RestorePeer::ready;
  const Restore& theirs = *other.restore;
  if (theirs.id != volume.restore->id) {
    if (theirs.phase != Restore::Phase::writing) return RestorePeer::ready;
    // A restore with --only does not list this volume, so the user has chosen the difference.
    if (theirs.snapshot != volume.restore->snapshot &&
        std::ranges::contains(theirs.volumes, volume.id))
      return RestorePeer::otherSnapshot;
  }
  return theirs.isWritten ? RestorePeer::ready : RestorePeer::unwritten;
}

bool markDivergedSaved(Volume& volume, const std::string& node) {
  if (!volume.hasRole(node, Role::diverged)) return false;
  volume.holders[node] = {Role::former};
  return true;
}

bool markCopyReturned(Volume& volume, const std::string& node) {
  if (!volume.missingCopies.contains(node) || volume.home == node || volume.isLeftOn(node) ||
      volume.handover || volume.removed)
    return false;
  volume.holders[node] = {Role::diverged};
  return true;
}

bool markRetired(Volume& volume, const std::string& node, int64_t now) {
  if (!volume.hasRole(node, Role::former)) return false;
  volume.holders[node] = {Role::archive, now + keepCopySeconds};
  return true;
}

void markRemoved(Volume& volume, int64_t now) {
  volume.removed = now;
  volume.restore.reset();
  volume.restarts.clear();
  volume.holders.try_emplace(volume.home);
  for (auto& [node, holder] : volume.holders) {
    if (holder.role == Role::replica || holder.role == Role::archive) holder = {Role::archive};
  }
}

milliseconds possibleLoss(milliseconds age, milliseconds lostFor, milliseconds fenceAfter) {
  return std::max(age - lostFor, milliseconds(0)) + fenceAfter;
}

}  // namespace storage
