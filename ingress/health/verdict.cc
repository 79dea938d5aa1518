#include "ingress/health/verdict.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/hash.h"

namespace health {
namespace {

// One that falls ill again and again has to pass twice as often each time, until it was well for so
// long.
constexpr uint64_t maxDoublings = 4;
constexpr std::chrono::minutes forgetRelapses(10);

}  // namespace

std::vector<cluster::NodeId> observersOf(std::string_view container, const cluster::NodeId& own,
                                         const std::vector<cluster::NodeId>& up, size_t count) {
  const uint64_t seed = base::hashOf(container);
  std::vector<std::pair<uint64_t, cluster::NodeId>> others;
  for (const cluster::NodeId& each : up) {
    if (each != own) others.emplace_back(base::hashOf(each.text(), seed), each);
  }
  std::sort(others.begin(), others.end());
  std::vector<cluster::NodeId> observers = {own};
  for (const auto& each : others) {
    if (observers.size() < count) observers.push_back(each.second);
  }
  return observers;
}

uint64_t Opinion::neededToBeWell(const labels::HealthCheck& check, base::Time now) const {
  bool isForgotten = relapses_ == 0 || now >= relapsedAt_ + forgetRelapses;
  return isForgotten ? check.healthyAfter
                     : check.healthyAfter << std::min(relapses_ - 1, maxDoublings);
}

bool Opinion::take(bool passed, const labels::HealthCheck& check, base::Time now) {
  inARow_ = passed == isPassing_ ? inARow_ + 1 : 1;
  isPassing_ = passed;
  uint64_t needed = passed ? neededToBeWell(check, now) : check.unhealthyAfter;
  if (isKnown_ && !isWell_) needed = 1;
  if (inARow_ < needed || isWell_ == passed) return false;
  if (isWell_ && !passed) {
    relapses_ = now >= relapsedAt_ + forgetRelapses ? 1 : relapses_ + 1;
    relapsedAt_ = now;
  }
  isWell_ = passed;
  return true;
}

std::string_view nameOf(Verdict verdict) {
  constexpr std::string_view names[] = {"starting", "healthy", "unhealthy"};
  return names[static_cast<size_t>(verdict)];
}

Verdict verdictOf(Verdict before, std::span<const Vote> votes, size_t living, bool mayStart) {
  auto count = [&](bool isWell) {
    return static_cast<size_t>(std::count(votes.begin(), votes.end(), Vote(isWell)));
  };
  size_t majority = living / 2 + 1;
  if (count(true) >= majority) return Verdict::healthy;
  if (count(false) < majority) return before;
  return before == Verdict::starting && mayStart ? before : Verdict::unhealthy;
}

}  // namespace health
