#include "workloads/apps/preview_checks.h"

#include <algorithm>

#include "base/text.h"
#include "labels/preview_label.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/preview.h"
#include "workloads/apps/model/preview_specs.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/services/node/route_checks.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

labels::Routes routesOfSpec(const std::string& spec) {
  return labels::mayAskForRoutes(spec)
             ? services::servedRoutesOf(services::ServiceSpec(startedSpec(spec)))
             : labels::Routes();
}

// Also those of stopped services.
std::set<std::string> hostsOfOthers(const Site& site, const std::string& stack) {
  const auto isOther = [&stack](const std::string& workload) {
    return !workload.starts_with(stack + "_");
  };
  std::vector<labels::Router> routers = site.balancer.runningRoutesOf(isOther).routers;
  for (const auto& [id, service] : site.services.directory.services()) {
    if (isOther(service.asked.name))
      std::ranges::move(routesOfSpec(service.spec).routers, std::back_inserter(routers));
  }
  std::set<std::string> hosts;
  for (const labels::Router& router : routers) {
    for (const labels::Condition& each : router.any) hosts.insert(ingress::exactHost(each));
  }
  return hosts;
}

void requireOwnBackends(const std::string& subject, const labels::Routes& own) {
  for (const labels::Router& router : own.routers) {
    if (router.service != "noop@internal" &&
        !std::ranges::contains(own.services, router.service, &labels::RoutedService::name))
      refuseInPreview(subject, "send the route " + router.name + " to the Traefik service " +
                                   router.service + ", which its own labels do not define");
  }
  if (!std::ranges::all_of(own.services, &labels::RoutedService::isOwn))
    refuseInPreview(subject, "send the requests of a route to other servers");
}

// Any other host might be one that production serves with a wildcard or without a host rule.
bool isHostForPreviews(const std::string& host, const Draft& draft) {
  const std::string& stack = draft.stack.name;
  return host.contains(stack.substr(stack.rfind('-') + 1)) ||
         std::ranges::any_of(draft.content.source.variables, [&host](const auto& each) {
           return base::lowered(each.second) == host;
         });
}

// Returns the hosts of the routes.
std::set<std::string> requireOwnRoutes(const std::string& subject, const labels::Routes& routes,
                                       const std::set<std::string>& taken, const Draft& draft) {
  requireOwnBackends(subject, routes);
  std::set<std::string> hosts;
  for (const labels::Router& router : routes.routers) {
    if (router.isUdp) refuseInPreview(subject, "have the UDP route " + router.name);
    for (const std::string& entry : router.entries) {
      if (entry.find_first_of("0123456789") == 0)
        refuseInPreview(subject, "open the port " + entry + " for the route " + router.name);
    }
    for (const labels::Condition& each : router.any) {
      const std::string host = ingress::exactHost(each);
      if (host.empty() || host.contains(','))
        refuseInPreview(subject, "have the route " + router.name + " without an exact host");
      if (taken.contains(host))
        throw base::ApiError(
            400, (subject + ": another application has the host ").append(host) +
                     "; take the host from a variable, and give previews their own with --set");
      if (!isHostForPreviews(host, draft))
        throw base::ApiError(400, (subject + ": the host ").append(host) +
                                      " must contain the preview's {name}, or be a value of --set");
      hosts.insert(host);
    }
  }
  return hosts;
}

// The load balancer serves only the hosts that were checked here, whatever else a task asks for.
void confineRoutes(const Site& site, Draft& draft) {
  const std::set<std::string> taken = hostsOfOthers(site, draft.stack.name);
  for (auto& [name, spec] : draft.content.specs.services) {
    const std::set<std::string> hosts =
        requireOwnRoutes("service " + name, routesOfSpec(spec), taken, draft);
    if (hosts.empty()) continue;
    const std::string list = base::joined({hosts.begin(), hosts.end()}, ",");
    JsonEdit edited(spec);
    edited.setMember("TaskTemplate.ContainerSpec.Labels", labels::previewHostsLabel,
                     textValue(list));
    spec = edited.text();
  }
}

}  // namespace

std::string whyRelinkRisksPreviews(const catalog::ObjectStore& store, const Stack& stack,
                                   const GitRemote& remote) {
  const auto hasPreviews = [&stack](const auto& each) {
    return each.second.stack == stack.name && each.second.count() > 0;
  };
  if ((stack.git && stack.git->remote.url == remote.url) ||
      std::ranges::none_of(store.list(previewsKind), hasPreviews))
    return {};
  return "stack " + stack.name + " has previews, and each one whose branch is not in " +
         remote.url +
         " would be removed with its volumes; push those branches, and deploy with --force";
}

std::vector<std::string> previewStacksOf(const catalog::ObjectStore& store, const Stacks& stacks,
                                         const std::string& parent) {
  std::vector<std::string> names;
  for (const auto& [id, set] : store.list(previewsKind)) {
    if (set.stack != parent) continue;
    for (const Preview& each : set.previews) {
      const Stack* stack = stacks.find(set.stackOf(each.ref));
      if (stack && stack->id == each.stackId) names.push_back(stack->name);
    }
  }
  return names;
}

bool isPreview(const catalog::ObjectStore& store, const std::string& stack) {
  return std::ranges::any_of(store.list(previewsKind), [&stack](const auto& each) {
    const PreviewSet& set = each.second;
    return stack.starts_with(set.stack) &&
           std::ranges::any_of(set.previews, [&](const Preview& preview) {
             return preview.exists() && set.stackOf(preview.ref) == stack;
           });
  });
}

void confinePreview(const Site& site, const StackAccess& access, Draft& draft) {
  const std::string& stack = draft.stack.name;
  std::ranges::move(confineSpecs(stack, draft.content.specs),
                    std::back_inserter(draft.plan.warnings));
  if (const std::string why = access.whyNotInPreview(draft.content.specs); !why.empty())
    throw base::ApiError(400, "a preview has the limits of a member without exceptions: " + why);
  const allowlist::Verdict verdict = access.judge(draft.content.specs);
  if (!verdict.isAllowed())
    throw base::ApiError(400, "a preview has the limits of a member: " + verdict.refusal);
  for (const allowlist::Reference& each : verdict.references) {
    using Kind = allowlist::Reference::Kind;
    // The names of secrets and configs have been checked, and these references have their IDs.
    if (each.kind == Kind::secret || each.kind == Kind::config) continue;
    if (each.name != stack && !each.name.starts_with(stack + "_") &&
        !each.name.starts_with(stack + "/"))
      refuseInPreview("stack " + stack, "refer to " + each.name + " in " + each.field);
  }
  confineRoutes(site, draft);
}

}  // namespace apps
