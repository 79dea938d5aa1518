#include "workloads/orchestrator/images/image_source.h"

#include <string>

#include "workloads/scheduler/platform.h"

namespace orchestrator {

std::optional<cluster::Node> chooseImageSource(const catalog::Locator::Holders& holders,
                                               const std::vector<cluster::NodeView>& nodes,
                                               const cluster::NodeId& target,
                                               std::string_view platform) {
  auto platformOf = [&](const cluster::NodeId& id) {
    for (const cluster::NodeView& each : nodes) {
      if (each.id == id) return scheduler::platformOf(each.record.os, each.record.architecture);
    }
    return std::string();
  };
  const std::string native = platformOf(target);
  for (const cluster::Node& holder : holders.up) {
    if (holder.id == target) continue;
    const std::string& variant = holders.platforms.at(holder.id);
    bool matches =
        platform.empty() ? scheduler::runs(native, variant) : scheduler::runs(variant, platform);
    if (variant.empty() || matches) return holder;
  }
  return std::nullopt;
}

}  // namespace orchestrator
