#include "operations/zones/batches.h"

#include <algorithm>

namespace zones {
namespace {

// A batch is closed at either limit. One more change then still fits into a DNS message.
constexpr size_t maxBatchNames = 20, maxBatchBytes = 24'000;

size_t wireSizeOf(const RecordSets& sets) {
  constexpr size_t recordOverhead = 12;
  size_t bytes = 0;
  for (const RecordSet& set : sets) {
    for (const std::string& value : set.values)
      bytes += set.name.size() + recordOverhead + value.size();
  }
  return bytes;
}

}  // namespace

const std::string& changedName(const Change& change) {
  return (change.after.empty() ? change.before : change.after).back().name;
}

std::vector<Batch> batchesOf(std::vector<Change> changes, const Refusals& refusals) {
  const auto rankOf = [&refusals](const Change& each) {
    const auto found = refusals.find(changedName(each));
    return std::pair(found == refusals.end() ? 0 : found->second, each.before.empty());
  };
  std::ranges::stable_sort(changes, {}, rankOf);
  std::vector<Batch> batches;
  size_t bytes = 0;
  for (Change& each : changes) {
    if (batches.empty() || batches.back().size() == maxBatchNames || bytes >= maxBatchBytes ||
        rankOf(each).first > 0 || rankOf(each) != rankOf(batches.back().back())) {
      batches.emplace_back();
      bytes = 0;
    }
    bytes += wireSizeOf(each.before) + wireSizeOf(each.after);
    batches.back().push_back(std::move(each));
  }
  return batches;
}

}  // namespace zones
