#include "workloads/orchestrator/model/container_labels.h"

#include <algorithm>
#include <vector>

#include "labels/decode.h"
#include "labels/health_labels.h"
#include "labels/identity.h"

namespace orchestrator {

labels::Labels mapped(const catalog::LabelList& list) {
  labels::Labels labels;
  for (const auto& [key, value] : list) labels.emplace(key, value);
  return labels;
}

std::string unitOf(const catalog::ContainerIndex::Entry& entry) {
  labels::Identity identity = labels::identityOf(mapped(entry.second.labels));
  return identity.unit(identity.service);
}

bool isTask(const catalog::LabelList& labels) {
  return catalog::findLabel(labels, "com.docker.swarm.task.id") != nullptr;
}

bool asksToBeHealed(const catalog::LabelList& labels, bool otherwise) {
  if (isTask(labels)) return false;
  labels::Labels asking;
  for (const auto& [key, value] : labels) {
    if (key.contains("reschedule") || labels::isAboutHealth(key)) asking.emplace(key, value);
  }
  if (asking.empty()) return otherwise;
  labels::Decoded decoded = labels::decode(asking);
  if (decoded.problem) return false;
  const labels::Policy& policy = decoded.policy;
  if (policy.reschedule) return *policy.reschedule == labels::Reschedule::onNodeFailure;
  return otherwise || policy.unhealthyAction == labels::UnhealthyAction::recreate;
}

bool isFenced(const catalog::LabelList& labels) {
  const std::string* fence = catalog::findLabel(labels, "io.drover.fence");
  return fence && *fence == "strict";
}

std::string usedAlone(const labels::Policy& policy, const catalog::ContainerIndex& index) {
  if (!policy.global) return {};
  std::vector<std::string> units;
  units.reserve(policy.sidekicks.size());
  for (const std::string& each : policy.sidekicks) units.push_back(policy.identity.unit(each));
  for (const std::string& name : policy.containers) {
    const catalog::ContainerIndex::Entry* entry = index.find(name).entry;
    bool isGlobal = entry && index.globals().contains(entry->first);
    std::string unit = entry ? unitOf(*entry) : std::string();
    if (!isGlobal && (unit.empty() || !std::ranges::contains(units, unit))) return name;
  }
  return {};
}

}  // namespace orchestrator
