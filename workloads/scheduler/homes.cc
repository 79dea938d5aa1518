#include "workloads/scheduler/homes.h"

#include <algorithm>

#include "docker/joined_ports.h"
#include "docker/loopback_address.h"
#include "labels/fields.h"
#include "labels/text.h"
#include "workloads/scheduler/projects.h"

namespace scheduler {
namespace {

const Container* recreatedContainer(const labels::Policy& policy, const World& world) {
  const Container* old = policy.replaces.empty() ? nullptr : world.container(policy.replaces);
  return old && labels::identityOf(old->labels) == policy.identity ? old : nullptr;
}

bool hasDirectoriesOf(const Container& old, const labels::Policy& policy) {
  return !old.binds.empty() && !policy.binds.empty() && policy.bind != labels::Bind::any;
}

// The record of a stopped container has no ports, so it is assumed to have had the new one's.
bool mayHaveLoopbackPort(const Container& container) {
  return !container.running || std::ranges::any_of(container.ports, [](const auto& each) {
    return docker::isLoopbackAddress(each.ip);
  });
}

// Returns a single-host network of the container on `node` whose name another network has too.
std::string ambiguousNetworkOn(const NodeInfo& node, const labels::Policy& policy,
                               const World& world, const Options& options) {
  for (const std::string& name : policy.networks) {
    const auto holders = world.find(labels::field::network, name);
    const bool isHere = std::ranges::contains(holders, node.slot, &ValueIndex::Count::node);
    if (isHere && (holders.size() > 1 || options.isOverlayNetwork(name))) return name;
  }
  return {};
}

std::string loopbackWarning(const labels::Policy& policy, const Container* old,
                            const Options& options, const NodeInfo& node) {
  const labels::PortRequest* port = loopbackPort(policy);
  if (!port) return {};
  const std::string where =
      "port " + labels::describe(*port) + " is reachable only on node " + node.facts.name;
  if (node.facts.id != options.here)
    return where + ", not on the node that received this request, because the container " +
           (old && old->node == node.facts.id ? "replaces one there"
                                              : "needs data or containers that are there") +
           "; set io.drover.node to choose its node";
  if (old && old->node != node.facts.id && mayHaveLoopbackPort(*old))
    return where + "; the container was on another node before, which is drained or down";
  if (policy.rebalance || policy.reschedule == labels::Reschedule::onNodeFailure)
    return where +
           ", but the container's labels let it leave a drained or failed node, and the port "
           "then moves with it; set io.drover.node to keep it there";
  return {};
}

}  // namespace

const labels::PortRequest* loopbackPort(const labels::Policy& policy) {
  const auto found = std::ranges::find_if(policy.ports, [](const labels::PortRequest& each) {
    return docker::isLoopbackAddress(each.ip) && !docker::joinedPortOf(each.ip);
  });
  return found == policy.ports.end() || isPlacedByRules(policy) ? nullptr : &*found;
}

bool keepsItsContainers(const NodeInfo& node) {
  return node.facts.availability != Availability::drain && node.facts.trouble.empty();
}

std::string localNetworkOn(const NodeInfo& node, const labels::Policy& policy, const World& world) {
  for (const std::string& name : policy.networks) {
    const auto holders = world.find(labels::field::network, name);
    if (std::ranges::contains(holders, node.slot, &ValueIndex::Count::node)) return name;
  }
  return {};
}

void setHomes(Options& options, const labels::Policy& policy, const World& world,
              const std::string& asked, const std::string& home) {
  const Container* old = recreatedContainer(policy, world);
  if (old && !keepsItsContainers(*world.node(old->node))) old = nullptr;
  if (loopbackPort(policy))
    options.loopbackNode = old && mayHaveLoopbackPort(*old) ? old->node : asked;
  options.networkNode = home;

  const NodeInfo* homeNode = world.node(home);
  if (old && hasDirectoriesOf(*old, policy)) {
    options.preferred = {old->node, "has its bind mounts", true};
  } else if (old && hasSamePlacementLabels(old->labels, policy.labels)) {
    options.preferred = {old->node, "has the container that it replaces"};
  } else if (!old && homeNode && !isPlacedByRules(policy) &&
             !ambiguousNetworkOn(*homeNode, policy, world, options).empty()) {
    options.preferred = {home, "has its single-host network"};
  }
}

std::vector<std::string> homeWarnings(const labels::Policy& policy, const World& world,
                                      const Options& options, const NodeInfo& node) {
  std::vector<std::string> warnings;
  if (policy.global) return warnings;
  const Container* old = recreatedContainer(policy, world);
  if (old && old->node != node.facts.id && hasDirectoriesOf(*old, policy))
    warnings.push_back("container " + old->name + " was on node " +
                       world.node(old->node)->facts.name + " before; the files of its bind mounts" +
                       " stay there, and it now mounts the directories of node " + node.facts.name);
  if (std::string text = loopbackWarning(policy, old, options, node); !text.empty())
    warnings.push_back(std::move(text));
  const std::string network = ambiguousNetworkOn(node, policy, world, options);
  if (!network.empty() && !labels::namesNodes(policy))
    warnings.push_back("several separate networks are named " + labels::shown(network) +
                       "; the container is on the one of node " + node.facts.name +
                       ", and reaches only that node's containers on it; set io.drover.node to "
                       "choose the node, or replace the networks with one overlay network");
  return warnings;
}

}  // namespace scheduler
