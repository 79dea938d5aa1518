#pragma once

// The settings of where containers go (base/setting.h).

#include "base/setting.h"
#include "labels/policy.h"

namespace scheduler {

struct PlacementSettings {
  labels::Strategy placementStrategy = labels::Strategy::spread;
  labels::ComposePlacement composePlacement = labels::ComposePlacement::together;
  int overcommitPercent = 5;

  bool operator==(const PlacementSettings&) const = default;

  template <class Visit>
  static void fields(Visit&& visit) {
    visit(
        base::SettingKey{.name = "placement_strategy",
                         .help = "Default placement strategy: spread picks the node with the most "
                                 "free capacity, binpack the fullest node that fits the container, "
                                 "random any eligible node. Must be the same on every node."},
        &PlacementSettings::placementStrategy);
    visit(
        base::SettingKey{
            .name = "compose_placement",
            .help =
                "With together, the containers of a Compose project run on the node of its first "
                "container, except additional replicas and containers with placement labels. With "
                "spread, each is placed independently. Must be the same on every node."},
        &PlacementSettings::composePlacement);
    visit(
        base::SettingKey{
            .name = "overcommit_percent",
            .help =
                "Percentage by which CPU and memory reservations may exceed a node's capacity. The "
                "node label io.drover.overcommit overrides it. Must be the same on every node.",
            .max = 1000},
        &PlacementSettings::overcommitPercent);
  }
};

}  // namespace scheduler
