#pragma once

// The settings of containers that outlive their host (base/setting.h).

#include <chrono>

#include "base/setting.h"

namespace orchestrator {

struct HealingSettings {
  bool reschedule = false;
  std::chrono::milliseconds fenceAfter{10'000};

  bool operator==(const HealingSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(
        base::SettingKey{
            .name = "reschedule",
            .help = "Whether containers are rescheduled on another node when their node fails. The "
                    "label io.drover.reschedule overrides it. Must be the same on every node."},
        &HealingSettings::reschedule);
    visit(
        base::SettingKey{
            .name = "fence_after",
            .help = "How long a node may be partitioned from the majority before it stops its "
                    "containers labeled io.drover.fence=strict. Must be the same on every node.",
            .min = 1'000,
            .max = 3'600'000},
        &HealingSettings::fenceAfter);
  }
};

}  // namespace orchestrator
