#include "workloads/rollouts/overlap_rules.h"

#include <algorithm>

#include "docker/loopback_address.h"
#include "docker/mount_source.h"
#include "labels/storage_labels.h"
#include "labels/update_labels.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/writers.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/orchestrator/move/container_move.h"

namespace rollouts {
namespace {

std::string refusal(const std::string& reason) {
  return std::string(labels::updateOrderLabel) +
         "=start-first runs two copies of the container, but " + reason;
}

std::string whyPortIsExclusive(const labels::PortRequest& port, const labels::Policy& policy) {
  if (port.first == port.randomFirst && port.last == port.randomLast) return {};
  const std::string name = "port " + labels::describe(port);
  if (docker::isLoopbackAddress(port.ip))
    return name +
           " is on a loopback address; use a route (io.drover.lb.NAME.host) instead, or publish it "
           "on "
           "all addresses";
  if (!port.ip.empty() && port.ip != "0.0.0.0")
    return name + " is on one address; publish it on all addresses";
  if (port.leavesChoice() || port.protocol == labels::Protocol::sctp || policy.publishesOnHost)
    return name + " cannot be shared; publish one TCP or UDP port, without io.drover.publish=host";
  return {};
}

// Compose passes anonymous volumes on to the successor.
std::string writtenData(const docker::CreateRequest& request) {
  for (const auto& each : apps::writerOfRequest(request).sources) {
    if (!docker::isSystemPath(each.first)) return apps::Overlap{.source = each.first}.data();
  }
  const apps::JsonEdit body(request.body());
  for (const apps::Json& mount : base::elements(body["HostConfig.Mounts"])) {
    if (base::text(mount, "Type") == "volume" && base::text(mount, "Source").empty() &&
        !base::isTrue(mount, "ReadOnly"))
      return "the volume at " + std::string(base::text(mount, "Target"));
  }
  for (const apps::Json& each : base::elements(body["HostConfig.VolumesFrom"])) {
    if (!apps::plainText(each).ends_with(":ro")) return "the volumes of volumes_from";
  }
  return {};
}

}  // namespace

std::string whySharesData(const std::string& data) {
  return refusal("both would write to " + data +
                 ", which corrupts a database; add :ro, or allow it with the label " +
                 labels::sharedDataLabel + "=true");
}

std::string whyTrafficComesEarly(const std::string& network) {
  return "network " + network +
         " belongs to one engine, so its containers reach a new container "
         "by the service's name before that is ready; remove the network, and create it again "
         "through drover";
}

std::string whyCannotOverlap(const docker::CreateRequest& request, const labels::Policy& policy,
                             bool hasOverlayNetworks) {
  if (!labels::startsFirst(policy.labels)) return {};
  if (!hasOverlayNetworks)
    return refusal("only the setting overlay_networks can switch between them");
  if (policy.isOnHostNetwork) return refusal("only one can have the ports of the host's network");
  if (policy.global)
    return refusal("a global container has one on each node; use a global service");
  if (!orchestrator::fixedAddresses(request).empty() || !policy.requestedIps.empty() ||
      !request.macAddress().empty())
    return refusal("only one can have its fixed address");
  if (orchestrator::isFenced({policy.labels.begin(), policy.labels.end()}) ||
      labels::decodeContainerStorage(policy).policy.failsOver())
    return refusal("fencing and failover allow only one");
  if (request.networkMode().starts_with("container:"))
    return refusal("they would share the network of another container");
  for (const labels::PortRequest& each : policy.ports) {
    if (const std::string why = whyPortIsExclusive(each, policy); !why.empty()) return refusal(why);
  }
  const std::string data = labels::sharesData(policy.labels) ? "" : writtenData(request);
  return data.empty() ? data : whySharesData(data);
}

}  // namespace rollouts
