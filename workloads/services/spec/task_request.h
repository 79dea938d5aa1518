#pragma once

// What an engine is asked for to make a task's container: its TaskTemplate as the body of a create
// request, with templates filled in. Pure.

#include <functional>
#include <string>
#include <string_view>

#include "workloads/services/spec/service.h"
#include "workloads/services/spec/task.h"

namespace services {

// The node that is to have it.
struct TaskNode {
  std::string id;
  std::string name;
  std::string os, architecture;
};

struct TaskRequest {
  std::string body;  // JSON
  std::string image;
  std::string fault;  // why there is none: a template that nobody understands
};
// `networkName`: of a network given by name or id. `logDriver`: the cluster's
// TaskDefaults.LogDriver, JSON, for services that name none.
TaskRequest requestOf(const Service& service, const Task& task, const TaskNode& node,
                      const std::function<std::string(const std::string&)>& networkName,
                      const std::string& logDriver = "{}");

// What templates may ask for.
struct TemplateValues;
TemplateValues valuesOf(const Service& service, const Task& task, const TaskNode& node);

}  // namespace services
