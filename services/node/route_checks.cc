#include "services/node/route_checks.h"

#include <algorithm>

#include "base/api_error.h"
#include "labels/problem.h"
#include "services/spec/spec_json.h"
#include "services/spec/task.h"

namespace services {
namespace {

// The routes have the names that the load balancer gives them: only a task's own labels bring a
// project with them.
std::vector<std::string> brokenRoutesOf(const ServiceSpec& spec, bool isUpdate,
                                        const ingress::Balancer& balancer) {
  const std::string name(base::text(spec.json, "Name"));
  const std::string stack(base::text(part(spec.json, "Labels"), "com.docker.stack.namespace"));
  const auto isOfOwnRoute = [](const auto& each) {
    return each.first.starts_with("io.drover.lb.");
  };
  labels::RouteSource source;
  source.name = name;
  const auto ofTasks =
      base::textMap(part(part(spec.json, "TaskTemplate"), "ContainerSpec"), "Labels");
  if (std::ranges::any_of(ofTasks, isOfOwnRoute)) {
    source.labels.insert(ofTasks.begin(), ofTasks.end());
    source.labels.emplace(label::serviceName, name);
  }
  for (const auto& each : base::textMap(spec.json, "Labels")) source.labels.insert(each);
  std::erase_if(source.labels, [&](const auto& each) {
    return !isOfOwnRoute(each) && !each.first.starts_with("com.docker.");
  });
  labels::Routes routes;
  try {
    routes = labels::routesOf(source);
  } catch (const labels::Problem&) {
    return {};  // labelErrors() has it
  }
  std::vector<std::string> problems;
  if (isUpdate) problems = balancer.warningsFor(routes);
  problems.push_back(balancer.rivalOf(routes, [&](const std::string& workload) {
    return workload == name || (!stack.empty() && workload.starts_with(stack + "_"));
  }));
  std::erase(problems, std::string());
  return problems;
}

}  // namespace

void refuseBrokenRoutes(const ServiceSpec& spec, const Service* stored,
                        const ingress::Balancer& balancer) {
  std::vector<std::string> problems = brokenRoutesOf(spec, stored != nullptr, balancer);
  if (stored && !problems.empty()) {
    for (const std::string& each : brokenRoutesOf(ServiceSpec(stored->spec), true, balancer))
      std::erase(problems, each);
  }
  if (!problems.empty()) throw base::ApiError(400, problems.front());
}

}  // namespace services
