#include "workloads/services/spec/service_labels.h"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>

#include "base/spelling.h"
#include "base/text.h"
#include "labels/decode.h"
#include "labels/keys.h"
#include "labels/network_policy.h"
#include "labels/protected_label.h"
#include "labels/routes.h"
#include "labels/storage_policy.h"
#include "labels/stored_labels.h"
#include "workloads/services/spec/scheduled_jobs.h"
#include "workloads/services/spec/spec.h"

namespace services {
namespace {

using LabelMap = std::map<std::string, std::string>;

constexpr std::string_view droverPrefix = "io.drover.", routePrefix = "io.drover.lb.";

// validate() checks the values of these.
constexpr auto serviceOnlyKeys = std::to_array<std::string_view>(
    {"io.drover.route-to", "io.drover.rebalance.after", "io.drover.scale.min", "io.drover.stopped",
     "io.drover.template", "io.drover.update.deadline", "io.drover.update.keep"});
// Container labels that also have an effect on a service.
constexpr auto sharedKeys = std::to_array<std::string_view>(
    {"io.drover.clone-of", "io.drover.depends-on", "io.drover.external-dns", "io.drover.lock",
     "io.drover.protected", "io.drover.system", "io.drover.volumes"});

LabelMap taskLabelsOf(const ServiceSpec& spec) {
  return base::textMap(part(part(spec.json, "TaskTemplate"), "ContainerSpec"), "Labels");
}

bool isContainerKey(const std::string& key) {
  return labels::findKey(key, labels::Where::containerLabel) != nullptr;
}

std::string serviceLabelError(const std::string& key, const std::string& value) {
  if (std::ranges::contains(sharedKeys, key)) {
    const labels::Decoded decoded = labels::decode(labels::Labels{{key, value}});
    return decoded.problem ? decoded.problem->message() : std::string();
  }
  const std::string lowerKey = base::lowered(key);
  if (!lowerKey.starts_with(droverPrefix) || isContainerKey(key) ||
      std::ranges::contains(serviceOnlyKeys, labels::currentKey(key)))
    return {};
  std::string nearest = base::nearest(lowerKey, {serviceOnlyKeys.begin(), serviceOnlyKeys.end()});
  if (nearest.empty())
    nearest = labels::nearestKey(lowerKey, droverPrefix, labels::Where::containerLabel);
  return labels::Problem{key, 0, "unknown label", nearest}.message();
}

// Whether a route of our own labels sends its requests to the service's tasks.
bool routesToTasks(const labels::Routes& routes) {
  return std::ranges::any_of(routes.routers, [&routes](const labels::Router& router) {
    const auto service =
        std::ranges::find(routes.services, router.service, &labels::RoutedService::name);
    return router.hasOwnLabels && service != routes.services.end() && service->isOwn();
  });
}

// The labels of other load balancers only cause warnings, but our timeouts can refer to their
// routers.
std::vector<std::string> routeLabelErrors(const ServiceSpec& spec) {
  labels::RouteSource source;
  source.name = base::text(spec.json, "Name");
  for (const LabelMap& given : {taskLabelsOf(spec), base::textMap(spec.json, "Labels")})
    source.labels.insert(given.begin(), given.end());
  for (int attempt = 0; attempt < 2; attempt++) {
    try {
      labels::Routes routes = labels::routesOf(source);
      if (routesToTasks(routes) && isOnHostNetwork(readSpec(spec)))
        routes.refusals.emplace_back(
            "a route cannot reach a service on the host network; use an overlay network, or remove "
            "the route");
      return std::move(routes.refusals);
    } catch (const labels::Problem& problem) {
      if (problem.key.starts_with(routePrefix)) return {problem.message()};
    }
    std::erase_if(source.labels,
                  [](const auto& each) { return !each.first.starts_with(routePrefix); });
  }
  return {};
}

}  // namespace

std::vector<std::string> labelErrors(const ServiceSpec& spec) {
  std::vector<std::string> errors = routeLabelErrors(spec);
  errors.push_back(labels::protectedLabelError(spec.json));
  errors.push_back(cronError(spec));
  for (const auto& [key, value] : base::textMap(spec.json, "Labels")) {
    errors.push_back(serviceLabelError(key, value));
    if (labels::isNetworkPolicyLabel(key) && taskLabelsOf(spec)[key] != value)
      errors.push_back(key +
                       ": cannot be enforced as a service label; use --container-label, or labels "
                       "instead of deploy.labels");
  }
  for (const rapidjson::Value& mount :
       base::elements(part(part(spec.json, "TaskTemplate"), "ContainerSpec"), "Mounts")) {
    errors.push_back(labels::protectedLabelError(part(mount, "VolumeOptions")));
    const LabelMap given = base::textMap(part(mount, "VolumeOptions"), "Labels");
    if (const auto problem = labels::misspelledVolumeLabel({given.begin(), given.end()}))
      errors.push_back(problem->message());
  }
  std::erase(errors, std::string());
  return errors;
}

std::vector<std::string> misplacedLabelWarnings(const ServiceSpec& spec) {
  const LabelMap ofTasks = taskLabelsOf(spec);
  std::vector<std::string> warnings;
  for (const auto& [key, value] : base::textMap(spec.json, "Labels")) {
    if (key.starts_with(droverPrefix) && !key.starts_with(routePrefix) &&
        !labels::isCronLabel(key) && isContainerKey(key) &&
        !std::ranges::contains(sharedKeys, key) && !ofTasks.contains(key))
      warnings.push_back(key +
                         " has no effect as a service label; use --container-label, or labels "
                         "instead of deploy.labels");
  }
  return warnings;
}

}  // namespace services
