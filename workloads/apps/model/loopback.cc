#include "workloads/apps/model/loopback.h"

#include <algorithm>

#include "docker/loopback_address.h"
#include "labels/decode.h"
#include "workloads/scheduler/projects.h"
#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

constexpr std::string_view pinPrefix = "node.id==";

bool hasLoopbackBinding(const JsonEdit& hostConfig) {
  return std::ranges::any_of(membersOf(hostConfig["PortBindings"]), [](const auto& port) {
    return std::ranges::any_of(base::elements(*port.second), [](const Json& binding) {
      return docker::isLoopbackAddress(base::text(binding, "HostIp"));
    });
  });
}

}  // namespace

bool needsLoopbackPin(const JsonEdit& spec) {
  Labels given = textMembers(spec["TaskTemplate.ContainerSpec.Labels"]);
  if (!hasLoopbackBinding(JsonEdit(given["io.drover.host-config"]))) return false;
  const services::Spec asked = services::readSpec(services::ServiceSpec(spec.json()));
  if (asked.mode != services::Mode::replicated || asked.replicas != 1 || !asked.constraints.empty())
    return false;
  // These labels ask for a task that changes its node with its volume.
  if (spec.text().contains("\"io.drover.failover.") ||
      spec.text().contains("\"io.drover.volumes\""))
    return false;
  return !scheduler::isPlacedByRules(
      labels::decode(labels::Labels(given.begin(), given.end())).policy);
}

std::string pinnedNodeOf(const JsonEdit& spec) {
  const std::vector<std::string> constraints =
      base::texts(spec["TaskTemplate.Placement"], "Constraints");
  if (constraints.size() != 1 || !constraints.front().starts_with(pinPrefix)) return {};
  return constraints.front().substr(pinPrefix.size());
}

void pinToNode(JsonEdit& spec, const std::string& node) {
  spec.setTexts("TaskTemplate.Placement.Constraints", {std::string(pinPrefix) + node});
}

bool hasLoopbackPin(JsonEdit spec) {
  if (pinnedNodeOf(spec).empty()) return false;
  spec.erase("TaskTemplate.Placement.Constraints");
  return needsLoopbackPin(spec);
}

}  // namespace apps
