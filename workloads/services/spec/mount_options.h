#pragma once

// Reads an element of ContainerSpec.Mounts. Pure.

#include <algorithm>
#include <string_view>

#include "labels/text.h"
#include "workloads/services/spec/spec_json.h"

namespace services {

inline const rapidjson::Value& driverOptionsOf(const rapidjson::Value& mount) {
  return part(part(part(mount, "VolumeOptions"), "DriverConfig"), "Options");
}

// Returns the device in a volume's driver options if they have o=bind, or an empty string.
inline std::string_view boundPathOf(const rapidjson::Value& options) {
  const bool isBind = std::ranges::any_of(
      labels::parts(base::text(options, "o")),
      [](const labels::Part& each) { return each.text == "bind" || each.text == "rbind"; });
  return isBind ? base::text(options, "device") : std::string_view();
}

// Returns the source of a bind mount, or the device of a volume with o=bind, or an empty string.
inline std::string_view hostPathOf(const rapidjson::Value& mount) {
  if (base::text(mount, "Type") == "bind") return base::text(mount, "Source");
  return boundPathOf(driverOptionsOf(mount));
}

}  // namespace services
