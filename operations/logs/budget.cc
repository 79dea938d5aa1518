#include "operations/logs/budget.h"

#include <algorithm>

namespace logs {
namespace {

// This bounds the number of files, whose descriptions are in memory.
constexpr uint64_t maxKeptLogs = 5'000;

struct Usage {
  uint64_t bytes = 0;
  std::vector<const KeptLog*> logs;
};

}  // namespace

std::vector<std::string> logsToDelete(const KeptLogs& all, const KeptLogSettings& settings,
                                      int64_t now) {
  const uint64_t leastBytes = std::max<uint64_t>(settings.keptLogsSize / maxKeptLogs, 4096);
  const int64_t oldest =
      now - std::chrono::ceil<std::chrono::seconds>(settings.keptLogsAge).count();
  std::vector<std::string> deleted;
  std::map<std::string, Usage> groups;
  uint64_t total = 0;
  for (const auto& [id, log] : all) {
    if (log.removedAt < oldest) {
      deleted.push_back(id);
      continue;
    }
    Usage& usage = groups[log.group()];
    usage.logs.push_back(&log);
    usage.bytes += std::max(log.bytes, leastBytes);
    total += std::max(log.bytes, leastBytes);
  }
  while (total > settings.keptLogsSize) {
    Usage& largest = std::ranges::max_element(groups, {}, [](const auto& each) {
                       return each.second.bytes;
                     })->second;
    const auto first = std::ranges::min_element(largest.logs, {}, [](const KeptLog* each) {
      return std::pair(each->removedAt, each->createdAt);
    });
    deleted.push_back((*first)->id);
    largest.bytes -= std::max((*first)->bytes, leastBytes);
    total -= std::max((*first)->bytes, leastBytes);
    largest.logs.erase(first);
  }
  return deleted;
}

}  // namespace logs
