#include "workloads/services/module.h"

#include "workloads/services/node/service_ingress.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/store/protected_ports.h"

namespace services {
namespace {

// Both read the cluster's SwarmSpec, which is empty while it has Docker's defaults.
uint64_t taskHistoryLimit(const std::string& spec) {
  if (spec.empty()) return 5;
  return base::number(part(base::parseJson(spec), "Orchestration"), "TaskHistoryRetentionLimit");
}

std::string defaultLogDriver(const std::string& spec) {
  return textOf(part(part(base::parseJson(spec), "TaskDefaults"), "LogDriver"));
}

PortSet hostPortsInUse(const catalog::Context& c, const ServiceDirectory& directory,
                       const ingress::BalancePlan& plan) {
  PortSet ports = ProtectedPorts{c.restrictions, c.nodes, c.index, directory}.held();
  const auto addEntries = [&ports](const auto& routes, const char* protocol) {
    for (const ingress::Route& route : routes) {
      for (const auto& each : route.entries) ports.emplace(protocol, each.port);
    }
  };
  addEntries(plan.routes, "tcp");
  addEntries(plan.udpRoutes, "udp");
  return ports;
}

// A reinstalled host responds, but as another node.
bool isReplaced(const cluster::NodeView& node, const std::vector<cluster::NodeView>& all) {
  return node.status == cluster::Status::failed &&
         std::ranges::any_of(all, [&node](const cluster::NodeView& other) {
           return other.status == cluster::Status::alive && other.api == node.api;
         });
}

// The nodes whose tasks do not count as running: lost or replaced hosts, and those whose engine
// does not respond.
class LostNodes {
 public:
  LostNodes(const catalog::Context& context, orchestrator::LostHosts& hosts)
      : context_(context), hosts_(hosts) {}

  std::set<std::string> operator()() {
    if (!context_.nodes.clustered()) return {};
    if (std::exchange(revision_, context_.nodes.revision()) != context_.nodes.revision()) {
      unavailable_.clear();
      const std::vector<cluster::NodeView> views = context_.nodes.nodeViews();
      for (const cluster::NodeView& each : views) {
        if (!each.record.engineError.empty() || isReplaced(each, views))
          unavailable_.emplace(each.id.text());
      }
    }
    std::set<std::string> lost = unavailable_;
    if (!context_.leadership.isDegraded()) return lost;
    for (const cluster::Node& each : context_.nodes.nodes()) {
      if (hosts_.isSilent(each)) lost.emplace(each.id.text());
    }
    return lost;
  }

 private:
  const catalog::Context& context_;
  orchestrator::LostHosts& hosts_;
  std::optional<uint64_t> revision_;  // of the nodes, when `unavailable_` was read
  std::set<std::string> unavailable_;
};

}  // namespace

Module::Module(catalog::Context& c, scheduler::Module& placement, overlay::Module& overlay,
               ingress::Module& ingress, orchestrator::Module& orchestrator, bool swarmApi)
    : directory(c.store, LostNodes(c, orchestrator.lostHosts)),
      access({c.restrictions, c.nodes, c.view, c.index, directory, overlay.networks}),
      events(directory),
      nodeEvents({c, orchestrator.draining, events, swarmApi}),
      swarmNetworks(
          {c.store, overlay.networks, directory, swarmApi && overlay.isOn,
           [&c] { return c.nodes.clustered() ? c.agent.config().createdAt : std::string(); }}),
      edits({c, c.store, directory, overlay.networks, swarmNetworks, access,
             [this, &c, &ingress] {
               return hostPortsInUse(c, directory, ingress.balancer.currentPlan());
             },
             overlay.localNetworks}),
      dataEdits(c.store, edits, directory),
      images({c, c.nodeClient, directory, edits}),
      webhooks({c, c.store, directory, edits, images}),
      taskFiles(c),
      fileDelivery(directory, taskFiles, c.causality),
      localRestarts({c, c.nodeClient, c.index, directory, fileDelivery}),
      sidekicks({c, c.nodeClient, c.index, directory}),
      volumeHomes({c, c.records, c.store, c.objects, c.index, directory, placement.scheduler}),
      tasks({c, c.nodeClient, c.records, c.index, c.locator, directory, overlay.networks,
             placement.scheduler, orchestrator.creation, fileDelivery, volumeHomes, access,
             [this](const std::string& service) { controller.changed(service); },
             [&c] { return defaultLogDriver(c.agent.config().options.spec); }}),
      controller({c, c.store, c.index, directory, placement.scheduler, orchestrator.lostHosts,
                  tasks, volumeHomes,
                  [&c] { return taskHistoryLimit(c.agent.config().options.spec); }}),
      autoscaler({c, c.nodeClient, c.locator, directory, edits}),
      imageWatch({c, directory, images}),
      virtualIps({c, directory, controller, overlay.networks, overlay.isOn}),
      templates({c, c.records, c.index, directory, edits}) {
  directory.follow(c.feed);
  serveServices(directory, ingress.ports, ingress.containerPorts, ingress.balancer);
  access.guardRoutes(
      {std::bind_front(&ingress::Balancer::refuseProtectedEntry, &ingress.balancer),
       std::bind_front(&ingress::Balancer::refuseLosingProtectedRoute, &ingress.balancer)});
  orchestrator.draining.setTaskPins(volumeHomes);
  if (swarmApi) overlay.dataPath.onWay(std::bind_front(&NodeEvents::reached, &nodeEvents));
  ingress.balancer.onExpiring(
      [this](const auto& each) { nodeEvents.expiring(each.name, each.until); });

  webhooks.addRoutes(c.routes);
  c.routes.addForNodes("POST", "/drover/v1/tasks/files",
                       [this](const auto& request) { return taskFiles.keep(request.body); });
}

}  // namespace services
