#include "apps/compose_overlap.h"

#include <algorithm>
#include <set>

#include "apps/model/json_edit.h"
#include "apps/model/stopping.h"
#include "base/api_error.h"
#include "docker/compose_project.h"
#include "docker/database_directories.h"
#include "docker/mount_source.h"
#include "services/spec/task_volumes.h"

namespace apps {
namespace {

// Returns the names of the writable volumes and the paths of the writable bind mounts.
std::set<std::string> writtenSources(const StackSpecs& specs, bool includesStopped = false) {
  std::set<std::string> sources;
  for (const auto& service : specs.services) {
    const JsonEdit spec(service.second);
    const Json& replicas = spec["Mode.Replicated.Replicas"];
    const bool hasNoTasks =
        replicas.IsUint64() ? replicas.GetUint64() == 0 : isStopped(service.second);
    if (hasNoTasks && !includesStopped) continue;
    for (const Json& mount : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      if (services::mayHoldData(mount))
        sources.emplace(docker::cleanSource(base::text(mount, "Source")));
    }
  }
  sources.erase("");
  return sources;
}

// Returns "volume NAME" or "directory PATH", or an empty string if they share nothing. Projects
// with other names often share a directory on purpose, and their stopped containers are history.
std::string sharedData(const catalog::ContainerFacts& container, bool hasStackName,
                       const std::set<std::string>& sources) {
  auto isWritten = [&sources](const std::string& each) { return sources.contains(each); };
  if (auto volume = std::ranges::find_if(container.volumes, isWritten);
      volume != container.volumes.end() && (hasStackName || container.running))
    return "volume " + *volume;
  auto path = std::ranges::find_if(container.binds, isWritten);
  return hasStackName && path != container.binds.end() ? "directory " + *path : "";
}

std::set<std::string> sourcesOfService(const std::string& spec, bool includesStopped) {
  StackSpecs specs;
  specs.services[""] = spec;
  return writtenSources(specs, includesStopped);
}

std::string imageRepositoryOf(const JsonEdit& spec) {
  const std::string image = plainText(spec["TaskTemplate.ContainerSpec.Image"]);
  return image.substr(0, image.find_first_of(":@", image.rfind('/') + 1));
}

// `suffix` is the service's name without that of its stack.
bool isTwinService(const services::Service& other, const std::string& name,
                   const std::string& suffix, const std::string& text) {
  if (other.asked.name == name || !other.asked.name.ends_with(suffix)) return false;
  const JsonEdit spec(other.spec);
  return std::string(base::text(spec["Labels"], stackLabel)) + suffix == other.asked.name &&
         imageRepositoryOf(spec) == imageRepositoryOf(JsonEdit(text));
}

bool hasDatabaseIn(const JsonEdit& spec, const std::string& path) {
  return std::ranges::any_of(base::elements(spec["TaskTemplate.ContainerSpec.Mounts"]),
                             [&path](const Json& mount) {
                               return docker::cleanSource(base::text(mount, "Source")) == path &&
                                      docker::isDatabaseDirectory(base::text(mount, "Target"));
                             });
}

// Services with different constraints may have the path on different nodes.
bool sharesDatabaseDirectory(const JsonEdit& spec, const JsonEdit& other, const std::string& path) {
  constexpr const char* constraints = "TaskTemplate.Placement.Constraints";
  return jsonText(spec[constraints]) == jsonText(other[constraints]) && hasDatabaseIn(spec, path);
}

// Returns the container's volume or directory that has the service's database, as sharedData()
// does.
std::string sharedDatabase(const catalog::ContainerFacts& container, const JsonEdit& spec) {
  const std::set<std::string> sources = sourcesOfService(spec.text(), false);
  const auto isShared = [&](const std::string& each) {
    return sources.contains(each) && hasDatabaseIn(spec, each);
  };
  if (auto path = std::ranges::find_if(container.binds, isShared); path != container.binds.end())
    return "directory " + *path;
  const auto volume = std::ranges::find_if(container.volumes, isShared);
  return volume == container.volumes.end() ? "" : "volume " + *volume;
}

}  // namespace

void refuseBesideCompose(const cluster::Nodes& nodes, const catalog::ContainerIndex& index,
                         const std::string& stack, const StackSpecs& wanted,
                         const StackSpecs& live) {
  const std::set<std::string> allSources = writtenSources(wanted);
  if (allSources.empty()) return;
  std::set<std::string> sources = allSources;
  for (const std::string& each : writtenSources(live)) sources.erase(each);
  // Another project, such as one for backups, may have shared them before the stack was stopped.
  std::set<std::string> newSources = sources;
  for (const std::string& each : writtenSources(live, true)) newSources.erase(each);
  const std::string ownProject = docker::composeProjectName(stack);
  for (const cluster::Node& node : nodes.nodes()) {
    for (const auto& each : index.of(node.id)) {
      const catalog::ContainerFacts& container = each.second->second;
      const std::string* project =
          catalog::findLabel(container.labels, "com.docker.compose.project");
      // Compose also labels the images that it builds, and tasks inherit those labels.
      if (!project || catalog::findLabel(container.labels, services::label::taskId) ||
          !catalog::findLabel(container.labels, "com.docker.compose.config-hash"))
        continue;
      // The same file can run under another project's name.
      const std::string* service =
          catalog::findLabel(container.labels, "com.docker.compose.service");
      const auto twin =
          service ? wanted.services.find(stack + "_" + *service) : wanted.services.end();
      const bool isTwin = twin != wanted.services.end(), isOwn = *project == ownProject;
      // The user may have gone back to Compose after a deploy that failed.
      const std::set<std::string>& checked = isOwn && isTwin && container.running ? allSources
                                             : isOwn || isTwin                    ? sources
                                                                                  : newSources;
      std::string data = sharedData(container, isOwn, checked);
      if (data.empty() && isTwin && container.running)
        data = sharedDatabase(container, JsonEdit(twin->second));
      // The stack would copy a relative bind mount while the project is still writing to it.
      const auto isCopy = [&stack](const auto& name) { return name.starts_with(stack + "_dir-"); };
      if (data.empty() && isOwn && container.running && !container.binds.empty() &&
          std::ranges::any_of(checked, isCopy))
        data = "directory " + container.binds.front();
      if (data.empty()) continue;
      throw base::ApiError(
          409, "the Compose project " + *project + " uses " + data + " on node " + node.name +
                   ", and two writers would damage the data; to convert the project to a stack, "
                   "run \"docker compose -p " +
                   *project + " down\", which keeps its volumes, and deploy again");
    }
  }
}

void checkTwinWriters(const StackSpecs& wanted, const services::ServiceDirectory& directory,
                      Plan& plan) {
  for (const auto& [name, text] : wanted.services) {
    const services::Service* stored = directory.service(name).object;
    for (const auto& [id, other] : directory.services()) {
      if (!isTwinService(other, name, name.substr(plan.stack.size()), text)) continue;
      std::set<std::string> taken = sourcesOfService(other.spec, false);
      // A twin that has not changed since this service was stopped has shared its data before.
      if (stored && stored->asked.name == name) {
        for (const std::string& each :
             sourcesOfService(stored->spec, other.updated < stored->updated))
          taken.erase(each);
      }
      for (const std::string& each : sourcesOfService(text, false)) {
        if (!taken.contains(each) || each.starts_with("/etc/")) continue;
        std::string message = "service " + other.asked.name;
        message.append(" writes to ")
            .append(each)
            .append(" too, and two writers can damage the data");
        // A directory is often shared on purpose, or is on another node.
        if (each.starts_with('/') &&
            !sharesDatabaseDirectory(JsonEdit(text), JsonEdit(other.spec), each)) {
          plan.warnings.push_back(std::move(message));
        } else {
          plan.needsForce.push_back(
              message + "; stop that stack, give each its own volume, or deploy with --force");
        }
      }
    }
  }
}

}  // namespace apps
