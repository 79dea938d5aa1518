#include "ingress/routing/served_containers.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/loopback_address.h"
#include "docker/protection.h"
#include "ingress/routing/route_names.h"
#include "labels/identity.h"
#include "labels/preview_label.h"
#include "labels/words.h"
#include "overlay/model/network.h"

namespace ingress {
namespace {

constexpr std::string_view externalLabel = "io.drover.external";
constexpr size_t maxExternal = 32;  // hosts that one container stands for

// Of one that is to take another's place, that one's.
std::string nameOf(const std::string& id, const catalog::ContainerFacts& facts) {
  if (facts.names.empty()) return id;
  if (auto former = catalog::parseRetiringName(facts.names.front(), id)) return *former;
  std::optional<catalog::MovingName> moving = catalog::parseMovingName(facts.names.front());
  return moving ? moving->name : facts.names.front();
}

std::string serviceIdOf(const catalog::ContainerFacts& facts) {
  const std::string* service = catalog::findLabel(facts.labels, overlay::serviceLabel);
  return service ? *service : std::string();
}

bool hasMemberAuthor(const labels::Labels& given) {
  const auto author = given.find(docker::authorLabel);
  return author != given.end() && author->second == docker::memberAuthor;
}

Served::Standing standingOf(const catalog::ContainerFacts& facts, bool isNodeUp) {
  using enum Served::Standing;
  if (facts.state != "running") return out;
  if (facts.health == catalog::stoppingHealth) return stopping;
  if (!facts.health.empty() && facts.health != "healthy") return out;
  return isNodeUp ? ready : doubtful;
}

// A clone has none but what it is given by its own name.
std::optional<uint64_t> weightOf(const Served& served, const Weights& weights) {
  const catalog::LabelList& given = served.facts->labels;
  if (auto own = weights.find(served.name); own != weights.end()) return own->second;
  if (catalog::findLabel(given, labels::cloneLabel)) return 0;
  if (weights.empty()) return std::nullopt;
  auto shared = weights.find(labels::identityOf({given.begin(), given.end()}).fullService());
  return shared == weights.end() ? std::nullopt : std::optional(shared->second);
}

}  // namespace

void ServedContainers::follow(catalog::RecordFeed& feed) {
  feed.on(catalog::containerKind,
          {[this](const auto& record) { learn(record.name, record.value); },
           [this](const cluster::NodeId&, const std::string& id) { forget(id); }});
  feed.on(exposureKind, {[this](const auto& record) {
                           sources_[record.name] = record.value.source;
                           readRoutes(record.name);
                         },
                         [this](const cluster::NodeId&, const std::string& id) {
                           if (sources_.erase(id)) readRoutes(id);
                         }});
  feed.on(reachKind, {[this](const auto& record) {
                        all_[record.name].reach = record.value.ports;
                        all_[record.name].isReportedProtected = record.value.isProtected;
                        readRoutes(record.name);
                      },
                      [this](const cluster::NodeId&, const std::string& id) {
                        if (auto known = all_.find(id); known != all_.end()) {
                          known->second.reach.clear();
                          known->second.isReportedProtected = false;
                        }
                        if (!index_.find(id).entry) forget(id);
                        changed_();
                      }});
  feed.onMembership({nullptr, [this] {
                       all_.clear();
                       sources_.clear();
                       published_.clear();
                       servicePorts_.clear();
                     }});
}

void ServedContainers::learn(const std::string& id, const catalog::ContainerFacts& facts) {
  std::vector<catalog::HostPort> ports = facts.reserves.ports;
  // A loopback port closes the entry point of its own node only.
  if (const catalog::ContainerIndex::Entry* entry = index_.find(id).entry;
      entry && entry->second.owner != nodes_.self())
    std::erase_if(ports, [](const auto& each) { return docker::isLoopbackAddress(each.ip); });
  publishes(id, ports);
  bool isMeant = all_.contains(id) || sources_.contains(id) ||
                 services_.contains(serviceIdOf(facts)) ||
                 catalog::findLabel(facts.labels, externalLabel);
  if (isMeant) readRoutes(id);
}

void ServedContainers::publishes(const std::string& container,
                                 const std::vector<catalog::HostPort>& ports) {
  for (const catalog::HostPort& each : ports) {
    if (each.protocol == "tcp" && published_[container].insert(each.port).second) changed_();
  }
}

void ServedContainers::forget(const std::string& id) {
  if (all_.erase(id) + published_.erase(id) > 0) changed_();
}

// Its name may be a part of what it asks for. What is wrong was refused when it was created, if
// that was done through us.
void ServedContainers::readRoutes(const std::string& id) {
  const catalog::ContainerIndex::Entry* entry = index_.find(id).entry;
  if (!entry) return;
  auto own = sources_.find(id);
  labels::RouteSource source = own == sources_.end() ? labels::RouteSource() : own->second;
  auto service = services_.find(serviceIdOf(entry->second));
  if (service != services_.end())
    source.labels.insert(service->second.begin(), service->second.end());
  // A task whose routes come from the labels of its service has no source of its own.
  if (const std::string* preview = catalog::findLabel(entry->second.labels, labels::previewLabel))
    source.labels[labels::previewLabel] = *preview;
  relabeled_.insert(id);
  Served& served = all_[id];
  served.name = source.name = nameOf(id, entry->second);
  served.created = entry->second.created;
  if (const std::string* external = catalog::findLabel(entry->second.labels, externalLabel)) {
    served.external = labels::givenNames(*external);
    served.external.resize(std::min(served.external.size(), maxExternal));
  }
  const std::string* serviceName =
      catalog::findLabel(entry->second.labels, "com.docker.swarm.service.name");
  served.workload = serviceName ? *serviceName : served.name;
  const std::string* stack = catalog::findLabel(entry->second.labels, "com.docker.stack.namespace");
  served.stack = stack ? *stack : "";
  served.hasOwnLabels = std::ranges::any_of(
      source.labels, [](const auto& each) { return each.first.starts_with("io.drover.lb."); });
  // A container without route labels has no source, but a selector or a name can lead to it.
  const std::string* author = catalog::findLabel(entry->second.labels, docker::authorLabel);
  served.isMembers = (author && *author == docker::memberAuthor) ||
                     (service != services_.end() && hasMemberAuthor(service->second));
  served.invalid.clear();
  served.labeled.reset();
  try {
    served.routes = labels::routesOf(source);
  } catch (const labels::Problem& problem) {
    served.routes = {};
    served.invalid = problem.message();
    served.routes.warnings.push_back("the container receives no requests: " + problem.message());
  }
  changed_();
}

void ServedContainers::setServices(ServiceLabels services, Answerers shares) {
  if (services == services_ && shares == shares_) return;
  shares_ = std::move(shares);
  const ServiceLabels before = std::exchange(services_, std::move(services));
  for (const auto& [id, given] : services_) {
    if (!before.contains(id) || before.at(id) != given) relabeled_.insert(id);
  }
  for (const cluster::Node& node : nodes_.nodes()) {
    for (const auto& [id, entry] : index_.of(node.id)) {
      const std::string service = serviceIdOf(entry->second);
      if (services_.contains(service) || before.contains(service)) readRoutes(entry->first);
    }
  }
  changed_();
}

const AllServed& ServedContainers::all(
    const Weights& weights, const std::function<std::string(const cluster::NodeId&)>& addressOf,
    const IsPrivileged& isPrivileged) {
  // Whether each node is up, its address and its name.
  std::map<cluster::NodeId, std::tuple<bool, std::string, std::string>> hosts;
  for (const cluster::Node& each : nodes_.nodes())
    hosts[each.id] = {each.up, addressOf(each.id), each.name};
  for (auto& [id, served] : all_) {
    const catalog::ContainerIndex::Entry* entry = index_.find(id).entry;
    served.facts = entry ? &entry->second : nullptr;
    served.service.clear();
    served.share = entry ? 100 : 0;
    served.standing = Served::Standing::out;
    served.state.clear();
    if (!entry) continue;
    auto share = shares_.find(serviceIdOf(entry->second));
    if (share != shares_.end()) std::tie(served.service, served.share) = *share;
    const auto& [isUp, address, node] = hosts[entry->second.owner];
    // One that stands for others need not run.
    served.standing =
        served.external.empty() ? standingOf(entry->second, isUp) : Served::Standing::ready;
    served.isHere = entry->second.owner == nodes_.self();
    served.address = address;
    served.node = node;
    served.state = entry->second.state;
    served.health = entry->second.health;
    served.weight = weightOf(served, weights);
    served.isProtected = served.isReportedProtected || (isPrivileged && isPrivileged(id));
  }
  separateRouteNames(all_);
  applying_.merge(std::exchange(relabeled_, {}));
  return all_;
}

bool ServedContainers::awaitsPort(const std::string& container) const {
  const auto known = all_.find(container);
  if (known == all_.end()) return false;
  const Served& served = known->second;
  return std::ranges::any_of(served.routes.routers, [&served](const labels::Router& router) {
    const auto target =
        std::ranges::find(served.routes.services, router.service, &labels::RoutedService::name);
    return target != served.routes.services.end() && target->isOwn() && !router.isUdp &&
           served.external.empty() && !served.reach.contains(target->port);
  });
}

bool ServedContainers::serves(const std::string& container) const {
  auto known = all_.find(container);
  return known != all_.end() && (!known->second.routes.empty() || !known->second.reach.empty());
}

std::set<uint16_t> ServedContainers::published() const {
  std::set<uint16_t> all;
  for (const auto& [port, service] : servicePorts_) all.insert(port);
  for (const auto& [id, ports] : published_) {
    if (!index_.wasRemoved(id)) all.insert(ports.begin(), ports.end());
  }
  return all;
}

}  // namespace ingress
