#include "orchestrator/create/stack_volumes.h"

#include <algorithm>
#include <array>

#include "base/json.h"
#include "docker/compose_project.h"
#include "docker/database_directories.h"
#include "docker/mount_source.h"
#include "orchestrator/model/container_labels.h"

namespace orchestrator {
namespace {

// `data` is "volume NAME" or "directory PATH".
std::string secondWriterError(const std::string& project, const std::string& stack,
                              const std::string& data) {
  return data + " is in use by stack " + stack + ", so Compose project " + project +
         " would start a second writer on it; update the stack with \"docker drover stack deploy " +
         stack + "\", or first run \"docker drover stack rm " + stack +
         "\", which keeps the volumes";
}

bool isReadOnlyBind(const std::string& bind) {
  const std::string options = "," + bind.substr(bind.rfind(':') + 1) + ",";
  return std::ranges::count(bind, ':') == 2 && options.find(",ro,") != std::string::npos;
}

// Returns the volumes and directories that are mounted where a database has its data.
std::vector<std::string> databaseSources(const docker::CreateRequest& request) {
  std::vector<std::string> sources;
  const rapidjson::Document json = base::parseJson(request.body());
  const rapidjson::Value& host = base::child(json, "HostConfig");
  for (const std::string& bind : base::texts(host, "Binds")) {
    const std::string_view rest = std::string_view(bind).substr(bind.find(':') + 1);
    if (!isReadOnlyBind(bind) && docker::isDatabaseDirectory(rest.substr(0, rest.find(':'))))
      sources.push_back(bind.substr(0, bind.find(':')));
  }
  for (const rapidjson::Value& mount : base::elements(host, "Mounts")) {
    if (!base::child(mount, "ReadOnly").IsTrue() &&
        docker::isDatabaseDirectory(base::text(mount, "Target")))
      sources.emplace_back(base::text(mount, "Source"));
  }
  for (std::string& each : sources) each = docker::cleanSource(each);
  return sources;
}

}  // namespace

std::vector<std::string> writableVolumes(const docker::CreateRequest& request) {
  std::vector<std::string> volumes = request.volumes();
  const auto dropOne = [&](std::string_view name) {
    if (auto found = std::ranges::find(volumes, name); found != volumes.end()) volumes.erase(found);
  };
  const rapidjson::Document json = base::parseJson(request.body());
  const rapidjson::Value& host = base::child(json, "HostConfig");
  for (const std::string& bind : base::texts(host, "Binds")) {
    if (isReadOnlyBind(bind)) dropOne(bind.substr(0, bind.find(':')));
  }
  for (const rapidjson::Value& mount : base::elements(host, "Mounts")) {
    if (base::text(mount, "Type") == "volume" && base::child(mount, "ReadOnly").IsTrue())
      dropOne(base::text(mount, "Source"));
  }
  return volumes;
}

std::vector<std::string> writableDirectories(const docker::CreateRequest& request) {
  std::vector<std::string> paths;
  const rapidjson::Document json = base::parseJson(request.body());
  const rapidjson::Value& host = base::child(json, "HostConfig");
  for (const std::string& bind : base::texts(host, "Binds")) {
    if (!isReadOnlyBind(bind)) paths.push_back(bind.substr(0, bind.find(':')));
  }
  for (const rapidjson::Value& mount : base::elements(host, "Mounts")) {
    if (!base::child(mount, "ReadOnly").IsTrue()) paths.emplace_back(base::text(mount, "Source"));
  }
  std::erase_if(paths, [](const std::string& path) {
    const auto isBelow = [&path](const char* top) { return (path + "/").starts_with(top); };
    return !path.starts_with('/') || path.ends_with(".sock") ||
           std::ranges::any_of(std::array{"/dev/", "/etc/", "/proc/", "/sys/"}, isBelow);
  });
  for (std::string& each : paths) each = docker::cleanSource(each);
  return paths;
}

std::string whyNotBesideStack(const docker::CreateRequest& request,
                              const catalog::ContainerIndex& index, const cluster::Nodes& nodes) {
  catalog::LabelList labels = request.labels();
  std::ranges::sort(labels);
  const std::string* project = catalog::findLabel(labels, "com.docker.compose.project");
  if (!project || isTask(labels)) return {};
  const std::vector<std::string> volumes = writableVolumes(request);
  const std::vector<std::string> directories = writableDirectories(request);
  if (volumes.empty() && directories.empty()) return {};
  const std::vector<std::string> databases = databaseSources(request);
  const std::string* service = catalog::findLabel(labels, "com.docker.compose.service");
  for (const cluster::Node& node : nodes.nodes()) {
    for (const auto& [id, entry] : index.of(node.id)) {
      const catalog::ContainerFacts& task = entry->second;
      const std::string* stack = catalog::findLabel(task.labels, "com.docker.stack.namespace");
      // A task that has exited may be replaced at any moment.
      if (!stack || !isTask(task.labels)) continue;
      const std::string* name = catalog::findLabel(task.labels, "com.docker.swarm.service.name");
      const bool hasSameService = service && name && *name == *stack + "_" + *service;
      const bool hasSameName = docker::composeProjectName(*stack) == *project;
      // The same file can run under another name, but other projects often share data on purpose.
      const std::vector<std::string>& ownVolumes = hasSameName ? volumes : databases;
      const auto volume = std::ranges::find_first_of(ownVolumes, task.volumes);
      if (volume != ownVolumes.end() && (hasSameName || hasSameService))
        return secondWriterError(*project, *stack, "volume " + *volume);
      const std::vector<std::string>& ownDirectories = hasSameName ? directories : databases;
      const auto directory = std::ranges::find_first_of(ownDirectories, task.binds);
      if (directory != ownDirectories.end() && hasSameService)
        return secondWriterError(*project, *stack, "directory " + *directory);
      // The stack has its own copy of a relative bind mount, and both would serve under one name.
      const auto copy = std::ranges::find_if(task.volumes, [&](const std::string& each) {
        return each.starts_with(*stack + "_dir-");
      });
      if (copy != task.volumes.end() && hasSameName && hasSameService && !directories.empty())
        return secondWriterError(*project, *stack, "the data of volume " + *copy);
    }
  }
  return {};
}

}  // namespace orchestrator
