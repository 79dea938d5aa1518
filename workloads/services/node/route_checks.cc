#include "workloads/services/node/route_checks.h"

#include <algorithm>

#include "base/api_error.h"
#include "labels/problem.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task.h"

namespace services {
namespace {

// The routes have the names that the load balancer gives them: only a task's own labels bring a
// project with them. Labels that cannot be read yield only a warning.
labels::Routes routesOfSpec(const ServiceSpec& spec, bool onlyOurs) {
  labels::RouteSource source;
  source.name = base::text(spec.json, "Name");
  const rapidjson::Value& container = part(part(spec.json, "TaskTemplate"), "ContainerSpec");
  if (labels::mayAskForRoutes(textOf(part(container, "Labels")))) {
    for (const auto& each : base::textMap(container, "Labels")) source.labels.insert(each);
    source.labels.emplace(label::serviceName, source.name);
  }
  for (const auto& each : base::textMap(spec.json, "Labels")) source.labels.insert(each);
  if (!onlyOurs) source.env = base::texts(container, "Env");
  std::erase_if(source.labels, [onlyOurs](const auto& each) {
    return onlyOurs && !each.first.starts_with("io.drover.lb.") &&
           !each.first.starts_with("com.docker.");
  });
  try {
    return labels::routesOf(source);
  } catch (const labels::Problem& problem) {
    return {{}, {}, {}, {problem.message()}};
  }
}

bool hasTasks(const ServiceSpec& spec) {
  const Spec asked = readSpec(spec);
  return isGlobal(asked.mode) ? !base::member(part(spec.json, "Labels"), "io.drover.stopped")
                              : asked.replicas > 0;
}

std::vector<std::string> brokenRoutesOf(const ServiceSpec& spec, bool isUpdate,
                                        const ingress::Balancer& balancer) {
  const std::string name(base::text(spec.json, "Name"));
  const std::string stack(base::text(part(spec.json, "Labels"), "com.docker.stack.namespace"));
  std::vector<std::string> problems;
  if (isUpdate) problems = balancer.warningsFor(routesOfSpec(spec, true));
  problems.push_back(balancer.rivalOf(servedRoutesOf(spec), [&](const std::string& workload) {
    return workload == name || balancer.isInStack(workload, stack);
  }));
  std::erase(problems, std::string());
  return problems;
}

}  // namespace

// A service without tasks serves no route, so it has no rival, and no claim against one either.
labels::Routes servedRoutesOf(const ServiceSpec& spec) {
  labels::Routes routes = routesOfSpec(spec, false);
  return routes.routers.empty() || hasTasks(spec) ? routes : labels::Routes();
}

std::vector<std::string> routeConflictWarnings(const ServiceSpec& spec,
                                               const ingress::Balancer& balancer) {
  const std::string_view name = base::text(spec.json, "Name");
  const std::string stack(base::text(part(spec.json, "Labels"), "com.docker.stack.namespace"));
  const labels::Routes routes = servedRoutesOf(spec);
  const auto isNoSibling = [&](const std::string& workload) {
    return workload == name || !balancer.isInStack(workload, stack);
  };
  std::vector<std::string> warnings{
      balancer.rivalOf(routes, isNoSibling),
      balancer.whyGuardIsAmbiguous(routes, [&](auto& workload) { return workload == name; })};
  std::erase(warnings, std::string());
  return warnings;
}

std::string newlySharedRoute(const ServiceSpec& spec, const Service* stored,
                             const std::function<bool(const std::string& workload)>& isOwn,
                             const ingress::Balancer& balancer) {
  std::string shared = balancer.rivalOf(servedRoutesOf(spec), isOwn, true);
  if (stored && shared == balancer.rivalOf(servedRoutesOf(ServiceSpec(stored->spec)), isOwn, true))
    shared.clear();
  return shared;
}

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
