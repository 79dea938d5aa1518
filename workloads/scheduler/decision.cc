#include "workloads/scheduler/decision.h"

#include "base/hash.h"
#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/image_reference.h"
#include "labels/fields.h"
#include "labels/text.h"
#include "labels/update_labels.h"
#include "workloads/scheduler/place.h"
#include "workloads/scheduler/units.h"

#include <algorithm>

namespace scheduler {
namespace {

bool hasAny(const std::vector<uint32_t>& counts) {
  return std::any_of(counts.begin(), counts.end(), [](uint32_t count) { return count > 0; });
}

std::vector<uint32_t> countsOf(const World& world, std::string_view field, std::string_view value) {
  std::vector<uint32_t> counts(world.slots());
  for (const ValueIndex::Count& each : world.find(field, value)) counts[each.node] = each.times;
  return counts;
}

std::vector<uint32_t> only(const World& world, const Container& container) {
  std::vector<uint32_t> counts(world.slots());
  counts[world.node(container.node)->slot] = 1;
  return counts;
}

bool isAway(const World& world, const Container* container) {
  return container && !world.node(container->node)->facts.trouble.empty();
}

bool isOfMoreThanNodes(const labels::Rule& rule) {
  return !rule.field.starts_with("node") && !rule.field.starts_with("engine.") &&
         !rule.field.starts_with(labels::field::anyLabel);
}

// As if it were there already, as far as rules can see.
Container future(const labels::Policy& policy, const std::string& name) {
  Container container;
  container.name = name;
  container.image = policy.image;
  container.labels = policy.labels;
  container.volumes = policy.volumes;
  return container;
}

bool isSpokenOf(const labels::Rule& rule, const Container& container) {
  bool spoken = false;
  eachValue(container, [&](std::string_view field, std::string_view value) {
    bool isField = rule.keyCase == labels::Case::matters
                       ? field == rule.field
                       : labels::equalIgnoringCase(field, rule.field);
    spoken = spoken || (isField && labels::speaksOf(rule, value));
  });
  return spoken;
}

// After a failed rollout, the container that serves is older than the one that is replaced.
bool isPredecessor(const Decision& decision, const Container& container) {
  return &container == decision.replaced ||
         (container.node == decision.replaced->node &&
          catalog::parseRetiringName(container.name, container.id) &&
          labels::identityOf(container.labels) == decision.policy.identity);
}

}  // namespace

Decision::Decision(const labels::Policy& policy, const World& world, const Options& options)
    : policy(policy), world(world), options(options) {
  if (!policy.replaces.empty()) replaced = world.container(policy.replaces);
  // Compose of old names the one it replaces by an affinity, which others use for other ends.
  if (replaced &&
      labels::identityOf(replaced->labels).fullService() != policy.identity.fullService())
    replaced = nullptr;
  if (replaced) {
    reservedBesides = world.node(replaced->node)->reserved;
    reservedBesides -= replaced->reserved;
  }
  tieSeed = base::hashOf(options.name);
  addRules(policy.whitelist, whitelist);
  addRules(policy.constraints, constraints);
  addRules(policy.affinities, affinities);
  addDependencies();
  addOverlap();
  addSidekicks();
  addVolumes();
  addNetworks();
  addPlugins();
  countGroup();
  hasImage = countsOf(world, labels::field::image, docker::listedImageName(policy.image));
}

void Decision::addRules(const std::vector<labels::Rule>& rules, std::vector<Tally>& hard) {
  for (const labels::Rule& rule : rules) {
    Tally tally{&rule, world.count(rule)};
    if (isOfMoreThanNodes(rule)) {
      if (labels::isNegative(rule) && replaced && isSpokenOf(rule, *replaced)) {
        uint32_t& count = tally.counts[world.node(replaced->node)->slot];
        count -= std::min(count, 1u);
      }
      tally.metByItself = !labels::isNegative(rule) && !hasAny(tally.counts) && isMetByItself(rule);
    }
    (rule.soft ? preferences : hard).push_back(std::move(tally));
  }
}

// Whoever asks to be near its own kind can be the first of it.
bool Decision::isMetByItself(const labels::Rule& rule) const {
  return isSpokenOf(rule, future(policy, options.name));
}

void Decision::addDependencies() {
  for (const std::string& name : policy.containers) {
    if (const Container* found = world.container(name)) {
      dependencies.push_back({"container " + labels::shown(name), only(world, *found)});
    } else if (missing.empty()) {
      missing = name;
    }
  }
}

void Decision::addOverlap() {
  if (!replaced || !labels::startsFirst(policy.labels) || isAway(world, replaced)) return;
  world.eachContainer([this](const Container& each) {
    overlaps = overlaps || (each.running && isPredecessor(*this, each));
  });
  if (!overlaps) return;
  reservedBesides = world.node(replaced->node)->reserved;
  if (leavesForGood()) return;
  dependencies.push_back({"container " + labels::shown(replaced->name) +
                              ", which serves until this one is ready (" +
                              labels::updateOrderLabel + "),",
                          only(world, *replaced)});
}

// Whether the node of the one that it replaces is lost, or that one is being moved or healed. Where
// the rest of its unit is does not tell: that of a global container is on every node.
bool Decision::leavesForGood() const {
  return replaced && (isAway(world, replaced) || catalog::parseMovingName(options.name));
}

// Those that it names as its sidekicks, and those that name it.
void Decision::addSidekicks() {
  // The first one to leave a node is free, and the others follow it.
  if (!policy.isTask && leavesForGood()) {
    std::vector<uint32_t> counts(world.slots());
    for (const Container* each : restOfUnit(*replaced, world))
      counts[world.node(each->node)->slot] += each->node != replaced->node && !isAway(world, each);
    if (hasAny(counts))
      dependencies.push_back({"the containers that must run with it", std::move(counts)});
    return;
  }
  const labels::Identity& identity = policy.identity;
  auto add = [&](std::string_view field, const std::string& unit, const std::string& what) {
    if (unit.empty()) return;
    std::vector<uint32_t> counts = countsOf(world, field, unit);
    if (hasAny(counts)) dependencies.push_back({what, std::move(counts)});
  };
  for (const std::string& sidekick : policy.sidekicks)
    add(labels::field::unit, identity.unit(sidekick), "sidekick " + labels::shown(sidekick));
  add(labels::field::claims, identity.unit(identity.service),
      "the service that has " + labels::shown(identity.service) + " as a sidekick");
}

void Decision::addVolumes() {
  bool isGivenUp = policy.losesVolumes && leavesForGood();
  bool isAnywhere = policy.isTask || isGivenUp;
  // One that is nowhere yet is made where the container goes.
  for (const std::string& volume : isAnywhere ? std::vector<std::string>() : policy.volumes) {
    if (world.isShared(volume)) continue;
    if (const ManagedVolume* managed = world.managed(volume)) {
      std::vector<uint32_t> atHome(world.slots());
      const NodeInfo* home = world.node(managed->home);
      if (home && !managed->isHeld) atHome[home->slot] = 1;
      const char* state = managed->isHeld ? ", which is being moved or restored," : "";
      if (managed->isLost) state = R"(, which is lost (see "docker drover volume ls"),)";
      volumes.push_back({"volume " + labels::shown(volume) + state, std::move(atHome)});
      continue;
    }
    std::vector<uint32_t> counts = countsOf(world, labels::field::volumeHome, volume);
    if (hasAny(counts)) volumes.push_back({"volume " + labels::shown(volume), std::move(counts)});
  }
  for (const std::string& volume : policy.boundVolumes)
    volumes.push_back(
        {"volume " + labels::shown(volume), countsOf(world, labels::field::volume, volume)});
  auto isElsewhere = [this](const std::string& each) {
    const ManagedVolume* managed = world.managed(each);
    return world.isShared(each) || (managed && managed->home != replaced->node);
  };
  bool holds = replaced && !std::ranges::all_of(replaced->volumes, isElsewhere);
  if (holds && !isGivenUp) {
    volumes.push_back(
        {"the volume data of container " + labels::shown(replaced->name) + ", which it replaces,",
         only(world, *replaced)});
  }
}

void Decision::addNetworks() {
  if (options.networksSpan) return;
  // One that is nowhere is the engine's to refuse.
  for (const std::string& network : policy.networks) {
    std::vector<uint32_t> counts = countsOf(world, labels::field::network, network);
    if (!hasAny(counts)) continue;
    if (options.isOverlayNetwork(network)) {
      addHiddenOverlay(network, std::move(counts));
    } else {
      networks.push_back({"network " + labels::shown(network), std::move(counts)});
    }
  }
}

// The nodes in `local` have joined with a single-host network that has an overlay network's name.
// Their own containers stay on that network, and all other containers avoid these nodes.
void Decision::addHiddenOverlay(const std::string& name, std::vector<uint32_t> local) {
  if (!policy.isTask && (policy.global || labels::namesNodes(policy))) return;
  const NodeInfo* home = world.node(replaced ? replaced->node : options.networkNode);
  if (!policy.isTask && home && local[home->slot] > 0) {
    std::vector<uint32_t> atHome(world.slots());
    atHome[home->slot] = 1;
    networks.push_back({"network " + labels::shown(name) + " of node " + home->facts.name, atHome});
    return;
  }
  for (uint32_t& each : local) each = each > 0 ? 0 : 1;
  networks.push_back(
      {"overlay network " + labels::shown(name) + ", whose name a single-host network has here,",
       std::move(local)});
}

// A node of which nothing is known of this kind passes.
void Decision::addPlugins() {
  for (const labels::Plugin& plugin : policy.plugins) {
    std::string field = std::string(labels::field::plugin) + plugin.kind;
    const ValueIndex* known = world.values(field);
    if (!known) continue;
    Pin pin{"plugin " + labels::shown(plugin.name) + " of type " + plugin.kind, {}};
    pin.counts.assign(world.slots(), 1);
    known->eachValue([&](const std::string&, std::span<const ValueIndex::Count> nodes) {
      for (const ValueIndex::Count& each : nodes) pin.counts[each.node] = 0;
    });
    // Names of managed plugins have a tag, which may be left out when it is latest.
    for (const std::string& name : {plugin.name, plugin.name + ":latest"}) {
      for (const ValueIndex::Count& each : known->find(name)) pin.counts[each.node] = 1;
    }
    plugins.push_back(std::move(pin));
  }
}

void Decision::countGroup() {
  group = labels::groupOf(policy.identity, policy.image);
  hasService = !policy.identity.fullService().empty();
  ofGroup = countsOf(world, labels::field::group, group);
  if (replaced && labels::groupOf(labels::identityOf(replaced->labels), replaced->image) == group) {
    uint32_t& count = ofGroup[world.node(replaced->node)->slot];
    count -= std::min(count, 1u);
  }
  if (!policy.spreadBy.empty()) countDomains();
}

// Nodes without the label are a domain together.
void Decision::countDomains() {
  ofDomain.assign(world.slots(), 0);
  std::vector<bool> hasLabel(world.slots());
  std::string field = std::string(labels::field::anyLabel) + policy.spreadBy;
  if (const ValueIndex* domains = world.values(field)) {
    domains->eachValue([&](const std::string&, std::span<const ValueIndex::Count> nodes) {
      uint32_t sum = 0;
      for (const ValueIndex::Count& each : nodes) sum += ofGroup[each.node];
      for (const ValueIndex::Count& each : nodes) {
        ofDomain[each.node] = sum;
        hasLabel[each.node] = true;
      }
    });
  }
  uint32_t rest = 0;
  for (Slot slot = 0; slot < hasLabel.size(); slot++) rest += hasLabel[slot] ? 0 : ofGroup[slot];
  for (Slot slot = 0; slot < hasLabel.size(); slot++) {
    if (!hasLabel[slot]) ofDomain[slot] = rest;
  }
}

bool isOverlapped(const Decision& decision, const Container& container) {
  return decision.overlaps && isPredecessor(decision, container);
}

uint64_t containersOn(const Decision& decision, const NodeInfo& node) {
  bool hasReplaced = decision.replaced && decision.replaced->node == node.facts.id;
  return node.containers - (hasReplaced ? 1 : 0);
}

const labels::Resources& reservedOn(const Decision& decision, const NodeInfo& node) {
  bool hasReplaced = decision.replaced && decision.replaced->node == node.facts.id;
  return hasReplaced ? decision.reservedBesides : node.reserved;
}

}  // namespace scheduler
