#include "workloads/orchestrator/failover/healing_rules.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/json.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/short_id.h"
#include "labels/decode.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/orchestrator/move/relocation.h"
#include "workloads/scheduler/homes.h"

namespace orchestrator {

bool HealingRules::asks(const catalog::ContainerIndex::Entry& container) const {
  if (catalog::isRetiring(container.first, container.second)) return false;
  // These follow their volume instead.
  if (parts_.scheduler.managedVolumeOf(container.first, &scheduler::ManagedVolume::failsOver))
    return false;
  bool byDefault = parts_.settings.reschedule;
  for (const scheduler::Container* each : parts_.scheduler.restOfUnit(container.first))
    byDefault = byDefault || asksToBeHealed({each->labels.begin(), each->labels.end()});
  return asksToBeHealed(container.second.labels, byDefault);
}

// A service chooses the node for its sidekicks, unless it may need one of them to be made at all.
std::vector<std::string> HealingRules::before(const std::string& container,
                                              const docker::CreateRequest& spec) const {
  std::vector<std::string> all = spec.containers();
  const scheduler::Container* own = parts_.scheduler.container(container);
  if (!own || !labels::sidekicksOf(own->labels).empty()) return all;
  for (const scheduler::Container* each : parts_.scheduler.restOfUnit(container)) {
    const catalog::ContainerIndex::Entry* entry = parts_.index.find(each->id).entry;
    if (!entry || labels::sidekicksOf(each->labels).empty()) continue;
    const cluster::Record* its =
        parts_.records.find(entry->second.owner, catalog::specRecordOf(each->id));
    if (its && docker::CreateRequest(its->value).containers().empty()) all.push_back(each->name);
  }
  return all;
}

std::string HealingRules::tied(const std::string& container, const cluster::NodeId& node) const {
  std::string why = tiedItself(container, node);
  if (!why.empty()) return why;
  for (const scheduler::Container* each : parts_.scheduler.restOfUnit(container)) {
    const catalog::ContainerIndex::Entry* entry = parts_.index.find(each->id).entry;
    if (!entry || entry->second.owner != node) continue;
    if (!asks(*entry) || !tiedItself(each->id, node).empty())
      return "it must run with container " + each->name + ", which is not rescheduled";
  }
  return {};
}

std::string HealingRules::tiedItself(const std::string& container,
                                     const cluster::NodeId& node) const {
  const cluster::Record* spec = parts_.records.find(node, catalog::specRecordOf(container));
  const scheduler::Container* placed = parts_.scheduler.container(container);
  if (!spec) return "its spec is not available";
  docker::CreateRequest request(spec->value);
  bool keepsVolumes = placed && !parts_.scheduler.areShared(placed->volumes) &&
                      !labels::decode(request).policy.losesVolumes;
  return tiedToHost(request, keepsVolumes);
}

// A follower may run twice for a moment, which a fence or an address of its own rules out.
std::vector<std::string> HealingRules::leftBehind(const cluster::NodeId& node,
                                                  const std::map<std::string, Healed>& gone) const {
  std::set<std::string> references;
  for (const auto& [id, healed] : gone)
    references.insert(
        {id, std::string(docker::shortId(id)), healed.name, "/" + healed.name, healed.successor});
  std::vector<std::string> left;
  for (const auto& [id, entry] : parts_.index.of(node)) {
    const cluster::Record* record = parts_.records.find(node, catalog::specRecordOf(entry->first));
    if (!record || parts_.index.globals().contains(id) || isFenced(entry->second.labels) ||
        !asks(*entry))
      continue;
    const docker::CreateRequest spec(record->value);
    std::vector<std::string> unit = spec.containers();
    for (const scheduler::Container* each : parts_.scheduler.restOfUnit(entry->first))
      unit.push_back(each->id);
    bool isSplit = std::any_of(unit.begin(), unit.end(),
                               [&](const std::string& each) { return references.contains(each); });
    if (isSplit && fixedAddresses(spec).empty() && tied(entry->first, node).empty())
      left.push_back(entry->first);
  }
  return left;
}

api::FailoverPlan HealingRules::forecast(const std::optional<cluster::NodeId>& node) const {
  api::FailoverPlan plan;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (node && *node != each.id) continue;
    // The oldest first: what others use was made before them.
    std::vector<const catalog::ContainerIndex::Entry*> containers;
    for (const auto& [id, entry] : parts_.index.of(each.id)) {
      const bool isEndedTask = isTask(entry->second.labels) && !entry->second.running;
      if (!parts_.index.globals().contains(id) && !isEndedTask) containers.push_back(entry);
    }
    std::stable_sort(containers.begin(), containers.end(), [](const auto* one, const auto* other) {
      return one->second.created < other->second.created;
    });
    std::map<std::string, std::string> places;  // by id
    for (const catalog::ContainerIndex::Entry* container : containers) {
      std::string why;
      std::string to = placeFor(*container, places, why);
      plan.containers.push_back({calledName(*container), container->first, each.name, to, why});
      places[container->first] = std::move(to);
    }
  }
  return plan;
}

std::string HealingRules::placeFor(const catalog::ContainerIndex::Entry& container,
                                   std::map<std::string, std::string>& places,
                                   std::string& why) const {
  const cluster::NodeId& home = container.second.owner;
  if (const scheduler::ManagedVolume* volume =
          parts_.scheduler.managedVolumeOf(container.first, &scheduler::ManagedVolume::failsOver)) {
    if (volume->standby.empty()) why = "its volume has no replica on another node";
    return volume->standby;
  }
  why = asks(container) ? tied(container.first, home)
        : isTask(container.second.labels)
            ? "it is a task; its service replaces it on an eligible node"
            : "rescheduling is not enabled for it (label io.drover.reschedule)";
  if (!why.empty()) return {};
  const cluster::Record* spec = parts_.records.find(home, catalog::specRecordOf(container.first));
  docker::CreateRequest request(spec->value);
  for (const std::string& each : before(container.first, request)) {
    const catalog::ContainerIndex::Entry* used = parts_.index.find(each).entry;
    auto place = used ? places.find(used->first) : places.end();
    // Of two that were made within a second the one that is used may come later.
    if (used && place == places.end() && used->second.owner == home) {
      place = places.emplace(used->first, std::string()).first;
      std::string unsaid;
      place->second = placeFor(*used, places, unsaid);
    }
    if (place == places.end()) continue;
    if (place->second.empty()) why = "it uses container " + each + ", which is not rescheduled";
    return place->second;
  }
  for (const scheduler::Container* each : parts_.scheduler.restOfUnit(container.first)) {
    auto place = places.find(each->id);
    if (place != places.end() && !place->second.empty()) return place->second;
  }
  request.dropPublishAddresses(parts_.scheduler.publishAddresses(std::string(home.text())));
  labels::Decoded asked = labels::decode(request);
  asked.policy.replaces = container.first;
  // As long as its node stands, its unit and its volumes hold it there.
  asked.policy.identity.number = "of no unit";
  if (asked.policy.losesVolumes) {
    asked.policy.replaces.clear();
    asked.policy.volumes.clear();
  }
  scheduler::Placement placement = parts_.scheduler.place(asked.policy, calledName(container));
  for (const scheduler::Candidate& each : placement.candidates) {
    std::optional<cluster::NodeId> id = cluster::NodeId::parse(each.id);
    std::optional<cluster::Node> node = id ? parts_.locator.node(*id) : std::nullopt;
    if (!node || !node->up || *id == home) continue;
    if (const labels::PortRequest* port = scheduler::loopbackPort(asked.policy))
      why = "its port " + labels::describe(*port) + " is then reachable only on that node";
    return node->name;
  }
  why = placement.why.empty() ? "no other node can run it" : placement.why;
  return {};
}

}  // namespace orchestrator
