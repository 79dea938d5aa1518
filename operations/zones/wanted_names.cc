#include "operations/zones/wanted_names.h"

#include <algorithm>

#include "labels/external_dns.h"
#include "labels/text.h"
#include "overlay/model/network.h"

namespace zones {
namespace {

using Addresses = std::set<overlay::Address>;

Addresses publicAddresses(const cluster::Node& node, const cluster::NodeRecord& record) {
  const auto label = [&record](std::string_view key) {
    const auto found = record.labels.find(std::string(key));
    return found == record.labels.end() ? std::string_view() : found->second;
  };
  Addresses addresses;
  if (!node.up || record.availability == "drain" || label(labels::rancherHostDnsLabel) == "false")
    return addresses;
  std::string_view text = label(labels::publicIpLabel);
  if (text.empty()) text = label(labels::rancherPublicIpLabel);
  if (text.empty()) text = node.address;
  for (const labels::Part& each : labels::parts(text)) {
    if (const auto address = overlay::Address::parse(each.text)) addresses.insert(*address);
  }
  return addresses;
}

// labels::hostMatcher() stores a wildcard as a regular expression.
std::string hostOf(const labels::Matcher& matcher) {
  using enum labels::Matcher::Kind;
  if (matcher.isNot || (matcher.kind != host && matcher.kind != serverName)) return {};
  if (!matcher.isRegex) return matcher.value;
  for (const std::string_view start : {"^[^.]+", "^.+"}) {
    if (!matcher.value.starts_with(start) || !matcher.value.ends_with('$')) continue;
    std::string name = "*" + matcher.value.substr(start.size());
    name.pop_back();
    std::erase_if(name, [](char each) { return each == '\\'; });
    return name;
  }
  return {};
}

bool asksForNames(const catalog::ContainerFacts& container) {
  return catalog::findLabel(container.labels, labels::externalDnsLabel) ||
         catalog::findLabel(container.labels, labels::rancherDnsLabel) ||
         catalog::findLabel(container.labels, labels::rancherDnsTemplateLabel);
}

class Collector {
 public:
  Collector(const Zones& zones, const catalog::Context& c, const ingress::Module& ingress)
      : zones_(zones) {
    const std::vector<cluster::Node> nodes = c.nodes.nodes();
    for (const cluster::NodeView& view : c.nodes.nodeViews()) {
      const auto node = std::ranges::find(nodes, view.id, &cluster::Node::id);
      if (node == nodes.end()) continue;
      if (view.self) environment_ = cluster::environmentOf(view.record.labels);
      const Addresses& addresses = ofNode_[view.id] = publicAddresses(*node, view.record);
      ofMesh_.insert(addresses.begin(), addresses.end());
      if (ingress.balancer.opensEntriesWith(view.record.labels) &&
          !ingress.starting.contains(view.id))
        ofBalancer_.insert(addresses.begin(), addresses.end());
    }
  }

  // The labels of a service count also while it has no tasks.
  void addService(const services::Service& service) {
    if (!service.spec.contains("external")) return;
    const rapidjson::Document spec = base::parseJson(service.spec);
    labels::Labels& given = ofService_[service.id];
    const rapidjson::Value& container =
        base::child(base::child(spec, "TaskTemplate"), "ContainerSpec");
    for (const auto& each : base::textMap(spec, "Labels")) given.insert(each);
    for (const auto& each : base::textMap(container, "Labels")) given.insert(each);
    given["com.docker.swarm.service.name"] = service.asked.name;
    const bool usesMesh =
        std::ranges::contains(service.ports, false, &services::ServicePort::onHost);
    addLabels(given, "service " + service.asked.name, !service.ports.empty(),
              usesMesh ? ofMesh_ : Addresses());
    if (usesMesh) meshServices_.insert(service.id);
  }

  void addContainer(const catalog::ContainerIndex::Container& container,
                    const ingress::Served* served) {
    const std::string* serviceId = catalog::findLabel(container.labels, overlay::serviceLabel);
    const auto service = serviceId ? ofService_.find(*serviceId) : ofService_.end();
    const bool isRouted = served && !served->routes.routers.empty();
    const bool isInUse = container.running || (served && !served->external.empty());
    if (!isInUse || (!isRouted && service == ofService_.end() && !asksForNames(container))) return;

    labels::Labels given = service == ofService_.end() ? labels::Labels() : service->second;
    given.insert(container.labels.begin(), container.labels.end());
    if (labels::dnsRequestOf(given, environment_).optsOut) return;
    const std::string source =
        serviceId ? "service " + given["com.docker.swarm.service.name"]
                  : "container " + (container.names.empty() ? "" : container.names.front());
    const ingress::Publication publication = ingress::publicationOf("", container);
    const bool isShared = !serviceId && !publication.ports.empty() && !publication.onHost;
    const bool hasPort = !container.ports.empty() || container.isOnHostNetwork;
    if (!serviceId || !meshServices_.contains(*serviceId))
      addLabels(given, source, hasPort,
                isShared               ? ofMesh_
                : isRouted && !hasPort ? ofBalancer_
                                       : ofNode_[container.owner]);
    if (isRouted) addRoutes(served->routes, source);
  }

  std::map<std::string, WantedNames> wanted;

 private:
  void addRoutes(const labels::Routes& routes, const std::string& source) {
    for (const labels::Router& router : routes.routers) {
      for (const labels::Condition& condition : router.any) {
        for (const labels::Matcher& each : condition) addName(hostOf(each), source, ofBalancer_);
      }
    }
  }

  void addLabels(const labels::Labels& given, const std::string& source, bool hasPort,
                 const Addresses& addresses) {
    const labels::DnsRequest request = labels::dnsRequestOf(given, environment_);
    for (const std::string& each : request.names) addName(each, source, addresses);
    if (request.relativeName.empty() || (request.needsPort && !hasPort)) return;
    for (const auto& [id, zone] : zones_)
      addName(request.relativeName + "." + zone.name, source, addresses);
  }

  void addName(const std::string& text, const std::string& source, const Addresses& addresses) {
    constexpr size_t maxSources = 3, maxSourceBytes = 80;
    const std::optional<std::string> name = labels::parseDnsName(text);
    const Zone* zone = name ? zoneOf(zones_, *name) : nullptr;
    if (!zone) return;
    WantedName& entry = wanted[zone->id][*name];
    if (entry.sources.size() < maxSources) entry.sources.insert(source.substr(0, maxSourceBytes));
    entry.addresses.insert(addresses.begin(), addresses.end());
  }

  const Zones& zones_;
  std::string environment_;
  std::map<cluster::NodeId, Addresses> ofNode_;
  Addresses ofMesh_, ofBalancer_;
  std::map<std::string, labels::Labels> ofService_;  // by ID
  std::set<std::string> meshServices_;
};

}  // namespace

const Zone* zoneOf(const Zones& zones, std::string_view name) {
  const Zone* best = nullptr;
  for (const auto& [id, zone] : zones) {
    if (isInZone(name, zone.name) && (!best || zone.name.size() > best->name.size())) best = &zone;
  }
  return best;
}

std::map<std::string, WantedNames> wantedNames(const Zones& zones, const catalog::Context& c,
                                               const ingress::Module& ingress,
                                               const services::ServiceDirectory& directory) {
  Collector collector(zones, c, ingress);
  for (const auto& [id, service] : directory.services()) collector.addService(service);
  const ingress::AllServed& served = ingress.balancer.containers();
  for (const cluster::Node& node : c.nodes.nodes()) {
    for (const auto& [id, entry] : c.index.of(node.id)) {
      const auto routes = served.find(entry->first);
      collector.addContainer(entry->second, routes == served.end() ? nullptr : &routes->second);
    }
  }
  return std::move(collector.wanted);
}

}  // namespace zones
