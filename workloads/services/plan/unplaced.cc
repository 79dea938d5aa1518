#include "workloads/services/plan/unplaced.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace services {

std::string whyNowhere(const scheduler::Placement& placement) {
  struct Reason {
    std::string_view filter, words;
    bool isCounted = true;
  };
  constexpr Reason reasons[] = {
      {"availability", "not available for new tasks"},
      {"health", "not available for new tasks"},
      {"node", "not available for new tasks"},
      {"reservation", insufficientResources},
      {"slots", insufficientResources},
      {"plugin", "missing plugin"},
      {"whitelist", "scheduling constraints not satisfied"},
      {"constraint", "scheduling constraints not satisfied"},
      {"require-any", "scheduling constraints not satisfied"},
      {"platform", "unsupported platform"},
      {"address", "the address of a published port is missing"},
      {"port", "host-mode port already in use"},
      {"max-per-node", perNodeLimitReached, false},
  };
  std::vector<std::pair<std::string, size_t>> counts;
  for (const Reason& reason : reasons) {
    auto count = static_cast<size_t>(
        std::count_if(placement.rejected.begin(), placement.rejected.end(),
                      [&](const auto& each) { return each.filter == reason.filter; }));
    if (count == 0) continue;
    std::string words(reason.words);
    auto same = std::find_if(counts.begin(), counts.end(),
                             [&](const auto& each) { return each.first == words; });
    if (same == counts.end()) {
      counts.emplace_back(std::move(words), count);
    } else {
      same->second += count;
    }
  }
  std::string text;
  for (const auto& [words, count] : counts) {
    text += text.empty() ? "" : "; ";
    std::string nodes = std::to_string(count) + (count == 1 ? " node" : " nodes");
    if (words.starts_with("not available")) {
      text += nodes + " " + words;
    } else {
      text += words + (words.starts_with("max") ? "" : " on " + nodes);
    }
  }
  if (text.empty()) text = placement.why.substr(0, placement.why.find('\n'));
  return "no suitable node" + (text.empty() ? "" : " (" + text + ")");
}

const scheduler::Rejection* rejectionOf(const std::string& node,
                                        const scheduler::Placement& placement) {
  auto found = std::ranges::find(placement.rejected, node, &scheduler::Rejection::id);
  return found == placement.rejected.end() ? nullptr : &*found;
}

std::string obstacleOn(const std::string& node, const scheduler::Placement& placement) {
  const scheduler::Rejection* found = rejectionOf(node, placement);
  if (!found) return "has left the cluster";
  if (found->filter == "availability") return found->message.substr(0, found->message.find(';'));
  if (found->filter == "health") return "is down";
  if (found->filter == "max-per-node") return "is full: " + std::string(perNodeLimitReached);
  return "cannot run the task: " + found->message;
}

}  // namespace services
