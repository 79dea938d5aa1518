#include "workloads/orchestrator/move/units.h"

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <string_view>

#include "cluster/catalog/container_spec.h"
#include "docker/create_request.h"
#include "labels/identity.h"

namespace orchestrator {

// Connected components by union-find, each filled depth first along what its containers use.
std::vector<Unit> unitsOf(const std::vector<Ties>& all) {
  std::map<std::string_view, size_t> numbers;
  for (size_t each = 0; each < all.size(); each++) numbers.emplace(all[each].container, each);
  std::vector<size_t> parent(all.size());
  std::iota(parent.begin(), parent.end(), 0);
  auto rootOf = [&](size_t each) {
    while (parent[each] != each) each = parent[each] = parent[parent[each]];
    return each;
  };
  for (size_t each = 0; each < all.size(); each++) {
    for (const std::vector<std::string>* others : {&all[each].uses, &all[each].sidekicks}) {
      for (const std::string& other : *others) {
        auto known = numbers.find(other);
        if (known == numbers.end()) continue;
        const size_t root = rootOf(each);
        parent[rootOf(known->second)] = root;
      }
    }
  }

  std::vector<Unit> units(all.size());
  std::vector<bool> isTaken(all.size());
  std::function<void(size_t)> take = [&](size_t each) {
    if (isTaken[each]) return;
    isTaken[each] = true;
    for (const std::string& used : all[each].uses) {
      if (auto known = numbers.find(used); known != numbers.end()) take(known->second);
    }
    units[rootOf(each)].push_back(all[each].container);
  };
  for (size_t each = 0; each < all.size(); each++) take(each);
  std::erase(units, Unit());
  return units;
}

std::vector<Unit> unitsOn(const cluster::NodeId& node, const catalog::ContainerIndex& index,
                          const cluster::Records& records, const scheduler::Scheduler& scheduler) {
  std::vector<Ties> all;
  for (const auto& [id, entry] : index.of(node)) {
    Ties& ties = all.emplace_back(Ties{entry->first});
    for (const scheduler::Container* each : scheduler.restOfUnit(entry->first))
      ties.sidekicks.push_back(each->id);
    const cluster::Record* spec = records.find(node, catalog::specRecordOf(entry->first));
    if (!spec) continue;
    for (const std::string& each : docker::CreateRequest(spec->value).containers()) {
      if (const auto* used = index.find(each).entry) ties.uses.push_back(used->first);
    }
  }
  std::stable_partition(all.begin(), all.end(), [&](const Ties& each) {
    const scheduler::Container* known = scheduler.container(each.container);
    return known && !labels::sidekicksOf(known->labels).empty();
  });
  return unitsOf(all);
}

}  // namespace orchestrator
