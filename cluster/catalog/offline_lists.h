#pragma once

// What a node that cannot be asked has by its records, as its engine's lists would say it.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/container_index.h"
#include "cluster/nodes.h"
#include "cluster/records.h"
#include "docker/filtered_query.h"
#include "docker/object_kind.h"

namespace catalog {

// unhealed/<container's id>, of the node that heals: why it is not elsewhere yet, as plain text.
inline constexpr std::string_view unhealedRecords = "unhealed/";

// GET /containers/json, newest first. Status is empty, or "Host Down (REASON)" if one of `nodes`
// that is up tells why it is not healed. `index`: tells which were removed.
std::string recordedContainers(const cluster::Records& records, const ContainerIndex& index,
                               const cluster::Nodes& nodes, const cluster::NodeId& node);

// GET /networks or GET /volumes, of those that pass the filters; nothing if there are none.
// `index`: tells which volumes are in use.
std::optional<std::string> recordedHeld(docker::ObjectKind kind, const cluster::Records& records,
                                        const ContainerIndex& index, const cluster::NodeId& node,
                                        const docker::FilteredQuery& query);

}  // namespace catalog
