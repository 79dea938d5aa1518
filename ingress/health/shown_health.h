#pragma once

// What clients see of containers that nodes check, in the words in which an engine tells of its own
// healthchecks. Pure.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "cluster/catalog/container_index.h"
#include "docker/filtered_query.h"
#include "ingress/health/observations.h"

namespace health {

// Whether nodes check it, by its labels.
bool isCheckedByNodes(const catalog::LabelList& labels);

// The answer to GET /containers/{id}/json, with State.Health. `health`: as its record has it; of
// one that does not run, or is about to be stopped, engines say that it is unhealthy. `nameOf`: of
// a node.
using NodeNames = std::function<std::string(const cluster::NodeId& node)>;
std::string shownInspection(std::string inspection, std::string_view health,
                            const Observations::ByNode& observations, const NodeNames& nameOf);

// An event of GET /events, a line without its end. `action`: as "health_status: healthy". `at`:
// nanoseconds since 1970. `reason`: an attribute, unless it is empty.
std::string healthEvent(const catalog::ContainerIndex::Entry& container, std::string_view action,
                        uint64_t at, std::string_view reason = {});
// Whether the filters of a query let such an event through, as dockerd's do.
bool passesFilters(const docker::FilteredQuery& query,
                   const catalog::ContainerIndex::Entry& container, std::string_view action);

}  // namespace health
