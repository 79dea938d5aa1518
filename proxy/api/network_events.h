#pragma once

// The events "create" and "destroy" of overlay networks. The engines' own events would be wrong,
// because each engine creates and removes its part of a network whenever it needs to.

#include "cluster/nodes.h"
#include "overlay/model/network_directory.h"
#include "workloads/services/store/service_events.h"

namespace proxy {

// `nodes` and `events` must exist for as long as the directory changes.
void reportNetworkEvents(overlay::NetworkDirectory& networks, const cluster::Nodes& nodes,
                         services::ServiceEvents& events);

}  // namespace proxy
