#include "ingress/server_watch.h"

#include <utility>

#include "base/offload.h"

namespace ingress {
namespace {

// An application that has just started opens its port soon, so a failing server is probed often.
constexpr base::milliseconds probeServingEvery(10'000), probeFailingEvery(2'000);
// Probes that are due this soon join the current pass.
constexpr base::milliseconds probeEarlyBy(1'000);

}  // namespace

ServerWatch::ServerWatch(const catalog::Runtime& runtime, BackendProbe probe)
    : loop_(runtime.loop),
      probe_(std::move(probe)),
      controller_(runtime, {.name = "backend-probes", .runsOn = catalog::RunsOn::demand},
                  [this] { return probeDue(); }) {}

void ServerWatch::setTargets(const std::set<ProbeTarget>& targets) {
  auto isGone = [&targets](const auto& each) { return !targets.contains(each.first); };
  std::erase_if(due_, isGone);
  std::erase_if(results_, isGone);
  if (due_.size() == targets.size()) return;
  for (const ProbeTarget& each : targets) due_.try_emplace(each, loop_.now());
  controller_.wake();
}

base::Task<> ServerWatch::probeDue() {
  std::map<ProbeTarget, ProbeTarget> sent;  // by the target that it stands for
  std::set<ProbeTarget> targets;
  for (auto& [target, time] : due_) {
    if (time > loop_.now() + probeEarlyBy) continue;
    // HAProxy repeats a health check that has passed once.
    const auto last = results_.find(target);
    const bool hasPassed = last != results_.end() && last->second == ProbeResult::accepted;
    sent[target] = hasPassed ? ProbeTarget{target.container, target.address, target.port} : target;
    targets.insert(sent[target]);
    time = loop_.now() + probeFailingEvery;
  }
  if (!targets.empty()) {
    auto work = [probe = probe_, targets = std::move(targets)] { return probe(targets); };
    const ProbeResults found = co_await base::offload(loop_, std::move(work));
    for (const auto& [target, probed] : sent) {
      if (!found.contains(probed)) continue;
      const ProbeResult result = found.at(probed);
      const auto due = due_.find(target);
      if (due == due_.end()) continue;
      results_[target] = result;
      due->second =
          loop_.now() + (result == ProbeResult::accepted ? probeServingEvery : probeFailingEvery);
    }
  }
  for (const auto& [target, time] : due_) controller_.wakeAt(time);
}

}  // namespace ingress
