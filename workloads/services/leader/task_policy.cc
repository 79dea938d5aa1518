// What a task requests: its container, and the policy by which the scheduler places it.

#include "workloads/services/leader/task_runner.h"

#include <algorithm>

#include "cluster/catalog/volume_record.h"
#include "labels/decode.h"
#include "labels/fields.h"
#include "workloads/services/spec/constraint.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/task_request.h"

namespace services {
namespace {

// drover creates a shared volume on each node that needs it, but no other volume with a device.
bool hasUnsharedDevice(const TaskRunner::Parts& parts, const std::string& volume) {
  const scheduler::ManagedVolume* managed = parts.scheduler.managedVolume(volume);
  if (managed && managed->isShared) return false;
  return std::ranges::any_of(parts.homes.holdersOf(volume), [&](const std::string& node) {
    const std::optional<cluster::NodeId> id = cluster::NodeId::parse(node);
    if (!id) return false;
    const catalog::VolumeFacts facts = catalog::volumeFactsOn(parts.records, *id, volume);
    return facts.isExternal && !facts.isShared;
  });
}

}  // namespace

std::string TaskRunner::networkName(const std::string& reference) const {
  if (const overlay::Network* network = parts_.networks.find(reference)) return network->name;
  std::optional<overlay::Network> local = nodeLocalNetwork(reference);
  return local ? local->name : reference;
}

TaskRequest TaskRunner::request(const Service& service, const Task& task) const {
  auto name = [this](const std::string& reference) { return networkName(reference); };
  TaskNode node = taskNode(parts_.nodes, task.node);
  TaskRequest request = requestOf(service, task, node, name, parts_.logDriver());
  if (service.asked.protection == docker::Protection::none) return request;
  docker::CreateRequest marked(request.body);
  marked.setLabel(docker::protectionMarkLabel,
                  docker::protectionMark(service.asked.protection, parts_.nodes.clusterId()));
  request.body = marked.body();
  return request;
}

labels::Policy TaskRunner::policyOf(const Service& service, const Task& task) const {
  TaskRequest request = this->request(service, task);
  labels::Policy policy = labels::decode(docker::CreateRequest(request.body)).policy;
  policy.bind = labels::Bind::any;
  if (policy.labels.contains(sidekicksLabel)) policy.containers.clear();  // they come with it
  for (const std::string& each : service.asked.constraints)
    policy.constraints.push_back(readConstraint(each).rule);
  for (const std::string& each : service.asked.spreadOver) {
    std::string label = spreadLabel(each);
    if (label.empty()) continue;
    policy.spreadBy = std::move(label);
    break;
  }
  if (service.asked.maxPerNode) policy.maxPerNode = service.asked.maxPerNode;
  for (const std::string& each : service.asked.platforms)
    policy.platform += (policy.platform.empty() ? "" : ",") + each;
  policy.reserve = service.asked.reserve;
  // Another engine would create an empty local volume, without the device.
  const TaskVolumes mounted = volumesOf(service, task);
  for (const auto* names : {&mounted.single, &mounted.copied}) {
    for (const std::string& name : *names) {
      if (!mounted.mayStartEmpty && hasUnsharedDevice(parts_, name))
        policy.boundVolumes.push_back(name);
    }
  }
  // With io.drover.volumes=empty, the task still prefers the node that has its volume.
  if (service.asked.replicas == 1) {
    for (const std::string& each : policy.volumes)
      policy.affinities.push_back({.field = std::string(labels::field::volume),
                                   .values = {labels::Pattern::literal(each)},
                                   .soft = true});
  }
  return policy;
}

}  // namespace services
