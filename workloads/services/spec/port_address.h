#pragma once

// A service's ports have no address. A stack stores it in a label of the task template, so a port
// and a template from different revisions must not be combined unchecked. Pure.

#include <algorithm>
#include <string>

#include "workloads/services/spec/spec.h"
#include "workloads/services/spec/spec_json.h"

namespace services {

inline rapidjson::Document hostConfigOf(const rapidjson::Value& taskTemplate) {
  return base::parseJson(
      base::text(part(part(taskTemplate, "ContainerSpec"), "Labels"), "io.drover.host-config"));
}

// Returns whether the template's containers publish this host-mode port on a specific address.
inline bool bindsToAddress(const rapidjson::Value& taskTemplate, const ServicePort& port) {
  const rapidjson::Document hostConfig = hostConfigOf(taskTemplate);
  const std::string key = std::to_string(port.target) + "/" + port.protocol;
  return port.onHost &&
         std::ranges::any_of(
             base::elements(part(hostConfig, "PortBindings"), key.c_str()),
             [](const rapidjson::Value& each) { return !base::text(each, "HostIp").empty(); });
}

// Returns whether the template's containers publish a port on this address of their host.
inline bool publishesOn(const rapidjson::Value& taskTemplate, std::string_view address) {
  const rapidjson::Document hostConfig = hostConfigOf(taskTemplate);
  for (const auto& port : part(hostConfig, "PortBindings").GetObject()) {
    for (const rapidjson::Value& each : base::elements(port.value)) {
      if (base::text(each, "HostIp") == address) return true;
    }
  }
  return false;
}

}  // namespace services
