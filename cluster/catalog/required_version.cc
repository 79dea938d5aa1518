#include "cluster/catalog/required_version.h"

namespace catalog {

std::string whyUpgradeIsNeeded(std::string_view subject, uint32_t wireVersion,
                               std::span<const cluster::Node> nodes) {
  std::string names;
  bool isAnyDown = false;
  for (const cluster::Node& each : nodes) {
    if (each.wireVersion >= wireVersion) continue;
    names.append(names.empty() ? "" : ", ").append(each.name).append(each.up ? "" : " (down)");
    isAnyDown = isAnyDown || !each.up;
  }
  if (names.empty()) return {};
  return std::string(subject) + " needs a newer release of drover on " + names + "; " +
         (isAnyDown ? "start or remove the nodes that are down, and " : "") +
         "run \"docker drover node upgrade\"";
}

}  // namespace catalog
