#include "overlay/model/policy_admission.h"

#include <algorithm>

#include "docker/loopback_address.h"
#include "docker/requested_labels.h"

namespace overlay {
namespace {

// The rules for a port must exist before the engine opens it.
bool hasUnknownPort(const docker::CreateRequest& request) {
  return request.publishesAllPorts() ||
         std::ranges::any_of(request.portBindings(), [](const docker::PortBinding& each) {
           const bool isFixed =
               !each.hostPort.empty() && each.hostPort != "0" && !each.hostPort.contains('-');
           return !isFixed && !docker::isLoopbackAddress(each.hostIp);
         });
}

std::string whyPortsHaveNoPolicy(const docker::CreateRequest& request) {
  if (hasUnknownPort(request))
    return "the engine chooses a published port only when it opens it; name each host port";
  if (std::ranges::any_of(request.portBindings(),
                          [](const auto& each) { return each.port.ends_with("/sctp"); }))
    return "it covers only TCP and UDP ports";
  constexpr size_t recordedPorts = 1'024;  // see catalog::ResourceRequest
  return request.portBindings().size() > recordedPorts ? "it covers at most 1024 ports" : "";
}

}  // namespace

std::string policyRefusal(const std::string& label, const std::string& cause) {
  return label.empty() || cause.empty() ? "" : label + ": cannot be enforced, because " + cause;
}

std::string whyNetworkHasNoPolicy(const std::string& network) {
  if (network.empty() || network == "default" || network == "bridge")
    return "the default bridge has no network policy; use a network that you created";
  return "network " + network +
         " is no overlay network; use one that was created in the cluster, with the driver bridge "
         "or overlay";
}

void inheritPolicy(docker::CreateRequest& sidekick, const docker::LabelPairs& task) {
  if (sidekick.networkMode().starts_with("container:")) return;
  labels::Labels given(task.begin(), task.end());
  for (const auto& [key, value] : sidekick.labels()) given[key] = value;
  for (const char* key : labels::inheritedPolicyLabels) {
    if (given.contains(key)) sidekick.setLabel(key, given[key]);
  }
}

std::string whyPolicyCannotApply(const docker::CreateRequest& request,
                                 const std::function<bool(const std::string& network)>& isOverlay) {
  if (policyLabelIn(request.labels()).empty()) return {};
  docker::LabelPairs given = docker::requestedLabels(request);
  const std::string mode = request.networkMode(), first = policyLabelIn(given);
  if (mode == "none") return {};
  if (mode == "host") return policyRefusal(first, "the container uses the host's network");
  if (mode.starts_with("container:"))
    return policyRefusal(first, "the container uses the network of another one; label that one");
  const auto isAllowList = [](const auto& each) { return each.first == labels::publishAllowLabel; };
  const auto list = std::ranges::find_if(given, isAllowList);
  if (const std::string why = whyPortsHaveNoPolicy(request);
      list != given.end() && list->second != "all" && !why.empty())
    return policyRefusal(labels::publishAllowLabel, why);
  std::erase_if(given, isAllowList);
  std::vector<std::string> networks = request.networks();
  if (networks.empty()) networks.emplace_back();
  const auto other = std::ranges::find_if_not(networks, isOverlay);
  return other == networks.end()
             ? ""
             : policyRefusal(policyLabelIn(given), whyNetworkHasNoPolicy(*other));
}

}  // namespace overlay
