#include "workloads/services/spec/volume_use.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "base/json.h"
#include "workloads/services/spec/sidekicks.h"

namespace services {
namespace {

bool isReadOnlyBind(const std::string& bind) {
  const std::string options = "," + bind.substr(bind.rfind(':') + 1) + ",";
  return options.contains(",ro,");
}

// A mount that is not known to be read-only counts as one that writes.
void addUsesOfRequest(VolumeUses& uses, const docker::CreateRequest& request) {
  std::map<std::string, int> mounts, readers;
  for (const std::string& each : request.volumes()) mounts[each]++;
  if (mounts.empty()) return;
  const rapidjson::Document json = base::parseJson(request.body());
  const rapidjson::Value& host = base::child(json, "HostConfig");
  for (const rapidjson::Value& each : base::elements(host, "Mounts")) {
    if (base::isTrue(each, "ReadOnly")) readers[std::string(base::text(each, "Source"))]++;
  }
  for (const std::string& each : base::texts(host, "Binds")) {
    if (isReadOnlyBind(each)) readers[each.substr(0, each.find(':'))]++;
  }
  for (const auto& [name, count] : mounts)
    uses[name] = std::max(uses[name], count > readers[name] ? VolumeUse::writes : VolumeUse::reads);
}

VolumeUses usesInSlots(const Service& service, std::set<uint64_t> slots,
                       const std::vector<TaskNode>& nodes) {
  std::vector<TaskNode> places(1);
  const bool isOnEachNode = isGlobal(service.asked.mode);
  if (isOnEachNode || service.spec.contains(".Node"))
    places.insert(places.end(), nodes.begin(), nodes.end());
  if (isOnEachNode) slots = {0};
  VolumeUses uses;
  for (const TaskNode& node : places) {
    for (const uint64_t slot : slots) {
      const base::Result<std::vector<UnitMember>> unit =
          unitOf(requestInSlot(service, slot, node, [](const std::string& name) { return name; }));
      if (!unit.ok()) continue;
      for (const UnitMember& each : unit.value()) addUsesOfRequest(uses, each.request);
    }
  }
  return uses;
}

// Returns slot 1, and the first few numbers in the name.
std::set<uint64_t> slotsThatMayName(std::string_view volume) {
  constexpr size_t maxSlots = 8;
  std::set<uint64_t> slots{1};
  const char* end = volume.data() + volume.size();
  for (const char* at = volume.data(); at < end && slots.size() < maxSlots; at++) {
    uint32_t slot = 0;
    if (std::from_chars(at, end, slot).ec == std::errc() && slot > 0) slots.insert(slot);
  }
  return slots;
}

}  // namespace

std::string requestInSlot(const Service& service, uint64_t slot, const TaskNode& node,
                          const NetworkName& networkName) {
  Task task;
  task.id = "task";
  task.slot = slot;
  task.node = node.id;
  task.revision = service.revision;
  return requestOf(service, task, node, networkName).body;
}

VolumeUses usesOfFirstTask(const Service& service) {
  return usesInSlots(service, {1}, {});
}

VolumeUses usesOfTasks(const Service& service, const std::vector<TaskNode>& nodes) {
  constexpr uint64_t maxSlots = 16;
  VolumeUses first = usesOfFirstTask(service);
  if (first.empty() || !hasPlaceholders(service)) return first;
  std::set<uint64_t> slots{1};
  for (uint64_t slot = 2; slot <= std::min(service.asked.replicas, maxSlots); slot++)
    slots.insert(slot);
  return usesInSlots(service, std::move(slots), nodes);
}

VolumeUse possibleUseOf(const Service& service, const std::string& volume,
                        const std::vector<TaskNode>& nodes) {
  return usesInSlots(service, slotsThatMayName(volume), nodes)[volume];
}

bool hasPlaceholders(const Service& service) {
  return service.spec.contains("{{");
}

}  // namespace services
