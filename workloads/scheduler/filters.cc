#include "workloads/scheduler/filters.h"

#include "docker/loopback_address.h"
#include "labels/text.h"
#include "workloads/scheduler/amounts.h"
#include "workloads/scheduler/place.h"
#include "workloads/scheduler/platform.h"

#include <algorithm>

namespace scheduler {
namespace {

bool no(std::string* why, std::string_view reason) {
  if (why) *why = reason;
  return false;
}

bool isAvailable(const Decision&, const NodeInfo& node, std::string* why) {
  Availability availability = node.facts.availability;
  if (availability == Availability::active) return true;
  return why &&
         no(why, std::string(availability == Availability::drain ? "is drained" : "is paused") +
                     "; docker node update --availability active " + node.facts.name);
}

bool isHealthy(const Decision&, const NodeInfo& node, std::string* why) {
  return node.facts.trouble.empty() || no(why, node.facts.trouble);
}

bool isNodeAskedFor(const Decision& decision, const NodeInfo& node, std::string* why) {
  const std::string& only = decision.options.onlyNode;
  const std::string& asked = only.empty() ? decision.policy.node : only;
  if (asked.empty() || asked == node.facts.name || asked == node.facts.id) return true;
  return why && no(why, "io.drover.node requires " + labels::shown(asked));
}

bool isWhitelisted(const Decision& decision, const NodeInfo& node, std::string* why) {
  for (const Tally& tally : decision.whitelist) {
    if (!tally.holds(node.slot))
      return why && no(why, "the whitelist is " + labels::describe(*tally.rule));
  }
  return true;
}

// What the node has in the field of a rule, for a message.
std::string valuesIn(const NodeInfo& node, const labels::Rule& rule) {
  std::string text;
  eachValue(node, [&](std::string_view field, std::string_view value) {
    bool isField = rule.keyCase == labels::Case::matters
                       ? field == rule.field
                       : labels::equalIgnoringCase(field, rule.field);
    if (isField) text += (text.empty() ? "it is " : ", ") + labels::shown(value);
  });
  return text.empty() ? "it is not set" : text;
}

bool meetsConstraints(const Decision& decision, const NodeInfo& node, std::string* why) {
  for (const Tally& tally : decision.constraints) {
    if (tally.holds(node.slot)) continue;
    return why && no(why, labels::describe(*tally.rule) +
                              " is not satisfied: " + valuesIn(node, *tally.rule));
  }
  return true;
}

bool isLabelledFor(const Decision& decision, const NodeInfo& node, std::string* why) {
  const std::vector<std::string>& wanted = node.rules.requireAny;
  if (wanted.empty()) return true;
  for (const std::string& each : wanted) {
    size_t equals = each.find('=');
    auto found = decision.policy.labels.find(std::string_view(each).substr(0, equals));
    if (found == decision.policy.labels.end()) continue;
    if (equals == each.npos || found->second == std::string_view(each).substr(equals + 1))
      return true;
  }
  return why && no(why, "accepts only containers with the label " + labels::alternatives(wanted));
}

bool isOfPlatform(const Decision& decision, const NodeInfo& node) {
  const std::string& asked = decision.policy.platform;
  if (asked.empty() || node.platform.empty()) return true;
  // A service may name several, with commas.
  const std::vector<labels::Part> all = labels::parts(asked);
  return std::any_of(all.begin(), all.end(),
                     [&](const labels::Part& each) { return runs(node.platform, each.text); });
}

bool runsPlatform(const Decision& decision, const NodeInfo& node, std::string* why) {
  if (node.platform.empty()) return true;
  const std::string& asked = decision.policy.platform;
  if (!asked.empty()) {
    if (decision.options.leaveToEngine || isOfPlatform(decision, node)) return true;
    return why && no(why, "is " + node.platform + "; --platform requires " + asked);
  }
  const std::vector<std::string>& offered = decision.options.imagePlatforms;
  bool canRun = offered.empty() ||
                std::any_of(offered.begin(), offered.end(),
                            [&](const std::string& each) { return runs(node.platform, each); });
  if (canRun) return true;
  return why &&
         no(why, "is " + node.platform + "; the image is for " + labels::alternatives(offered));
}

bool isAtAll(const std::vector<Pin>& pins, const NodeInfo& node, std::string* why) {
  for (const Pin& pin : pins) {
    if (pin.counts[node.slot] == 0) return why && no(why, pin.what + " is not on this node");
  }
  return true;
}

bool hasPlugins(const Decision& decision, const NodeInfo& node, std::string* why) {
  return decision.options.leaveToEngine || isAtAll(decision.plugins, node, why);
}

bool hasDependencies(const Decision& decision, const NodeInfo& node, std::string* why) {
  if (!decision.missing.empty() && !decision.options.leaveToEngine)
    return why &&
           no(why, "there is no container " + labels::shown(decision.missing) + " in the cluster");
  return isAtAll(decision.dependencies, node, why);
}

bool hasVolumes(const Decision& decision, const NodeInfo& node, std::string* why) {
  return isAtAll(decision.volumes, node, why);
}

bool hasNetworks(const Decision& decision, const NodeInfo& node, std::string* why) {
  return isAtAll(decision.networks, node, why);
}

bool hasBinds(const Decision& decision, const NodeInfo& node, std::string* why) {
  const labels::Policy& policy = decision.policy;
  if (policy.binds.empty() || policy.global || decision.options.here.empty()) return true;
  labels::Bind bind =
      policy.bind.value_or(labels::namesNodes(policy) ? labels::Bind::any : labels::Bind::here);
  if (bind == labels::Bind::any || node.facts.id == decision.options.here) return true;
  return why &&
         no(why, "the bind mount of " + labels::shown(policy.binds.front()) +
                     " is on the node that received the request, or on the container's previous "
                     "node; set io.drover.bind=any if the path exists on all nodes");
}

// Only the node that has an address can publish a port on it. A host's other addresses are unknown.
bool hasPortAddresses(const Decision& decision, const NodeInfo& node, std::string* why) {
  for (const labels::PortRequest& port : decision.policy.ports) {
    if (port.ip.empty() || port.ip == node.facts.ip || docker::isLoopbackAddress(port.ip)) continue;
    for (const auto& [id, other] : decision.world.nodes()) {
      if (other->facts.ip == port.ip)
        return why && no(why, "the address " + port.ip + " of a published port belongs to node " +
                                  other->facts.name);
    }
  }
  return true;
}

// The container's data and dependencies take precedence; the client then gets a warning.
bool hasLoopback(const Decision& decision, const NodeInfo& node, std::string* why) {
  const std::string& id = decision.options.loopbackNode;
  const NodeInfo* home = id.empty() ? nullptr : decision.world.node(id);
  if (!home || home == &node) return true;
  for (Passes passes : {hasDependencies, hasVolumes, hasNetworks, hasBinds, hasPortAddresses}) {
    if (!passes(decision, *home, nullptr)) return true;
  }
  return why && no(why, "a port on a loopback address belongs to node " + home->facts.name +
                            "; set io.drover.node to run the container on another node");
}

bool meetsAffinities(const Decision& decision, const NodeInfo& node, std::string* why) {
  if (decision.policy.global) return true;  // its nodes are chosen by themselves alone
  for (const Tally& tally : decision.affinities) {
    if (tally.holds(node.slot)) continue;
    return why && no(why, labels::describe(*tally.rule) + " is not satisfied: " +
                              std::to_string(tally.counts[node.slot]) + " on this node");
  }
  return true;
}

bool isBelowMaxPerNode(const Decision& decision, const NodeInfo& node, std::string* why) {
  uint64_t most = decision.policy.maxPerNode, here = decision.ofGroup[node.slot];
  if (most == 0 || here < most) return true;
  return why && no(why, "has " + std::to_string(here) + " of " + decision.group +
                            "; io.drover.max-per-node is " + std::to_string(most));
}

bool hasSlots(const Decision& decision, const NodeInfo& node, std::string* why) {
  if (!node.rules.slots) return true;
  uint64_t here = containersOn(decision, node);
  if (here < *node.rules.slots) return true;
  return why && no(why, "has " + std::to_string(here) + " containers and " +
                            std::to_string(*node.rules.slots) + " slots");
}

// Whether the node's port at this place is in the container's way.
bool competes(const Decision& decision, const NodeInfo& node, size_t place) {
  const Container* holder = node.portHolders[place];
  if (holder == decision.replaced || isOverlapped(decision, *holder)) return false;
  if (decision.ignoresPortsOfProject) {
    const labels::Identity &own = decision.policy.identity,
                           other = labels::identityOf(holder->labels);
    if (other.project == own.project && other.service != own.service) return false;
  }
  return !decision.ignoresPortsOfReplicas || !node.rules.ips.empty() ||
         labels::identityOf(holder->labels).fullService() != decision.policy.identity.fullService();
}

labels::TakenPorts competingPorts(const Decision& decision, const NodeInfo& node) {
  labels::TakenPorts ports;
  for (size_t i = 0; i < node.ports.size(); i++) {
    if (competes(decision, node, i)) ports.append(node.ports[i]);
  }
  return ports;
}

const labels::PortRequest* unmetOn(const Decision& decision, const NodeInfo& node,
                                   std::string_view ip) {
  const Container* replaced = decision.replaced;
  const bool freesPorts = replaced && (!replaced->ports.empty() || decision.overlaps) &&
                          replaced->node == node.facts.id;
  if (!freesPorts && !decision.ignoresPortsOfReplicas && !decision.ignoresPortsOfProject)
    return labels::unmetPort(decision.policy.ports, node.ports, ip);
  return labels::unmetPort(decision.policy.ports, competingPorts(decision, node), ip);
}

// Describes the conflict on the lowest port, so that every node gives the same reason.
std::string unmetText(const Decision& decision, const NodeInfo& node,
                      const labels::PortRequest& wish) {
  std::optional<std::pair<uint16_t, std::string_view>> lowest;  // the port and its container
  for (size_t i = 0; i < node.ports.size(); i++) {
    const labels::PortUse& use = node.ports[i];
    if (use.port < wish.first || use.port > wish.last || use.protocol != wish.protocol ||
        !labels::overlap(use.ip, wish.ip) || !competes(decision, node, i))
      continue;
    std::pair<uint16_t, std::string_view> conflict{use.port, node.portHolders[i]->name};
    if (!lowest || conflict < *lowest) lowest = conflict;
  }
  if (!lowest) return labels::describe(wish) + " is requested twice";
  const auto [port, holder] = *lowest;
  return labels::describe(wish.all ? labels::PortRequest{port, port, wish.protocol, wish.ip}
                                   : wish) +
         " is in use by container " + labels::shown(holder);
}

bool hasPorts(const Decision& decision, const NodeInfo& node, std::string* why) {
  if (decision.policy.ports.empty() || publishAddress(decision, node)) return true;
  if (!why) return false;
  const labels::PortRequest* unmet =
      unmetOn(decision, node, node.rules.ips.empty() ? "" : node.rules.ips[0]);
  return no(why, "port " + unmetText(decision, node, *unmet));
}

bool wantsMoreCpus(const Decision& decision, const NodeInfo& node) {
  return node.has.nanoCpus > 0 && decision.policy.nanoCpus > node.has.nanoCpus;
}

bool hasRoom(const Decision& decision, const NodeInfo& node, std::string* why) {
  const labels::Resources& wanted = decision.policy.reserve;
  if (wanted == labels::Resources{}) return true;
  if (decision.options.leaveToEngine && wantsMoreCpus(decision, node)) return true;
  double overcommit = node.rules.overcommit.value_or(decision.options.overcommit);
  std::optional<Shortage> shortage =
      shortageOf(wanted, reservedOn(decision, node), node.has, overcommit);
  return !shortage || (why && no(why, shortage->message()));
}

constexpr Filter list[] = {
    {"availability", isAvailable, true, true},
    {"health", isHealthy, true, true},
    {"node", isNodeAskedFor, true},
    {"whitelist", isWhitelisted, true},
    {"constraint", meetsConstraints, true},
    {"require-any", isLabelledFor, true},
    {"platform", runsPlatform, true},
    {"plugin", hasPlugins, true},
    {"dependency", hasDependencies},
    {"volume", hasVolumes},
    {"network", hasNetworks},
    {"bind", hasBinds},
    {"loopback", hasLoopback},
    {"address", hasPortAddresses},
    {"affinity", meetsAffinities},
    {"max-per-node", isBelowMaxPerNode},
    {"slots", hasSlots},
    {"port", hasPorts},
    {"reservation", hasRoom},
};

}  // namespace

std::span<const Filter> filters() {
  return list;
}

bool isRefusedByEngine(const Decision& decision, const NodeInfo& node) {
  return !decision.missing.empty() || !isOfPlatform(decision, node) ||
         !isAtAll(decision.plugins, node, nullptr) || wantsMoreCpus(decision, node);
}

bool isInService(const NodeInfo& node) {
  return node.facts.availability == Availability::active && node.facts.trouble.empty();
}

bool canJoinPorts(const Decision& decision) {
  const labels::Policy& policy = decision.policy;
  const auto isShared = [](const labels::PortRequest& each) {
    return !each.leavesChoice() && each.protocol != labels::Protocol::sctp &&
           (each.ip.empty() || each.ip == "0.0.0.0");
  };
  const auto isDrawn = [](const labels::PortRequest& each) {
    return each.first == each.randomFirst && each.last == each.randomLast;
  };
  const auto oneOff = policy.labels.find("com.docker.compose.oneoff");
  const bool isReplica = decision.hasService && !policy.isTask && !policy.global &&
                         (oneOff == policy.labels.end() || oneOff->second != "True");
  return decision.options.hasRoutingMesh && isReplica && !policy.publishesOnHost &&
         !policy.isOnHostNetwork && std::ranges::any_of(policy.ports, isShared) &&
         std::ranges::all_of(policy.ports,
                             [&](const auto& each) { return isShared(each) || isDrawn(each); });
}

std::optional<std::string> publishAddress(const Decision& decision, const NodeInfo& node) {
  if (node.rules.ips.empty()) {
    if (unmetOn(decision, node, "")) return std::nullopt;
    return "";
  }
  for (const std::string& ip : node.rules.ips) {
    if (!unmetOn(decision, node, ip)) return ip;
  }
  return std::nullopt;
}

}  // namespace scheduler
