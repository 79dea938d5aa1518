#pragma once

// Builds and connects the classes of this folder.

#include "cluster/catalog/context.h"
#include "workloads/scheduler/module.h"
#include "workloads/volumes/volume_claims.h"
#include "workloads/volumes/volume_conflicts.h"
#include "workloads/volumes/volume_move.h"

namespace volumes {

struct Module {
  Module(catalog::Context& c, scheduler::Module& placement)
      : claims(c.loop, c.nodeClient, c.nodes, c.records, c.claims, c.locator, c.objects, c.log),
        moves({c, c.nodeClient, c.records, c.causality, c.locator, c.index, c.objects,
               placement.scheduler, claims}),
        conflicts({c, c.records, c.objects, c.index}) {
    c.warnings.emplace_back(
        [&c] { return volumeWarnings(c.nodes, c.records, c.objects, c.index); });
    c.routes.addForNodes("POST", "/drover/v1/volumes/move",
                         [this](const auto& request) { return moves.move(request.body); });
    c.routes.addForNodes("POST", "/drover/v1/volumes/take",
                         [this](const auto& request) { return moves.take(request.body); });
  }

  VolumeClaims claims;
  VolumeMove moves;
  VolumeConflicts conflicts;
};

}  // namespace volumes
