#include "apps/checks.h"

#include "apps/anonymous_volumes.h"
#include "apps/model/json_edit.h"
#include "apps/model/loopback.h"
#include "apps/model/stopping.h"
#include "apps/node_checks.h"
#include "apps/port_checks.h"
#include "apps/route_changes.h"
#include "apps/second_writers.h"
#include "base/base64.h"
#include "docker/mount_source.h"
#include "services/node/route_checks.h"
#include "services/node/service_ingress.h"
#include "services/plan/unplaced.h"
#include "services/spec/predefined_networks.h"
#include "services/spec/spec_json.h"
#include "services/spec/volume_options.h"

namespace apps {
namespace {

// Swarm mode's errors start with the gRPC status.
std::string withoutRpcPrefix(const std::string& message) {
  constexpr std::string_view marker = " desc = ";
  return message.starts_with("rpc error") ? message.substr(message.find(marker) + marker.size())
                                          : message;
}

// Such a proxy serves the routes of its own labels.
bool watchesEngine(const std::string& text) {
  const JsonEdit spec(text);
  return std::ranges::any_of(
      base::elements(spec["TaskTemplate.ContainerSpec.Mounts"]),
      [](const Json& mount) { return base::text(mount, "Source").ends_with("/docker.sock"); });
}

bool fitsOneNode(const services::Spec& spec) {
  const bool hasHostPort = std::ranges::any_of(spec.ports, [](const services::ServicePort& each) {
    return each.onHost && each.published != 0;
  });
  const uint64_t most = hasHostPort ? 1 : spec.maxPerNode;
  return services::isJob(spec.mode) || most == 0 || spec.replicas <= most;
}

std::string portHomeOf(const services::VolumeHomes& homes, const services::Service& service) {
  return homes.portHomeOf(base::parseJson(service.templateOf(service.revision)));
}

}  // namespace

std::string checkRoutes(const Site& site, const Stacks& stacks, const std::string& stack,
                        const services::ServiceSpec& spec, const services::Service* running) {
  services::refuseBrokenRoutes(spec, running, site.balancer);
  // The containers of a project that is being converted may serve beside its stack.
  const auto isOwn = [&](const std::string& workload) {
    return site.balancer.isInStack(workload, stack) || !stacks.service(workload);
  };
  std::string shared = services::newlySharedRoute(spec, running, isOwn, site.balancer);
  if (!shared.empty() && running && isStopped(running->spec)) {
    const services::ServiceSpec before(startedSpec(running->spec));
    // One that has not changed since this one was stopped has shared the route with it before.
    const auto hasShared = [&](const std::string& workload) {
      return isOwn(workload) || stacks.service(workload)->updated < running->updated;
    };
    if (shared == services::newlySharedRoute(before, nullptr, isOwn, site.balancer))
      shared = services::newlySharedRoute(spec, running, hasShared, site.balancer);
  }
  return shared.empty() ? shared : shared + "; change the host, or deploy with --force";
}

void guardService(const services::Service& service, std::string_view action) {
  const docker::Protection protection = service.asked.protection;
  if (protection >= (action == "remove" ? docker::Protection::locked : docker::Protection::system))
    throw base::ApiError(409,
                         docker::whyProtected(action, "service", service.asked.name, protection));
}

// Returns the node of another port's address, of the service's volumes, of its earlier pin, of its
// task or of its bind mounts, or else this node. The leader deploys from Git, so such a stack keeps
// the node that it has.
std::string Checks::loopbackNodeOf(const std::string& stack, const std::string& name,
                                   const JsonEdit& spec) const {
  const catalog::Context& context = site_.context;
  std::vector<std::string> nodes{site_.services.volumeHomes.portHomeOf(spec["TaskTemplate"])};
  std::vector<std::string> bindKeys;
  bool hasLocalMount = false;
  for (const Json& mount : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
    const std::string volume(base::text(mount, "Source"));
    hasLocalMount |= base::text(mount, "Type") == "bind" || base::text(mount, "Type") == "volume";
    if (base::text(mount, "Type") == "bind" && services::mayHoldData(mount))
      bindKeys.push_back(services::bindKeyOf(name, 1, docker::cleanSource(volume)));
    if (base::text(mount, "Type") != "volume" || volume.empty()) continue;
    if (context.objects.holders(docker::ObjectKind::volume, volume).size() <= 1)
      nodes.push_back(site_.services.volumeHomes.find(volume, nullptr, {}).node);
  }
  if (const services::Service* running = stacks_.service(name)) {
    const std::string pinned = pinnedNodeOf(JsonEdit(running->spec));
    const auto& tasks = site_.services.directory.tasksOf(running->id);
    const auto wasThere = [&pinned](const auto& each) { return each.second.node == pinned; };
    if (tasks.empty() || std::ranges::any_of(tasks, wasThere)) nodes.push_back(pinned);
    // Without a local mount or a host port, a task is on its node by chance.
    const bool isBound =
        hasLocalMount || std::ranges::any_of(running->asked.ports, &services::ServicePort::onHost);
    for (const auto& [id, task] : tasks) {
      if (isLive(task) && isBound) nodes.push_back(task.node);
    }
  }
  nodes.push_back(site_.services.volumeHomes.bindHomeOf(stack, bindKeys));
  if (const Stack* stored = stacks_.find(stack); stored && stored->git) {
    const StackSpecs live = stacks_.live(stack).specs;
    for (const auto& each : live.services) nodes.push_back(pinnedNodeOf(JsonEdit(each.second)));
  }
  const auto member = std::ranges::find_if(nodes, [this](const std::string& each) {
    return !site_.services.volumeHomes.nameOf(each).empty();
  });
  return member == nodes.end() ? std::string(context.nodes.self().text()) : *member;
}

// A service's earlier ports close at once, although its task could not start on that node.
void Checks::refuseInactivePin(const std::string& name, const std::string& node) const {
  const services::Service* running = stacks_.service(name);
  if (running && pinnedNodeOf(JsonEdit(running->spec)) == node) return;
  for (const cluster::NodeView& each : site_.context.nodes.nodeViews()) {
    if (each.id.text() != node || each.record.availability == "active") continue;
    throw base::ApiError(400, "service " + name + " has a loopback port, so it would run on node " +
                                  each.name + ", whose availability is " +
                                  each.record.availability +
                                  "; activate that node, or set deploy.placement.constraints");
  }
}

void Checks::pinLoopbackPorts(StackSpecs& wanted, Plan& plan) const {
  for (auto& [name, text] : wanted.services) {
    JsonEdit spec(text);
    if (!needsLoopbackPin(spec)) continue;
    const std::string node = loopbackNodeOf(plan.stack, name, spec);
    refuseInactivePin(name, node);
    pinToNode(spec, node);
    text = spec.text();
    plan.warnings.push_back("service " + name + " runs only on node " +
                            site_.services.volumeHomes.nameOf(node) +
                            ", because it has a loopback port; to choose its node, set "
                            "deploy.placement.constraints");
  }
}

void Checks::checkData(const StackSpecs& wanted, const StackSpecs& live) const {
  for (const DataNames& names : dataKinds) {
    for (const auto& [name, data] : wanted.data(names.kind)) {
      const std::string subject = names.word + (" " + name);
      if (stacks_.data(names.kind, name) && !live.data(names.kind).contains(name))
        throw base::ApiError(409, subject + " exists outside this stack; declare it as external");
      const std::string fault = services::dataFault(
          names.kind, JsonEdit(data.spec).setText("Data", base::toBase64(data.content)).text());
      if (!fault.empty()) throw base::ApiError(400, std::string(subject).append(": ") + fault);
    }
  }
}

void Checks::checkReferences(const std::string& text, const StackSpecs& wanted) const {
  const JsonEdit spec(text);
  for (const Json& each : base::elements(spec["TaskTemplate.Networks"])) {
    const std::string name(base::text(each, "Target"));
    if (!wanted.networks.contains(name) && !site_.overlay.networks.find(name) &&
        !services::nodeLocalNetwork(name))
      throw base::ApiError(400, std::string("the external network ").append(name) +
                                    " does not exist; create it with \"docker network create\"");
  }
  for (const DataNames& names : dataKinds) {
    for (const Json& each : base::elements(spec[names.list])) {
      const std::string name(base::text(each, names.name));
      if (!wanted.data(names.kind).contains(name) && !stacks_.data(names.kind, name))
        throw base::ApiError(400, std::string("the external ") + names.word + " " + name +
                                      " does not exist; create it with \"docker " + names.word +
                                      " create\"");
    }
  }
}

void Checks::checkPorts(const StackSpecs& wanted, const StackSpecs& live) const {
  std::map<std::string, std::string> owners;
  auto take = [&](const std::vector<services::ServicePort>& ports, const std::string& service) {
    for (const services::ServicePort& each : ports) {
      if (each.onHost || each.published == 0) continue;
      const auto [owner, isNew] =
          owners.emplace(std::to_string(each.published) + "/" + each.protocol, service);
      if (!isNew && owner->second != service && wanted.services.contains(service))
        throw base::ApiError(409, "service " + service + ": port " + owner->first +
                                      " is already published by service " + owner->second);
    }
  };
  for (const auto& [id, each] : site_.services.directory.services()) {
    if (!live.services.contains(each.asked.name)) take(each.ports, each.asked.name);
  }
  for (const auto& [name, spec] : wanted.services)
    take(services::readSpec(services::ServiceSpec(spec)).ports, name);
}

services::VolumeHomes::Home Checks::checkVolumeNodes(const services::Service& service,
                                                     Plan& plan) const {
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  services::Task task;
  task.slot = 1;
  task.revision = service.revision;
  services::VolumeHomes::Home first;
  for (const std::string& volume : homes.localVolumesOf(service, task).single) {
    // Of several volumes with one name, a task gets the one on the node where it ran.
    if (site_.context.objects.holders(docker::ObjectKind::volume, volume).size() > 1) continue;
    if (!fitsOneNode(service.asked) && std::ranges::count(service.asked.dataVolumes, volume) > 0)
      throw base::ApiError(400,
                           "its replicas need several nodes, but share the one volume " + volume +
                               "; add :ro to every mount of that directory, or use a named volume");
    const services::VolumeHomes::Home home = homes.find(volume, nullptr, {});
    if (home.hasLeft) continue;
    if (first.node.empty()) first = home;
    if (home.node.empty() || home.node == first.node) continue;
    std::string why = "volume " + first.volume + " is on node " + first.nodeName;
    why.append(", and volume ").append(volume).append(" is on node ").append(home.nodeName);
    why.append("; run \"docker drover volume move ")
        .append(volume)
        .append(" " + first.nodeName + "\"");
    throw base::ApiError(400, why);
  }
  const services::TaskVolumes volumes = services::volumesOf(service, task);
  const std::string bindHome = homes.bindHomeOf(service, task, volumes);
  if (volumes.mayStartEmpty) first = {};
  const bool hasHome = !first.node.empty();
  const std::string node = hasHome ? first.node : portHomeOf(homes, service);
  if (node.empty() || node == bindHome || homes.nameOf(bindHome).empty()) return first;
  const std::string why =
      hasHome ? "volume " + first.volume + " is on node " + first.nodeName + "; move that volume"
              : "the address of its port belongs to node " + homes.nameOf(node) + "; correct it";
  plan.needsForce.push_back("service " + service.asked.name + " would leave " +
                            volumes.boundData.front() + " on node " + homes.nameOf(bindHome) +
                            ", because " + why + ", or deploy with --force");
  return first;
}

// A port closes at once, while the task that is to replace its server would stay pending.
void Checks::checkPortChange(const services::Service& service, const services::Service& running,
                             const services::VolumeHomes::Home& volumes, Plan& plan) {
  const auto closed = std::ranges::find_if(running.asked.ports, [&service](const auto& each) {
    return !each.onHost && std::ranges::count(service.asked.ports, each) == 0;
  });
  if (closed == running.asked.ports.end() ||
      site_.services.directory.progressOf(running).running == 0)
    return;
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  const std::string node = portHomeOf(homes, service);
  std::string why;
  if (!node.empty() && !volumes.node.empty() && node != volumes.node) {
    why = "the address of its port belongs to node " + homes.nameOf(node) + ", and volume " +
          volumes.volume + " is on node " + volumes.nodeName;
  } else if (service.revision != running.revision) {
    why = whyUnplaced(service, false, node.empty() ? volumes.node : node);
    if (!why.empty() && !node.empty())
      why =
          "the address of its port belongs to node " + homes.nameOf(node) + ", which cannot run it";
  }
  if (why.empty()) return;
  plan.needsForce.push_back("service " + service.asked.name + " would close its port " +
                            std::to_string(closed->published ? closed->published : closed->target) +
                            ", but no new task could start: " + why +
                            "; correct its placement or ports, or deploy with --force");
}

void Checks::warnOfUnplacedBind(const services::Service& service, Plan& plan) const {
  services::Task task;
  task.slot = 1;
  task.revision = service.revision;
  const services::TaskVolumes volumes = services::volumesOf(service, task);
  if (volumes.boundData.empty() || isGlobal(service.asked.mode) ||
      !service.asked.constraints.empty() || site_.context.nodes.nodes().size() < 2 ||
      !site_.services.volumeHomes.bindHomeOf(service, task, volumes).empty())
    return;
  plan.warnings.push_back("service " + service.asked.name + " starts on any node that has " +
                          volumes.boundData.front() +
                          "; if its data is on one of them, add a constraint on that node");
}

// The tasks that run would count against their successors, so those are only matched to nodes.
std::string Checks::whyUnplaced(const services::Service& service, bool isNew,
                                std::string onlyNode) {
  if (!isGlobal(service.asked.mode) && service.asked.replicas == 0) return {};
  services::Task task;
  task.slot = 1;
  task.revision = service.revision;
  labels::Policy policy = site_.services.tasks.policyOf(service, task);
  policy.networks.clear();
  policy.volumes.clear();
  policy.affinities.clear();  // they may refer to services that come with it
  if (!isNew) {
    policy.reserve = {};
    policy.ports.clear();
    policy.maxPerNode = 0;
  }
  const scheduler::Placement placement =
      scheduler_.place(policy, "", false, false, std::move(onlyNode));
  return placement.candidates.empty() ? services::whyNowhere(placement) : "";
}

base::Task<> Checks::check(const StackSpecs& wanted, const StackSpecs& live, bool liftsProtection,
                           Plan& plan) {
  if (!wanted.networks.empty() && !site_.overlay.isOn)
    throw base::ApiError(400, "a stack's networks require the setting overlay_networks");
  checkData(wanted, live);
  const catalog::Context& context = site_.context;
  const ClusterContainers containers{context.nodes, context.index, context.records};
  refuseBesideContainers(containers, wanted, live);
  checkRunningProjects(containers, wanted, live, plan);
  checkHandovers(containers, wanted, live, plan);
  checkOtherServices(wanted, site_.services.directory, plan);
  const PortChecks ports{context.nodes, context.index, site_.services.directory, site_.balancer};
  std::vector<services::ServiceSpec> changed;
  const auto stopped = std::ranges::find_if(plan.changes, [this](const Change& each) {
    return each.kind == "service" && each.removesObject() &&
           site_.services.directory.progressOf(*stacks_.service(each.name)).running > 0;
  });
  for (Change& change : plan.changes) {
    if (change.kind != "service") continue;
    const services::Service* running = stacks_.service(change.name);
    if (running && change.action == Change::Action::create)
      throw base::ApiError(409, "service " + change.name + " exists outside this stack");
    if (running && change.action != Change::Action::none && !liftsProtection)
      guardService(*running, change.action == Change::Action::update ? "update" : "remove");
    if (change.action == Change::Action::remove) continue;
    const std::string& text = wanted.services.at(change.name);
    try {
      checkReferences(text, wanted);
      if (change.action == Change::Action::none) continue;
      const services::Service service = site_.services.edits.check(changed.emplace_back(text));
      const services::VolumeHomes::Home volumes = checkVolumeNodes(service, plan);
      if (running) checkPortChange(service, *running, volumes, plan);
      if (!running || change.restarts) checkUpdateOrder(service, plan);
      if (std::string shared = checkRoutes(site_, stacks_, plan.stack, changed.back(), running);
          !shared.empty())
        plan.needsForce.push_back(std::move(shared));
      ports.refuseContainerPorts(text, nullptr);
      if (const std::string why = ports.lostRoute(text, running, watchesEngine(text)); !why.empty())
        plan.needsForce.push_back("service " + change.name + ": " + why +
                                  ", or deploy with --force to take it over");
      checkNodesFollow(site_, change, text, running, plan);
      change.unplaced = whyUnplaced(service, !running);
      // A global task stops as soon as its node is ineligible, without waiting for a successor.
      if (running && isGlobal(service.asked.mode) && !change.unplaced.empty() &&
          site_.services.directory.progressOf(*running).running > 0)
        throw base::ApiError(400,
                             "all its tasks would stop: " + change.unplaced +
                                 "; correct its placement, or use \"docker drover stack stop\"");
      // The service that is removed frees its ports and reservations.
      if ((change.createsObject() || change.restarts) && stopped != plan.changes.end()) {
        if (const std::string why = whyUnplaced(service, false); !why.empty())
          throw base::ApiError(400, "it could not start after service " + stopped->name +
                                        " is removed: " + why + "; correct its placement");
        if (change.createsObject() &&
            change.unplaced.find(services::insufficientResources) != std::string::npos)
          plan.needsForce.push_back("service " + change.name + " has no room beside service " +
                                    stopped->name + ", which would be removed first; check its " +
                                    "reservations, or deploy with --force");
      }
      if (const std::string holder = ports.servingHolder(text, running);
          !holder.empty() && !change.unplaced.empty()) {
        const std::string why = "it could not start after taking a port from service " + holder +
                                ": " + change.unplaced + "; correct its placement";
        if (!whyUnplaced(service, false).empty()) throw base::ApiError(400, why);
        if (change.unplaced.find(services::insufficientResources) != std::string::npos)
          plan.needsForce.push_back("service " + change.name + ": " + why +
                                    ", or deploy with --force");
      }
      if (!running && stopped == plan.changes.end()) warnOfUnplacedBind(service, plan);
      if (change.action == Change::Action::recreate)
        plan.warnings.push_back("service " + change.name +
                                " is removed before its new mode can start, so it is down "
                                "meanwhile; --on-failure rollback restores it after a mistake");
      if (running) warnOfReplacedImage(change.name, running->spec, text, plan);
      for (const auto& warnings : {services::warningsOf(service.asked),
                                   services::ingressWarnings(changed.back(), site_.balancer)}) {
        for (const std::string& each : warnings)
          plan.warnings.push_back("service " + change.name + ": " + each);
      }
    } catch (const base::ApiError& error) {
      throw base::ApiError(400, "service " + change.name + ": " + withoutRpcPrefix(error.what()));
    }
  }
  checkPorts(wanted, live);
  for (std::string& each : routesLostInChange(live, wanted, site_.balancer))
    plan.needsForce.push_back(std::move(each));
  for (const auto& [name, request] : wanted.networks) {
    if (!live.networks.contains(name)) continue;
    const JsonEdit before(live.networks.at(name)), after(request);
    for (const char* flag : {"Internal", "Attachable", "EnableIPv6"}) {
      if (before[flag].IsTrue() != after[flag].IsTrue())
        plan.warnings.push_back("network " + name + " exists, so its option " + flag +
                                " does not change; give the network a new name");
    }
  }
  co_await warnOfAnonymousVolumes(site_, stacks_, wanted, plan);
  for (const services::ServiceSpec& each : changed) {
    const std::vector<std::string> warnings = co_await services::volumeOptionWarnings(
        each, site_.context.locator, site_.context.nodeClient);
    plan.warnings.insert(plan.warnings.end(), warnings.begin(), warnings.end());
  }
}

}  // namespace apps
