#include "workloads/services/plan/rejections.h"

#include <algorithm>
#include <chrono>
#include <optional>

namespace services {
namespace {

// Swarm mode's scheduler remembers failures for the same time.
constexpr std::chrono::minutes rememberedFor(5);

}  // namespace

void Rejections::add(const Task& task, base::Time now) {
  expire(now);
  latest_[{{task.service, task.revision}, task.node}] = now;
}

const scheduler::Candidate& Rejections::choose(const Task& task,
                                               const std::vector<scheduler::Candidate>& candidates,
                                               base::Time now) {
  expire(now);
  if (latest_.empty()) return candidates.front();
  auto rejectedAt = [&](const scheduler::Candidate& node) {
    auto found = latest_.find({{task.service, task.revision}, node.id});
    return found == latest_.end() ? std::nullopt : std::optional(found->second);
  };
  return *std::min_element(
      candidates.begin(), candidates.end(),
      [&](const auto& one, const auto& other) { return rejectedAt(one) < rejectedAt(other); });
}

void Rejections::expire(base::Time now) {
  std::erase_if(latest_, [now](const auto& each) { return now >= each.second + rememberedFor; });
}

}  // namespace services
