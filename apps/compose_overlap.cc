#include "apps/compose_overlap.h"

#include <algorithm>
#include <set>

#include "apps/model/json_edit.h"
#include "apps/model/stopping.h"
#include "base/api_error.h"
#include "docker/compose_project.h"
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
      if (services::mayHoldData(mount)) sources.emplace(base::text(mount, "Source"));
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

}  // namespace

void refuseBesideCompose(const cluster::Nodes& nodes, const catalog::ContainerIndex& index,
                         const std::string& stack, const StackSpecs& wanted,
                         const StackSpecs& live) {
  std::set<std::string> sources = writtenSources(wanted);
  for (const std::string& each : writtenSources(live)) sources.erase(each);
  if (sources.empty()) return;
  // Another project, such as one for backups, may have shared them before the stack was stopped.
  std::set<std::string> newSources = sources;
  for (const std::string& each : writtenSources(live, true)) newSources.erase(each);
  const std::string ownProject = docker::composeProjectName(stack);
  const bool copiesData = std::ranges::any_of(
      sources, [&stack](const std::string& each) { return each.starts_with(stack + "_dir-"); });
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
      const bool isTwin =
          *project == ownProject || (service && wanted.services.contains(stack + "_" + *service));
      std::string data =
          sharedData(container, *project == ownProject, isTwin ? sources : newSources);
      // The stack would copy a relative bind mount while the project is still writing to it.
      if (data.empty() && copiesData && *project == ownProject && container.running &&
          !container.binds.empty())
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

std::string whyTwinWrites(const std::string& stack, const StackSpecs& wanted,
                          const StackSpecs& live, const services::ServiceDirectory& directory) {
  const std::set<std::string> before = writtenSources(live);
  const auto repositoryOf = [](const JsonEdit& spec) {
    const std::string image = plainText(spec["TaskTemplate.ContainerSpec.Image"]);
    return image.substr(0, image.find_first_of(":@", image.rfind('/') + 1));
  };
  for (const auto& [name, text] : wanted.services) {
    const std::string suffix = name.substr(stack.size());
    for (const auto& [id, other] : directory.services()) {
      if (other.asked.name == name || !other.asked.name.ends_with(suffix)) continue;
      const JsonEdit spec(other.spec);
      if (std::string(base::text(spec["Labels"], stackLabel)) + suffix != other.asked.name ||
          repositoryOf(spec) != repositoryOf(JsonEdit(text)))
        continue;
      StackSpecs own, twin;
      own.services[name] = text;
      twin.services[other.asked.name] = other.spec;
      const std::set<std::string> taken = writtenSources(twin);
      for (const std::string& each : writtenSources(own)) {
        if (taken.contains(each) && !before.contains(each))
          return std::string("service ")
                     .append(other.asked.name)
                     .append(" writes to ")
                     .append(each) +
                 " too, and two writers can damage the data; give each stack its own, or deploy "
                 "with --force";
      }
    }
  }
  return {};
}

}  // namespace apps
