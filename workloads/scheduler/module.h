#pragma once

// Builds and connects the classes of this folder.

#include "cluster/catalog/context.h"
#include "workloads/scheduler/placement_settings.h"
#include "workloads/scheduler/scheduler.h"

namespace scheduler {

struct Module {
  Module(catalog::Context& c, const PlacementSettings& settings)
      : scheduler(c.loop, c.nodes, c.records, settings) {
    scheduler.follow(c.feed, c.index);
    c.publisher.onPublished([this] { scheduler.published(); });
  }

  Scheduler scheduler;
};

}  // namespace scheduler
