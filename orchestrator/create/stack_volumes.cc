#include "orchestrator/create/stack_volumes.h"

#include <algorithm>

#include "base/json.h"
#include "orchestrator/model/container_labels.h"

namespace orchestrator {
namespace {

std::string secondWriterError(const std::string& project, const std::string& volume) {
  return "volume " + volume + " is in use by stack " + project + ", so Compose project " + project +
         " would start a second writer on it; update the stack with \"docker drover stack deploy " +
         project + "\", or first run \"docker drover stack rm " + project +
         "\", which keeps the volumes";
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
    const std::string options = "," + bind.substr(bind.rfind(':') + 1) + ",";
    if (std::ranges::count(bind, ':') == 2 && options.find(",ro,") != std::string::npos)
      dropOne(bind.substr(0, bind.find(':')));
  }
  for (const rapidjson::Value& mount : base::elements(host, "Mounts")) {
    if (base::text(mount, "Type") == "volume" && base::child(mount, "ReadOnly").IsTrue())
      dropOne(base::text(mount, "Source"));
  }
  return volumes;
}

std::string whyNotBesideStack(const docker::CreateRequest& request,
                              const catalog::ContainerIndex& index, const cluster::Nodes& nodes) {
  if (request.volumes().empty()) return {};
  catalog::LabelList labels = request.labels();
  std::ranges::sort(labels);
  const std::string* project = catalog::findLabel(labels, "com.docker.compose.project");
  if (!project || isTask(labels)) return {};
  const std::vector<std::string> written = writableVolumes(request);
  for (const cluster::Node& node : nodes.nodes()) {
    for (const auto& [id, entry] : index.of(node.id)) {
      const catalog::ContainerFacts& task = entry->second;
      const std::string* stack = catalog::findLabel(task.labels, "com.docker.stack.namespace");
      if (!task.running || !stack || *stack != *project || !isTask(task.labels)) continue;
      const auto shared = std::ranges::find_first_of(written, task.volumes);
      if (shared != written.end()) return secondWriterError(*project, *shared);
    }
  }
  return {};
}

}  // namespace orchestrator
