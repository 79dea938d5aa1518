#include "dns/name_directory.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/short_id.h"
#include "labels/decode.h"
#include "labels/identity.h"
#include "labels/text.h"
#include "overlay/model/service_address.h"

namespace dns {
namespace {

constexpr std::string_view ourDomain = "drover.internal", rancherDomain = "rancher.internal";
constexpr std::string_view onceLabel = "com.docker.compose.oneoff";
constexpr std::string_view unhealthyLabel = "io.drover.names.unhealthy";
constexpr std::string_view aliasLabel = "io.drover.alias-of", elsewhereLabel = "io.drover.external";
// What swarm mode calls the containers of a service by.
constexpr std::string_view tasksOf = "tasks.";
constexpr size_t idSize = 64;
constexpr size_t maxAliased = 32;  // names or addresses that one container stands for

labels::Labels labelsOf(const catalog::ContainerFacts& facts) {
  return {facts.labels.begin(), facts.labels.end()};
}

// SERVICE.PROJECT; empty for what is no service's. Rancher called sidekicks SERVICE/SIDEKICK.
std::string serviceOf(const catalog::ContainerFacts& facts, const labels::Identity& identity) {
  const std::string* once = catalog::findLabel(facts.labels, onceLabel);
  bool isService = !identity.service.empty() && !identity.project.empty();
  if (!isService || (once && lower(*once) == "true")) return {};
  const std::string& service = identity.service;
  size_t slash = service.find('/');
  std::string name =
      slash == service.npos ? service : service.substr(slash + 1) + "." + service.substr(0, slash);
  return name + "." + identity.project;
}

std::vector<std::string> namesIn(const labels::Labels& labels, std::string_view label) {
  std::vector<std::string> names;
  auto found = labels.find(label);
  if (found == labels.end()) return names;
  for (const labels::Part& each : labels::parts(found->second)) {
    if (!each.text.empty() && names.size() < maxAliased) names.push_back(lower(each.text));
  }
  return names;
}

std::optional<NameDirectory::Alias> aliasOf(const labels::Labels& labels) {
  NameDirectory::Alias alias{namesIn(labels, aliasLabel), namesIn(labels, elsewhereLabel)};
  if (alias.services.empty() && alias.elsewhere.empty()) return std::nullopt;
  return alias;
}

// What Rancher's labels ask of names. Most containers have none of them.
labels::Policy rancherPolicyOf(const labels::Labels& all) {
  labels::Labels asked;
  for (const auto& [key, value] : all) {
    if (key.starts_with("io.rancher.container.dns") ||
        key.starts_with("io.rancher.service.selector."))
      asked.emplace(key, value);
  }
  return asked.empty() ? labels::Policy() : labels::decode(std::move(asked)).policy;
}

// Everything that it is called, and whether it is so on each of its networks.
std::map<std::string, bool> namesOf(std::string_view id, const catalog::ContainerFacts& facts,
                                    const labels::Identity& identity) {
  std::map<std::string, bool> names;
  if (facts.endpoints.empty()) return names;
  for (const catalog::Endpoint& endpoint : facts.endpoints) {
    for (const std::string& each : endpoint.aliases) names.emplace(lower(each), false);
  }
  for (const std::string& each : facts.names) {
    std::optional<catalog::MovingName> moving = catalog::parseMovingName(each);
    names[lower(moving ? moving->name : each)] = true;
    if (auto former = catalog::parseRetiringName(each, id)) names[lower(*former)] = true;
  }
  names[std::string(docker::shortId(id))] = true;
  names[lower(facts.hostname)] = true;
  names[lower(serviceOf(facts, identity))] = true;
  names.erase("");
  return names;
}

// From which it may ask: from the fixed ones before its record says that it runs.
std::vector<overlay::Address> addressesOf(const catalog::ContainerFacts& facts) {
  std::vector<std::string> addresses;
  if (facts.running) addresses = facts.drawnAddresses;
  for (const catalog::Endpoint& each : facts.endpoints) {
    if (!each.address.empty()) addresses.push_back(each.address);
    if (!each.addressV6.empty()) addresses.push_back(each.addressV6);
  }
  std::vector<overlay::Address> parsed;
  for (const std::string& each : addresses) {
    if (const auto address = overlay::Address::parse(each)) parsed.push_back(*address);
  }
  return parsed;
}

bool hasAlias(const catalog::Endpoint& endpoint, std::string_view name) {
  return std::any_of(endpoint.aliases.begin(), endpoint.aliases.end(),
                     [&](const std::string& each) { return lower(each) == name; });
}

// `name` without ".suffix"; nothing if it does not end so.
std::optional<std::string_view> without(std::string_view name, std::string_view suffix) {
  bool ends = name.size() > suffix.size() + 1 && name.ends_with(suffix) &&
              name[name.size() - suffix.size() - 1] == '.';
  if (!ends) return std::nullopt;
  return name.substr(0, name.size() - suffix.size() - 1);
}

const char* whyNot(const catalog::ContainerFacts& facts, bool isNodeUp) {
  if (!isNodeUp) return "its node is down";
  if (facts.state == "paused") return "it is paused";
  if (facts.state != "running") return "it is not running";
  return nullptr;
}

// Of the service that it is a task of, if this host passes on what is asked there.
const overlay::Address* virtualIpOf(const catalog::ContainerFacts& facts,
                                    const overlay::Network& network, const cluster::NodeId& self) {
  if (!network.hostIps.contains(self)) return nullptr;
  const std::string* service = catalog::findLabel(facts.labels, overlay::serviceLabel);
  auto found = service ? network.virtualIps.find(*service) : network.virtualIps.end();
  return found == network.virtualIps.end() ? nullptr : &found->second;
}

// How much a container counts: only the best of a name do.
enum class Standing {
  none,
  unhealthy,  // or not healthy yet, or about to be stopped
  successor,  // of one that is still there: its server may not listen yet
  healthy,    // or it has no healthcheck
};

Standing standingOf(const NameDirectory::Found& found) {
  const catalog::ContainerFacts& facts = found.container->second;
  if (found.leftOut) return Standing::none;
  if (!facts.health.empty() && facts.health != "healthy") return Standing::unhealthy;
  bool isMoving = !facts.names.empty() && catalog::parseMovingName(facts.names.front());
  return isMoving ? Standing::successor : Standing::healthy;
}

const char* whyNotBest(const catalog::ContainerFacts& facts, Standing standing) {
  if (standing == Standing::successor) return "the container that it replaces still exists";
  if (facts.health == "starting") return "its health check has not passed yet";
  return facts.health == catalog::stoppingHealth ? "it is being stopped" : "it is unhealthy";
}

void keepBest(std::vector<NameDirectory::Found>& found) {
  Standing best = Standing::none;
  for (const NameDirectory::Found& each : found) best = std::max(best, standingOf(each));
  for (NameDirectory::Found& each : found) {
    const catalog::ContainerFacts& facts = each.container->second;
    Standing standing = standingOf(each);
    const std::string* unhealthy = catalog::findLabel(facts.labels, unhealthyLabel);
    bool isNever = standing == Standing::unhealthy && unhealthy && lower(*unhealthy) == "none";
    if (standing != Standing::none && (standing < best || isNever))
      each.leftOut = whyNotBest(facts, standing);
  }
}

// Each container has sidekicks of its own: those of other containers do not count for it.
void keepOwnSidekicks(const catalog::ContainerIndex::Entry& asker,
                      std::vector<NameDirectory::Found>& found) {
  std::vector<std::string> units = labels::sidekickUnits(labelsOf(asker.second));
  auto isOwn = [&](const NameDirectory::Found& each) {
    labels::Identity identity = labels::identityOf(labelsOf(each.container->second));
    return std::find(units.begin(), units.end(), identity.unit(identity.service)) != units.end();
  };
  if (std::none_of(found.begin(), found.end(), isOwn)) return;
  for (NameDirectory::Found& each : found) {
    if (!each.leftOut && !isOwn(each)) each.leftOut = "it is another container's sidekick";
  }
}

}  // namespace

std::string lower(std::string_view text) {
  std::string all(text);
  for (char& each : all) {
    if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
  }
  return all;
}

bool isOurs(std::string_view name) {
  return name == ourDomain || name == rancherDomain || without(name, ourDomain) ||
         without(name, rancherDomain);
}

void NameDirectory::follow(catalog::RecordFeed& feed) {
  feed.on(catalog::containerKind,
          {[this](const catalog::FedRecord<catalog::ContainerFacts>& record) {
             labels::Labels labels = labelsOf(record.value);
             labels::Identity identity = labels::identityOf(labels);
             Known known;
             known.names = namesOf(record.name, record.value, identity);
             known.project = lower(identity.project);
             known.sidekicks = labels::sidekicksOf(labels);
             known.alias = aliasOf(labels);
             labels::Policy policy = rancherPolicyOf(labels);
             known.linkSelector = std::move(policy.linkSelector);
             known.containerSelector = std::move(policy.containerSelector);
             known.usesNames = policy.clusterDns != false;
             known.usesShortNames = !policy.dnsPriority;
             if (record.owner == nodes_.self()) {
               known.addresses = addressesOf(record.value);
               known.asksFromHost = policy.clusterDns == true && record.value.endpoints.empty();
             }
             put(record.name, std::move(known));
           },
           // One that has moved may be told of as gone when it is known to be elsewhere.
           [this](const cluster::NodeId&, const std::string& name) {
             if (!index_.find(name).entry) erase(name);
           }});
  feed.onMembership({nullptr, [this] {
                       byName_.clear();
                       byAddress_.clear();
                       known_.clear();
                       onHost_.clear();
                       adopting_.clear();
                     }});
}

void NameDirectory::put(const std::string& id, Known known) {
  auto former = known_.find(id);
  if (former != known_.end() && former->second == known) return;
  erase(id);
  if (known.names.empty() && !known.asksFromHost) return;
  if (known.asksFromHost) onHost_.insert(id);
  if (!known.containerSelector.empty()) adopting_.insert(id);
  const auto& kept = *known_.emplace(id, std::move(known)).first;
  for (const auto& [name, isEverywhere] : kept.second.names)
    byName_.emplace(name, Named{&kept, isEverywhere});
  for (const overlay::Address& each : kept.second.addresses) byAddress_.emplace(each, &kept.first);
}

void NameDirectory::erase(const std::string& id) {
  auto known = known_.find(id);
  if (known == known_.end()) return;
  for (const auto& [name, isEverywhere] : known->second.names) {
    auto [at, end] = byName_.equal_range(name);
    while (at != end && at->second.of != &*known) ++at;
    if (at != end) byName_.erase(at);
  }
  for (const overlay::Address& each : known->second.addresses) {
    auto [at, end] = byAddress_.equal_range(each);
    while (at != end && at->second != &known->first) ++at;
    if (at != end) byAddress_.erase(at);
  }
  onHost_.erase(id);
  adopting_.erase(id);
  known_.erase(known);
}

NameDirectory::Asker NameDirectory::whoHas(const overlay::Address& address) const {
  if (address == overlay::serviceAddress) return onHostNetwork();
  // One that is being replaced shares its address with its successor.
  auto [first, end] = byAddress_.equal_range(address);
  for (auto at = first; at != end; ++at) {
    Asker owner = asContainer(*at->second);
    if (owner.container && (owner.container->second.running || std::next(first) == end))
      return owner;
  }
  // One of which there is no record yet.
  Asker asker;
  for (const auto& [id, network] : networks_.all()) {
    const overlay::Pool* pool = network.pool(address.bits);
    if (pool && pool->subnet.contains(address)) asker.networks.push_back(&network);
  }
  return asker;
}

// They cannot be told apart, so each sees the default network and those of all their projects.
NameDirectory::Asker NameDirectory::onHostNetwork() const {
  Asker asker;
  if (onHost_.empty()) return asker;
  asker.container = index_.find(*onHost_.begin()).entry;
  for (const auto& [id, network] : networks_.all()) {
    auto project = network.labels.find("com.docker.compose.project");
    bool isOfOne = project != network.labels.end() &&
                   std::any_of(onHost_.begin(), onHost_.end(), [&](const std::string& each) {
                     return known_.at(each).project == project->second;
                   });
    if (isOfOne || network.name == overlay::defaultNetwork) asker.networks.push_back(&network);
  }
  return asker;
}

NameDirectory::Asker NameDirectory::asContainer(std::string_view object) const {
  Asker asker;
  asker.container = index_.find(object).entry;
  if (!asker.container) return asker;
  for (const catalog::Endpoint& each : asker.container->second.endpoints) {
    const overlay::Network* network = networks_.find(each.network);
    if (network && network->name == each.network) asker.networks.push_back(network);
  }
  return asker;
}

std::vector<NameDirectory::Found> NameDirectory::find(const Asker& asker,
                                                      std::string_view name) const {
  const Known* known = knownOf(asker);
  bool isShort = name.find('.') == name.npos;
  if (known && (!known->usesNames || (isShort && !known->usesShortNames))) return {};
  name = without(name, ourDomain).value_or(without(name, rancherDomain).value_or(name));
  std::vector<Found> found = linked(asker, name);
  if (found.empty()) found = named(asker, name);
  if (found.empty() && name.starts_with(tasksOf)) {
    found = named(asker, name.substr(tasksOf.size()));
    for (Found& each : found) each.virtualIp = nullptr;
  }
  if (found.empty() && known && !known->linkSelector.empty())
    lookUpSelected(asker, known->linkSelector, name, found);
  if (!adopting_.empty()) addAdopted(asker, name, found);
  if (std::any_of(found.begin(), found.end(), [](const Found& each) { return each.alias; }))
    followAliases(asker, found);
  if (known && !known->sidekicks.empty()) keepOwnSidekicks(*asker.container, found);
  keepBest(found);
  return found;
}

const NameDirectory::Known* NameDirectory::knownOf(const Asker& asker) const {
  auto known = asker.container ? known_.find(asker.container->first) : known_.end();
  return known == known_.end() ? nullptr : &known->second;
}

// What only the asker calls so. Compose links all containers of a service by one alias.
std::vector<NameDirectory::Found> NameDirectory::linked(const Asker& asker,
                                                        std::string_view name) const {
  std::vector<Found> found;
  if (!asker.container) return found;
  for (const docker::Link& each : asker.container->second.linked) {
    if (lower(each.alias) != name) continue;
    bool isId = each.container.size() == idSize;
    lookUp(asker, nullptr, isId ? docker::shortId(each.container) : lower(each.container), found);
  }
  return found;
}

std::vector<NameDirectory::Found> NameDirectory::named(const Asker& asker,
                                                       std::string_view name) const {
  std::vector<Found> found;
  lookUp(asker, nullptr, name, found);
  if (found.size() > 1) keepOwnProject(asker, found);
  const Known* known = found.empty() ? knownOf(asker) : nullptr;
  if (known) lookUpInProject(asker, known->project, name, found);
  for (const overlay::Network* each : asker.networks) {
    if (!found.empty()) break;
    std::optional<std::string_view> rest = without(name, lower(each->name));
    if (rest) lookUp(asker, each, *rest, found);
  }
  size_t dot = name.find('.');
  if (!found.empty() || dot == name.npos) return found;
  std::string service(name.substr(dot + 1));
  lookUpSidekicks(asker, name.substr(0, dot), service, found);
  if (found.empty() && known && !known->project.empty())
    lookUpSidekicks(asker, name.substr(0, dot), service + "." + known->project, found);
  return found;
}

// Projects that share a network, such as a proxy's, often each have a service "db".
void NameDirectory::keepOwnProject(const Asker& asker, std::vector<Found>& found) const {
  const Known* own = knownOf(asker);
  if (!own || own->project.empty()) return;
  auto projectOf = [this](const Found& each) -> const std::string& {
    return known_.find(each.container->first)->second.project;
  };
  if (std::ranges::count(found, own->project, projectOf) == 0) return;
  std::erase_if(found, [&](const Found& each) {
    return !projectOf(each).empty() && projectOf(each) != own->project;
  });
}

void NameDirectory::lookUp(const Asker& asker, const overlay::Network* only, std::string_view name,
                           std::vector<Found>& found) const {
  auto [at, end] = byName_.equal_range(std::string(name));
  for (; at != end; ++at) {
    const auto& [id, known] = *at->second.of;
    const Entry* entry = index_.find(id).entry;
    if (!entry) continue;
    const Alias* alias = known.alias ? &*known.alias : nullptr;
    const char* leftOut =
        alias ? nullptr : whyNot(entry->second, !down_.contains(entry->second.owner));
    for (const overlay::Network* network : asker.networks) {
      if (only && network != only) continue;
      for (const catalog::Endpoint& each : entry->second.endpoints) {
        bool isIt =
            each.network == network->name && (at->second.isEverywhere || hasAlias(each, name));
        const overlay::Address* virtualIp =
            at->second.isEverywhere ? nullptr : virtualIpOf(entry->second, *network, nodes_.self());
        if (isIt)
          found.push_back(
              {entry, network, &each, leftOut, alias, virtualIp, at->second.isEverywhere});
      }
    }
  }
}

void NameDirectory::lookUpInProject(const Asker& asker, const std::string& project,
                                    std::string_view name, std::vector<Found>& found) const {
  if (!project.empty())
    lookUp(asker, nullptr, std::string(name).append(".").append(project), found);
}

// `service`: SERVICE.PROJECT, whose containers name their sidekicks.
void NameDirectory::lookUpSidekicks(const Asker& asker, std::string_view sidekick,
                                    const std::string& service, std::vector<Found>& found) const {
  auto [at, end] = byName_.equal_range(service);
  for (; at != end && found.empty(); ++at) {
    const Known& known = at->second.of->second;
    auto isIt = [&](const std::string& each) { return lower(each) == sidekick; };
    if (std::any_of(known.sidekicks.begin(), known.sidekicks.end(), isIt))
      lookUpInProject(asker, known.project, sidekick, found);
  }
}

// Containers whose labels match; only those of a service of this name, unless that is empty.
void NameDirectory::lookUpSelected(const Asker& asker, const std::vector<labels::Rule>& selector,
                                   std::string_view service, std::vector<Found>& found) const {
  for (const auto& [id, known] : known_) {
    if (!service.empty() && !known.names.contains(std::string(service) + "." + known.project))
      continue;
    const Entry* entry = index_.find(id).entry;
    if (entry && labels::selects(selector, labelsOf(entry->second)))
      lookUp(asker, nullptr, docker::shortId(id), found);
  }
}

// The name of a service, and not that of one of its containers, also means those that it selects.
void NameDirectory::addAdopted(const Asker& asker, std::string_view name,
                               std::vector<Found>& found) const {
  auto adopter = std::find_if(found.begin(), found.end(), [&](const Found& each) {
    return adopting_.contains(each.container->first) &&
           lower(labels::identityOf(labelsOf(each.container->second)).service) ==
               name.substr(0, name.find('.'));
  });
  if (adopter != found.end())
    lookUpSelected(asker, known_.at(adopter->container->first).containerSelector, {}, found);
}

// Aliases of aliases mean nothing, so that there are no circles.
void NameDirectory::followAliases(const Asker& asker, std::vector<Found>& found) const {
  std::vector<Found> meant;
  std::set<const Alias*> followed;  // one is there once for each network
  for (Found& each : found) {
    if (!each.alias) {
      meant.push_back(each);
      continue;
    }
    if (!followed.insert(each.alias).second) continue;
    if (!each.alias->elsewhere.empty()) meant.push_back(each);
    std::vector<Found> services;
    for (const std::string& name : each.alias->services) {
      size_t before = services.size();
      lookUpInProject(asker, known_.at(each.container->first).project, name, services);
      if (services.size() == before) lookUp(asker, nullptr, name, services);
    }
    std::erase_if(services, [](const Found& one) { return one.alias; });
    meant.insert(meant.end(), services.begin(), services.end());
    if (!services.empty() || !each.alias->elsewhere.empty()) continue;
    each.leftOut = "the target of the alias does not exist";
    meant.push_back(each);
  }
  found = std::move(meant);
}

std::string NameDirectory::nameOf(const Asker& asker, const overlay::Address& address) const {
  const std::string text = address.text();
  for (const overlay::Network* network : asker.networks) {
    std::optional<cluster::NodeId> owner = network->ownerOf(address);
    if (!owner) continue;
    for (const auto& [id, entry] : index_.of(*owner)) {
      for (const catalog::Endpoint& each : entry->second.endpoints) {
        bool isIt = each.network == network->name &&
                    (each.address == text || each.addressV6 == text) && entry->second.running;
        if (isIt && !entry->second.names.empty())
          return entry->second.names.front() + "." + network->name;
      }
    }
  }
  return {};
}

}  // namespace dns
