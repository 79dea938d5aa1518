#include "operations/diagnosis/placement_sentence.h"

#include <array>
#include <utility>

namespace diagnosis {
namespace {

// See reasonFor() in workloads/scheduler/score.cc.
constexpr std::array<std::pair<std::string_view, std::string_view>, 3> strategyClauses{
    {{"spread: ", "that was the best of the eligible nodes to spread the load"},
     {"binpack: ", "that was the fullest of the eligible nodes, which keeps the others free"},
     {"random: ", "the scheduler picked one of the eligible nodes at random"}}};
// What outranks the strategy.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4> preferenceClauses{
    {{"keeps its project together", "the other containers of its project were there"},
     {"has its bind mounts", "its bind mounts are there"},
     {"has the container that it replaces", "the container that it replaced was there"},
     {"has its single-host network", "its network exists only there"}}};

}  // namespace

std::string placementSentence(std::string_view node, std::string_view reason) {
  std::string sentence = "it is on " + std::string(node);
  for (const auto& [strategy, clause] : strategyClauses) {
    const size_t start = reason.find(strategy);
    if (start == reason.npos || reason.find("% reserved", start) == reason.npos) continue;
    const std::string_view score = reason.substr(start, reason.find(';', start) - start);
    std::string_view cause = clause;
    for (const auto& [preference, words] : preferenceClauses) {
      if (score.contains(preference)) cause = words;
    }
    sentence.append(", because ").append(cause);
    // An event such as a failover precedes the score, and unmet preferences follow it.
    if (start > 2) sentence.append("; it was ").append(reason.substr(0, start - 2));
    const std::string_view unmet = reason.substr(start + score.size());
    if (!unmet.empty()) sentence.append("; the node").append(unmet.substr(1));
    return sentence;
  }
  return sentence.append(": ").append(reason);
}

}  // namespace diagnosis
