#include "services/spec/task_volumes.h"

#include <algorithm>

#include "labels/text.h"
#include "services/spec/spec_json.h"
#include "services/spec/template.h"

namespace services {

VolumeScope scopeOf(const rapidjson::Value& mount, const Spec& spec) {
  const std::string_view source = base::text(mount, "Source");
  auto mentions = [source](std::string_view field) {
    return source.find("{{") != std::string_view::npos &&
           source.find(field) != std::string_view::npos;
  };
  if (base::text(mount, "Type") != "volume" || source.empty() || mentions(".Task.ID") ||
      mentions(".Task.Name") || mentions(".Node."))
    return VolumeScope::none;
  const rapidjson::Value& driver = part(part(mount, "VolumeOptions"), "DriverConfig");
  const std::string_view plugin = base::text(driver, "Name");
  if (!plugin.empty() && plugin != "local") return VolumeScope::none;
  const bool isDevice = !base::text(part(driver, "Options"), "device").empty();
  const bool isOfMany = isGlobal(spec.mode) || (spec.replicas > 1 && !mentions(".Task.Slot"));
  return isDevice || isOfMany ? VolumeScope::perNode : VolumeScope::single;
}

TaskVolumes volumesOf(const Service& service, const Task& task) {
  TaskVolumes volumes;
  const std::string_view text = service.templateOf(task.revision);
  if (text.find("\"volume\"") == std::string_view::npos) return volumes;
  const rapidjson::Document json = base::parseJson(text), spec = base::parseJson(service.spec);
  const rapidjson::Value& container = part(json, "ContainerSpec");
  const TemplateValues values = valuesOf(service, task, {});
  each(container, "Mounts", [&](const rapidjson::Value& mount) {
    const VolumeScope scope = scopeOf(mount, service.asked);
    volumes.hasPerNode = volumes.hasPerNode || scope == VolumeScope::perNode;
    if (scope == VolumeScope::single)
      volumes.single.push_back(expand(base::text(mount, "Source"), values).text);
  });
  for (const rapidjson::Value* given : {&part(container, "Labels"), &part(spec, "Labels")}) {
    const std::string_view choice = labels::trimmed(base::text(*given, "io.drover.volumes"));
    volumes.mayStartEmpty = volumes.mayStartEmpty || labels::equalIgnoringCase(choice, "empty");
  }
  return volumes;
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
