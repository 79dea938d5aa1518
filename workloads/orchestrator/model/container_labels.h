#pragma once

// Questions about a container that its labels answer. Pure.

#include <string>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/container_record.h"
#include "labels/policy.h"

namespace orchestrator {

labels::Labels mapped(const catalog::LabelList& list);

// Returns the name that a primary container uses for this one as its sidekick.
std::string unitOf(const catalog::ContainerIndex::Entry& entry);

// Returns whether it is a service task. Only the service controller moves or recreates tasks.
bool isTask(const catalog::LabelList& labels);

// Returns whether it is rescheduled when its node fails. io.drover.health.action=recreate implies
// that. `otherwise` applies if the labels do not say.
bool asksToBeHealed(const catalog::LabelList& labels, bool otherwise = false);

// Returns whether it has io.drover.fence=strict.
bool isFenced(const catalog::LabelList& labels);

// Returns a container that a global container with this policy uses but that exists only once,
// because it is neither a sidekick nor global. Empty if there is none.
std::string usedAlone(const labels::Policy& policy, const catalog::ContainerIndex& index);

}  // namespace orchestrator
