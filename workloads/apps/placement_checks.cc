// Checks on which nodes the services of a stack could run.

#include "workloads/apps/checks.h"

#include "docker/mount_source.h"
#include "workloads/apps/model/loopback.h"
#include "workloads/services/plan/unplaced.h"

namespace apps {
namespace {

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

bool addsPlacementRules(const services::Spec& before, const services::Spec& after) {
  const auto isNew = [&]<class Rule>(Rule services::Spec::*rule) {
    return after.*rule != before.*rule && after.*rule != Rule();
  };
  return isNew(&services::Spec::constraints) || isNew(&services::Spec::platforms) ||
         isNew(&services::Spec::reserve);
}

}  // namespace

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

services::VolumeHomes::Home Checks::checkVolumeNodes(const services::Service& service,
                                                     Plan& plan) const {
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  services::Task task;
  task.slot = 1;
  task.revision = service.revision;
  services::VolumeHomes::Home first;
  for (const std::string& volume : homes.localVolumesOf(service, task).single) {
    // Of several volumes with one name and no policy, a task gets the one on the node where it ran.
    if (!scheduler_.managedVolume(volume) &&
        site_.context.objects.holders(docker::ObjectKind::volume, volume).size() > 1)
      continue;
    if (!fitsOneNode(service.asked) && std::ranges::contains(service.asked.dataVolumes, volume))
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

// Returns, by node, the reservations of the tasks that the plan may stop.
std::map<std::string, labels::Resources> Checks::freedReservations(const Plan& plan) const {
  std::map<std::string, labels::Resources> freed;
  for (const Change& change : plan.changes) {
    const services::Service* other = stacks_.service(change.name);
    if (!other || change.kind != "service" || change.action == Change::Action::none) continue;
    for (const auto& [id, task] : site_.services.directory.tasksOf(other->id)) {
      if (isLive(task) && !task.node.empty()) freed[task.node] += other->asked.reserve;
    }
  }
  return freed;
}

std::string Checks::whyNoSuccessor(const services::Service& service,
                                   const services::VolumeHomes::Home& volumes, const Plan& plan) {
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  const std::string node = portHomeOf(homes, service);
  const std::string address = "the address of its port belongs to node " + homes.nameOf(node);
  const std::string volume = "volume " + volumes.volume + " is on node " + volumes.nodeName;
  if (!node.empty() && !volumes.node.empty() && node != volumes.node)
    return address + ", and " + volume;
  const std::string& home = node.empty() ? volumes.node : node;
  for (const auto& [each, freed] : freedReservations(plan)) {
    labels::Resources added = service.asked.reserve;
    added -= freed;
    if ((home.empty() || home == each) && whyUnplaced(service, false, each, added).empty())
      return {};
  }
  std::string why = whyUnplaced(service, false, home, service.asked.reserve);
  if (why.empty() || home.empty()) return why;
  return (node.empty() ? volume : address) + ", so there is " + why;
}

// Ports and placement rules belong to the service and apply at once. A port would close, and a task
// of the earlier version that ends could not be replaced.
void Checks::checkSuccessor(const services::Service& service, const services::Service& running,
                            const services::VolumeHomes::Home& volumes, Plan& plan) {
  const auto closed = std::ranges::find_if(running.asked.ports, [&service](const auto& each) {
    return !each.onHost && !std::ranges::contains(service.asked.ports, each);
  });
  const bool closesPort =
      closed != running.asked.ports.end() && service.revision != running.revision;
  if ((!closesPort && !addsPlacementRules(running.asked, service.asked)) ||
      site_.services.directory.progressOf(running).running == 0)
    return;
  const std::string why = whyNoSuccessor(service, volumes, plan);
  if (why.empty()) return;
  std::string message = "service " + service.asked.name;
  message += closesPort ? " would close its port " +
                              std::to_string(closed->published ? closed->published : closed->target)
                        : " is running";
  plan.needsForce.push_back(message + ", but no new task could start: " + why +
                            "; correct its placement, or deploy with --force");
}

// Compose ignores placement constraints and reserved CPUs, and a paused node keeps its containers.
void Checks::requireRoomAfterConversion(const services::Service& service,
                                        const services::VolumeHomes::Home& volumes,
                                        labels::Resources added, const std::string& project) {
  scheduler_.eachContainer([&](const scheduler::Container& each) {
    const auto label = each.labels.find("com.docker.compose.project");
    if (label != each.labels.end() && label->second == project) added -= each.reserved;
  });
  std::string why = whyUnplaced(service, false, volumes.node, added);
  if (why.empty()) return;
  if (!volumes.node.empty())
    why = "volume " + volumes.volume + " is on node " + volumes.nodeName + ", so there is " + why;
  throw base::ApiError(400,
                       "it could not start after the conversion: " + why +
                           "; correct its placement or its reservations, or activate its node");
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

// The tasks that run would count against their successors, so those only need room for `added`.
std::string Checks::whyUnplaced(const services::Service& service, bool isNew, std::string onlyNode,
                                const labels::Resources& added) {
  if (!isGlobal(service.asked.mode) && service.asked.replicas == 0) return {};
  services::Task task;
  task.slot = 1;
  task.revision = service.revision;
  labels::Policy policy = site_.services.tasks.policyOf(service, task);
  policy.networks.clear();
  policy.volumes.clear();
  policy.affinities.clear();  // they may refer to services that come with it
  if (!isNew) {
    policy.reserve = added;
    policy.ports.clear();
    policy.maxPerNode = 0;
  }
  const scheduler::Placement placement =
      scheduler_.place(policy, "", false, false, std::move(onlyNode));
  return placement.candidates.empty() ? services::whyNowhere(placement) : "";
}

}  // namespace apps
