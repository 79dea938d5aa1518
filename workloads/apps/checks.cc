#include "workloads/apps/checks.h"

#include "base/base64.h"
#include "workloads/apps/anonymous_volumes.h"
#include "workloads/apps/conversion.h"
#include "workloads/apps/data_checks.h"
#include "workloads/apps/ignored_protection.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/route_ports.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/node_checks.h"
#include "workloads/apps/policy_checks.h"
#include "workloads/apps/port_checks.h"
#include "workloads/apps/route_changes.h"
#include "workloads/apps/second_writers.h"
#include "workloads/services/node/route_checks.h"
#include "workloads/services/node/service_ingress.h"
#include "workloads/services/plan/unplaced.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/volume_options.h"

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
      throw base::ApiError(
          400, std::string("the external network ").append(name) +
                   " does not exist; create it with \"docker network create\". If one node has a "
                   "network of that name for itself, stop its containers and remove it first");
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

// An engine would create the volume, and the task would start without its data.
void Checks::checkExternalVolumes(const std::string& text, const services::Service* running,
                                  Plan& plan) const {
  const JsonEdit spec(text);
  const std::set<std::string> mounted =
      running ? services::namedVolumesOf(*running) : std::set<std::string>();
  for (const Json& mount : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
    const std::string name(base::text(mount, "Source"));
    const bool isExternal = base::text(mount, "Type") == "volume" && !name.empty() &&
                            at(mount, "VolumeOptions.Labels").IsNull();
    if (!isExternal || name.contains("{{") || mounted.contains(name) ||
        !site_.context.objects.holders(docker::ObjectKind::volume, name).empty())
      continue;
    const services::VolumeHomes::Home home = site_.services.volumeHomes.find(name, nullptr, {});
    if (!home.node.empty() && !home.hasLeft) continue;
    const std::string why = "the external volume " + name +
                            " does not exist; correct its name, create it with \"docker volume "
                            "create\", or deploy with --force to start with an empty one";
    if (!std::ranges::contains(plan.needsForce, why)) plan.needsForce.push_back(why);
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

base::Task<> Checks::check(const StackSpecs& wanted, const StackSpecs& live, bool liftsProtection,
                           Plan& plan, std::string absentProject) {
  if (!wanted.networks.empty() && !site_.overlay.isOn)
    throw base::ApiError(400, "a stack's networks require the setting overlay_networks");
  checkData(wanted, live);
  checkPolicies(site_, wanted, plan);
  refuseIneffectiveProtection(wanted, live);
  const catalog::Context& context = site_.context;
  const ClusterContainers containers{context.nodes, context.index, context.records, absentProject};
  if (!absentProject.empty()) co_await refuseDifferentProject(site_, absentProject, wanted);
  refuseBesideContainers(containers, wanted, live);
  checkRunningProjects(containers, wanted, live, plan);
  checkHandovers(containers, wanted, live, plan);
  checkOtherServices(wanted, site_.services.directory, plan);
  checkOwnDatabases(wanted, live, plan);
  const PortChecks ports{context.nodes, context.index, site_.services.directory, site_.balancer,
                         absentProject};
  std::vector<services::ServiceSpec> changed;
  std::map<std::string, labels::Resources> convertedByNode;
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
      checkExternalVolumes(text, running, plan);
      const services::VolumeHomes::Home volumes = checkVolumeNodes(service, plan);
      checkSplitVolumes(service, running, wanted, plan);
      checkNewVolumesBesideBind(service, wanted, plan);
      if (running) checkReplacedDatabase(context.objects, text, *running, plan);
      if (running) checkLastReplica(service, *running, plan);
      if (running) checkSuccessor(service, *running, volumes, plan);
      if (!running || change.restarts) checkUpdateOrder(service, plan);
      if (std::string shared = checkRoutes(site_, stacks_, plan.stack, changed.back(), running);
          !shared.empty())
        plan.needsForce.push_back(std::move(shared));
      ports.refuseContainerPorts(text, nullptr);
      if (const std::string why = ports.lostRoute(text, running, watchesEngine(text)); !why.empty())
        plan.needsForce.push_back("service " + change.name + ": " + why +
                                  ", or deploy with --force to take it over");
      checkNodesFollow(site_, change, text, running, plan);
      change.unplaced = whyUnplaced(service, !running && absentProject.empty());
      if (!absentProject.empty()) {
        labels::Resources reserved = service.asked.reserve;
        if (!volumes.node.empty()) reserved = convertedByNode[volumes.node] += reserved;
        requireRoomAfterConversion(service, volumes, std::move(reserved), absentProject);
      }
      if (const auto move =
              running ? routeMoveByUpdate(JsonEdit(running->spec), JsonEdit(text)) : std::nullopt)
        plan.warnings.push_back(
            ("service " + change.name).append(": ").append(routeMoveWarning(*move)));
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
        if (change.createsObject() && change.unplaced.contains(services::insufficientResources))
          plan.needsForce.push_back("service " + change.name + " has no room beside service " +
                                    stopped->name + ", which would be removed first; check its " +
                                    "reservations, or deploy with --force");
      }
      if (const std::string holder = ports.servingHolder(text, running);
          !holder.empty() && !change.unplaced.empty()) {
        const std::string why = "it could not start after taking a port from service " + holder +
                                ": " + change.unplaced + "; correct its placement";
        if (!whyUnplaced(service, false).empty()) throw base::ApiError(400, why);
        if (change.unplaced.contains(services::insufficientResources))
          plan.needsForce.push_back("service " + change.name + ": " + why +
                                    ", or deploy with --force");
      }
      if (context.nodes.nodes().size() > 1) warnOfSharedDirectory(change.name, wanted, plan);
      if (!running && stopped == plan.changes.end() && absentProject.empty())
        warnOfUnplacedBind(service, plan);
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
  for (std::string& each : ignoredProtectionWarnings(site_.context, site_.overlay.networks, wanted))
    plan.warnings.push_back(std::move(each));
  co_await warnOfAnonymousVolumes(site_, stacks_, wanted, plan);
  for (const services::ServiceSpec& each : changed) {
    const std::vector<std::string> warnings = co_await services::volumeOptionWarnings(
        each, site_.context.locator, site_.context.nodeClient);
    plan.warnings.insert(plan.warnings.end(), warnings.begin(), warnings.end());
  }
}

}  // namespace apps
