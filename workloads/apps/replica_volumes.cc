// Checks the named volumes that several tasks mount. Each node has its own, which begins empty.

#include "workloads/apps/checks.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

services::Service startedService(const std::string& spec) {
  services::Service service;
  setSpec(service, services::ServiceSpec(startedSpec(spec)));
  return service;
}

services::TaskVolumes volumesOfFirstSlot(const services::VolumeHomes& homes,
                                         const services::Service& service) {
  services::Task task;
  task.slot = 1;
  task.revision = service.revision;
  return homes.localVolumesOf(service, task);
}

// Returns a service of the stack that expects the volume to exist once, or an empty string.
std::string singleUserOf(const std::string& volume, const services::VolumeHomes& homes,
                         const StackSpecs& wanted) {
  for (const auto& [name, spec] : wanted.services) {
    if (spec.contains(volume) && wantsTasks(spec) &&
        std::ranges::contains(volumesOfFirstSlot(homes, startedService(spec)).single, volume))
      return name;
  }
  return {};
}

}  // namespace

void Checks::checkSplitVolumes(const services::Service& service, const services::Service* running,
                               const StackSpecs& wanted, Plan& plan) {
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  const services::TaskVolumes volumes = volumesOfFirstSlot(homes, service);
  if (volumes.copied.empty() || volumes.mayStartEmpty) return;
  const services::Service before = running ? startedService(running->spec) : services::Service();
  const services::TaskVolumes had =
      running ? volumesOfFirstSlot(homes, before) : services::TaskVolumes();
  const bool mayReachNewNodes = service.asked.replicas > before.asked.replicas ||
                                service.asked.constraints != before.asked.constraints;
  std::set<std::string> eligible;
  for (const cluster::Node& each : site_.context.nodes.nodes()) {
    if (const std::string id(each.id.text()); whyUnplaced(service, false, id).empty())
      eligible.insert(id);
  }
  // The volume of a relative bind mount keeps all replicas on its node.
  const bool staysTogether =
      std::ranges::find_first_of(volumes.single, service.asked.dataVolumes) != volumes.single.end();
  const auto check = [&](const std::string& volume) {
    const std::string subject = "the tasks of service " + service.asked.name;
    const bool wasCopied = std::ranges::contains(had.copied, volume),
               wasSingle = std::ranges::contains(had.single, volume);
    // A global service also runs on the node that has the data, as an agent for logs does.
    if ((wasCopied && !mayReachNewNodes) || (isGlobal(service.asked.mode) && !wasSingle)) return;
    const size_t copies = site_.context.objects.holders(docker::ObjectKind::volume, volume).size();
    const std::string home = copies == 1 || wasSingle ? homes.originalOf(volume) : std::string();
    const std::string user = wasCopied ? std::string() : singleUserOf(volume, homes, wanted);
    const bool spreads = eligible.size() > 1 && !staysTogether;
    if (!home.empty() && (spreads || (!eligible.empty() && !eligible.contains(home)))) {
      plan.needsForce.push_back(
          subject + " would get an empty volume " + volume + " on every node except " +
          homes.nameOf(home) +
          ", which has the data; use one replica, add the constraint node.hostname==" +
          homes.nameOf(home) + " if they can share the files, or deploy with --force");
    } else if (spreads && !user.empty()) {
      plan.needsForce.push_back(
          subject + " would share volume " + volume + " with service " + user +
          " only on its node; constrain both services to one node, or deploy with --force");
    } else if (spreads) {
      plan.warnings.push_back(subject + " have a separate volume " + volume +
                              " on each node; to share one, constrain them to one node");
    }
  };
  std::ranges::for_each(volumes.copied, check);
}

// Returns whether the service's tasks go to that node, on which the service with the key `first` in
// the Compose file runs.
bool Checks::createsVolumesOn(const services::Service& service, const std::string& node,
                              const std::string& first) {
  if (!whyUnplaced(service, false, node).empty()) return false;
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  const services::TaskVolumes volumes = volumesOfFirstSlot(homes, service);
  for (const std::string& each : volumes.single) {
    if (const std::string home = homes.find(each, nullptr, {}).node; !home.empty())
      return home == node;
  }
  services::Task task;
  task.slot = 1;
  if (const std::string home = homes.bindHomeOf(service, task, volumes); !home.empty())
    return home == node;
  return std::ranges::contains(service.asked.dependsOn, first) ||
         std::ranges::none_of(site_.context.nodes.nodes(), [&](const cluster::Node& each) {
           const std::string id(each.id.text());
           return id != node && whyUnplaced(service, false, id).empty();
         });
}

// The first task that mounts a new volume decides its node, and the other services follow it.
void Checks::checkNewVolumesBesideBind(const services::Service& service, const StackSpecs& wanted,
                                       Plan& plan) {
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  const services::TaskVolumes volumes = volumesOfFirstSlot(homes, service);
  services::Task task;
  task.slot = 1;
  const std::string home = homes.bindHomeOf(service, task, volumes), node = homes.nameOf(home);
  const auto exists = [&homes](const std::string& each) {
    return !homes.find(each, nullptr, {}).node.empty();
  };
  // An existing volume holds the task, and a constraint that excludes the node moves it on purpose.
  if (node.empty() || volumes.mayStartEmpty ||
      (!service.asked.constraints.empty() && !whyUnplaced(service, false, home).empty()) ||
      std::ranges::any_of(volumes.single, exists))
    return;
  const auto check = [&](const std::string& volume) {
    const auto rival = std::ranges::find_if(wanted.services, [&](const auto& each) {
      if (each.first == service.asked.name || !wantsTasks(each.second)) return false;
      const services::Service other = startedService(each.second);
      return services::namedVolumesOf(other).contains(volume) &&
             !createsVolumesOn(other, home, service.asked.name.substr(plan.stack.size() + 1));
    });
    if (rival == wanted.services.end()) return;
    plan.needsForce.push_back(
        "service " + service.asked.name + " could leave " + volumes.boundData.front() +
        " on node " + node + ", because service " + rival->first + " may create their new volume " +
        volume + " elsewhere; give both the constraint node.hostname==" + node +
        ", or deploy with --force");
  };
  std::ranges::for_each(volumes.single, check);
}

void Checks::checkLastReplica(const services::Service& service, const services::Service& running,
                              Plan& plan) const {
  if (service.asked.replicas != 1 || running.asked.replicas <= 1) return;
  const services::VolumeHomes& homes = site_.services.volumeHomes;
  const services::TaskVolumes volumes = volumesOfFirstSlot(homes, service);
  const auto check = [&](const std::string& volume) {
    if (site_.context.objects.holders(docker::ObjectKind::volume, volume).size() < 2) return;
    const std::string home = homes.originalOf(volume),
                      subject = "the last replica of service " + service.asked.name;
    const auto isAtHome = [&home](const auto& each) {
      return isLive(each.second) && each.second.node == home;
    };
    if (home.empty() ||
        std::ranges::any_of(site_.services.directory.tasksOf(running.id), isAtHome)) {
      plan.warnings.push_back(subject + " keeps its own volume " + volume +
                              ", and does not see what the others wrote on their nodes");
    } else {
      plan.needsForce.push_back(subject + " would not have the original data of volume " + volume +
                                ", which is on node " + homes.nameOf(home) +
                                "; to return to it, run \"docker drover stack stop " + plan.stack +
                                "\" first, or deploy with --force to keep the replica's data");
    }
  };
  if (!volumes.mayStartEmpty) std::ranges::for_each(volumes.single, check);
}

}  // namespace apps
