#include "workloads/services/spec/task_volumes.h"

#include <algorithm>

#include "base/text.h"
#include "docker/mount_source.h"
#include "labels/storage_policy.h"
#include "labels/text.h"
#include "workloads/services/spec/mount_options.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/template.h"

namespace services {
namespace {

bool mountsDevice(const rapidjson::Value& mount) {
  return !base::text(driverOptionsOf(mount), "device").empty();
}

bool isOfOneSlot(const rapidjson::Value& mount, const Spec& spec) {
  return !isGlobal(spec.mode) &&
         (spec.replicas <= 1 || base::text(mount, "Source").contains(".Task.Slot"));
}

}  // namespace

bool mayHoldData(const rapidjson::Value& mount) {
  return !base::isTrue(mount, "ReadOnly") && docker::isDataSource(base::text(mount, "Source"));
}

VolumeScope scopeOf(const rapidjson::Value& mount, const Spec& spec) {
  const std::string_view source = base::text(mount, "Source");
  auto mentions = [source](std::string_view field) {
    return source.contains("{{") && source.contains(field);
  };
  if (base::text(mount, "Type") != "volume" || source.empty() || mentions(".Task.ID") ||
      mentions(".Task.Name") || mentions(".Node."))
    return VolumeScope::none;
  const rapidjson::Value& driver = part(part(mount, "VolumeOptions"), "DriverConfig");
  const std::string_view plugin = base::text(driver, "Name");
  if (!plugin.empty() && plugin != "local") return VolumeScope::none;
  // All mounts of a relative path show the same files, as they do under Compose.
  const bool isOfMany = isGlobal(spec.mode) || (spec.replicas > 1 && !mentions(".Task.Slot") &&
                                                std::ranges::count(spec.dataVolumes, source) == 0);
  return mountsDevice(mount) || isOfMany ? VolumeScope::perNode : VolumeScope::single;
}

TaskVolumes volumesOf(const Service& service, const Task& task) {
  TaskVolumes volumes;
  const std::string_view text = service.templateOf(task.revision);
  if (!text.contains("\"Mounts\"")) return volumes;
  const rapidjson::Document json = base::parseJson(text), spec = base::parseJson(service.spec);
  const rapidjson::Value& container = part(json, "ContainerSpec");
  const TemplateValues values = valuesOf(service, task, {});
  each(container, "Mounts", [&](const rapidjson::Value& mount) {
    const VolumeScope scope = scopeOf(mount, service.asked);
    if (const std::string_view path = hostPathOf(mount); !path.empty()) {
      volumes.hasBinds = true;
      if (mayHoldData(mount)) volumes.boundData.push_back(docker::cleanSource(path));
    }
    if (const std::string_view source = base::text(mount, "Source");
        !source.empty() && mayHoldData(mount))
      volumes.written.push_back(docker::cleanSource(expand(source, values).text));
    volumes.hasPerNode = volumes.hasPerNode || scope == VolumeScope::perNode;
    if (scope == VolumeScope::perNode && !mountsDevice(mount))
      volumes.copied.push_back(expand(base::text(mount, "Source"), values).text);
    if (scope == VolumeScope::perNode && !hostPathOf(mount).empty() && mayHoldData(mount) &&
        isOfOneSlot(mount, service.asked))
      volumes.devices.push_back(expand(base::text(mount, "Source"), values).text);
    if (scope == VolumeScope::single)
      volumes.single.push_back(expand(base::text(mount, "Source"), values).text);
  });
  for (const rapidjson::Value* given : {&part(container, "Labels"), &part(spec, "Labels")}) {
    const std::string_view choice = base::trimmed(base::text(*given, "io.drover.volumes"));
    volumes.mayStartEmpty = volumes.mayStartEmpty || labels::equalIgnoringCase(choice, "empty");
  }
  return volumes;
}

bool hasExclusiveData(const Service& service) {
  const std::string_view text = service.templateOf(service.revision);
  if (isGlobal(service.asked.mode) || !text.contains("\"Mounts\"")) return false;
  const rapidjson::Document json = base::parseJson(text);
  const auto isExclusive = [&service](const rapidjson::Value& mount) {
    const std::string_view source = base::text(mount, "Source");
    return !source.empty() && mayHoldData(mount) && !docker::isSystemPath(source) &&
           (service.asked.replicas == 1 || source.contains(".Task.Slot"));
  };
  return std::ranges::any_of(base::elements(part(json, "ContainerSpec"), "Mounts"), isExclusive);
}

std::set<std::string> namedVolumesOf(const Service& service) {
  constexpr uint64_t listedSlots = 100;
  std::set<std::string> names;
  const rapidjson::Document json = base::parseJson(service.templateOf(service.revision));
  each(part(json, "ContainerSpec"), "Mounts", [&](const rapidjson::Value& mount) {
    if (scopeOf(mount, service.asked) == VolumeScope::none) return;
    const std::string_view source = base::text(mount, "Source");
    const uint64_t slots = !source.contains(".Task.Slot") ? 1 : listedSlots;
    Task task;
    for (task.slot = 1; task.slot <= slots; task.slot++)
      names.insert(expand(source, valuesOf(service, task, {})).text);
  });
  return names;
}

std::string storageFault(const Service& service) {
  auto labelsOf = [](const rapidjson::Value& object) {
    const std::map<std::string, std::string> given = base::textMap(object, "Labels");
    return labels::Labels(given.begin(), given.end());
  };
  if (!service.spec.contains("io.drover.")) return {};
  const rapidjson::Document spec = base::parseJson(service.spec);
  if (const labels::Labels own = labels::storageLabelsOf(labelsOf(spec)); !own.empty())
    return own.begin()->first +
           ": is a container label; use --container-label, or labels instead of deploy.labels";
  const rapidjson::Value& container = part(part(spec, "TaskTemplate"), "ContainerSpec");
  const bool coversAll = !labels::storageLabelsOf(labelsOf(container)).empty();
  for (const rapidjson::Value& mount : base::elements(container, "Mounts")) {
    const labels::Labels given = labelsOf(part(mount, "VolumeOptions"));
    const labels::DecodedStorage decoded = labels::decodeVolumeLabels(given);
    if (decoded.problem) return decoded.problem->message();
    const bool isCovered =
        (coversAll && !base::isTrue(mount, "ReadOnly")) || !labels::storageLabelsOf(given).empty();
    const VolumeScope scope = scopeOf(mount, service.asked);
    if (!isCovered || decoded.policy.isShared || scope == VolumeScope::none) continue;
    const std::string volume(base::text(mount, "Source"));
    if (scope == VolumeScope::perNode && !isOfOneSlot(mount, service.asked))
      return "volume " + volume + " cannot have a storage policy, because several tasks use its " +
             "name; use one replica, or put {{.Task.Slot}} into the name";
    if (service.asked.update.startsFirst || service.asked.rollback.startsFirst)
      return "volume " + volume + " has a storage policy, so the service must update stop-first";
  }
  return {};
}

std::string homeOf(const VolumeEvidence& evidence) {
  const std::vector<std::string>& holders = evidence.holders;
  auto holds = [&](const std::string& node) {
    return std::find(holders.begin(), holders.end(), node) != holders.end();
  };
  // Where several copies exist, each slot keeps the one that it used last.
  const Task* previous = evidence.previous;
  if (previous && holds(previous->node) &&
      (!isOver(previous->state) || previous->changed >= evidence.stored.since))
    return previous->node;
  if (!evidence.assigned.empty()) return evidence.assigned;
  // A node that reports its volumes without this one has had it removed. A host that leaves and
  // joins again brings the volume back under another node ID.
  const bool isLostWithNode =
      evidence.storedNode == VolumeEvidence::Node::removed && holders.empty();
  if (holds(evidence.stored.node) || evidence.storedNode == VolumeEvidence::Node::silent ||
      isLostWithNode)
    return evidence.stored.node;
  return holders.empty() ? std::string() : holders.front();
}

}  // namespace services
