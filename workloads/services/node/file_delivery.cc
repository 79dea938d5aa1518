#include "workloads/services/node/file_delivery.h"

#include <utility>
#include <vector>

#include "base/api_error.h"
#include "base/json.h"
#include "cluster/catalog/node_client.h"

namespace services {
namespace {

// Containers that are never started would otherwise be remembered for ever.
constexpr size_t maxMergedContainers = 1000;

TaskTrees treesOfTask(const Service& service, const Task& task, const rapidjson::Value& container) {
  TaskTrees found{task.id, "", service.isRestricted(task.revision), treesOf(container)};
  if (!found.trees.empty())
    found.stack = base::text(base::child(container, "Labels"), "com.docker.stack.namespace");
  return found;
}

}  // namespace

TaskNode taskNode(const cluster::Nodes& nodes, const std::string& id) {
  for (const cluster::NodeView& each : nodes.nodeViews()) {
    if (each.id.text() == id) return {id, each.name, each.record.os, each.record.architecture};
  }
  return {id, "", "", ""};
}

const DataObject* FileDelivery::find(const TaskFile& file) const {
  DataKind kind = file.kind == nameOf(DataKind::secret) ? DataKind::secret : DataKind::config;
  auto known = directory_.all(kind).find(file.object);
  return known == directory_.all(kind).end() ? nullptr : &known->second;
}

base::Task<base::Status> FileDelivery::send(const Service& service, const Task& task,
                                            TaskNode about, cluster::Node node) {
  const rapidjson::Document template_ = base::parseJson(service.templateOf(task.revision));
  const rapidjson::Value* container = base::member(template_, "ContainerSpec");
  if (!container) co_return base::Status();
  std::vector<std::string> requests;
  for (const TaskFile& file : filesOf(*container)) {
    const DataObject* object = find(file);
    if (!object) co_return base::Status::failed(file.kind + " not found: " + file.object);
    Expanded content{dataOf(*object), {}};
    if (object->isTemplate) content = filledIn(*object, service, task, about, *container);
    if (!content.fault.empty()) co_return base::Status::failed(std::move(content.fault));
    requests.push_back(fileRequest(task.id, file, content.text));
  }
  if (TaskTrees mounted = treesOfTask(service, task, *container); !mounted.trees.empty()) {
    base::Task<> delivery = trees_->deliver(std::move(mounted), node);
    base::Status delivered = co_await base::statusOf(std::move(delivery));
    if (!delivered.ok()) co_return delivered;
  }
  for (std::string& request : requests) {
    if (node.self) {
      try {
        co_await here_.keep(std::move(request));
      } catch (const base::ApiError& refused) {
        co_return base::Status::failed(refused.what());
      }
      continue;
    }
    catalog::NodeReply reply = co_await catalog::postToPeer(
        causality_, node, "/drover/v1/tasks/files", std::move(request));
    if (!reply.done) co_return reply.outcome();
  }
  co_return base::Status();
}

base::Task<base::Status> FileDelivery::merge(const Service& service, const Task& task,
                                             cluster::Node node, std::string container,
                                             bool isEarly) {
  const std::string_view text = service.templateOf(task.revision);
  if (merged_.erase(container) > 0 || text.find(volumeTreesLabel) == text.npos)
    co_return base::Status();
  TaskTrees mounted =
      treesOfTask(service, task, base::child(base::parseJson(text), "ContainerSpec"));
  if (mounted.trees.data.empty()) co_return base::Status();
  try {
    const bool isDone =
        co_await trees_->merge(std::move(mounted), std::move(node), container, isEarly);
    if (merged_.size() >= maxMergedContainers) merged_.clear();
    if (isDone && isEarly) merged_.insert(std::move(container));
  } catch (const base::ApiError& error) {
    co_return base::Status(error.status(), error.what());
  }
  co_return base::Status();
}

// It may take in others of its task, and the task's environment.
Expanded FileDelivery::filledIn(const DataObject& object, const Service& service, const Task& task,
                                const TaskNode& node, const rapidjson::Value& container) const {
  TemplateValues values = valuesOf(service, task, node);
  std::vector<TaskFile> files = filesOf(container);
  for (const char* kind : {"secret", "config"}) {
    values.functions[kind] = [this, &files, kind](std::string_view name) -> std::string {
      for (const TaskFile& each : files) {
        bool isIt = each.kind == kind && each.target.substr(each.target.rfind('/') + 1) == name;
        const DataObject* found = isIt ? find(each) : nullptr;
        if (found) return dataOf(*found);
      }
      return {};
    };
  }
  std::vector<std::string> environment = base::texts(container, "Env");
  // The variables are templates too. A fault in one is reported when the container is created.
  for (std::string& each : environment) each = expand(each, valuesOf(service, task, node)).text;
  values.functions["env"] = [&environment](std::string_view name) -> std::string {
    for (const std::string& each : environment) {
      if (each.starts_with(std::string(name) + "=")) return each.substr(name.size() + 1);
    }
    return {};
  };
  return expand(dataOf(object), values);
}

}  // namespace services
