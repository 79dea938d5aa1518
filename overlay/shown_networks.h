#pragma once

// What engines say of networks, as clients are to see it: with the id that all nodes know a network
// by in the place of the engine's own, and without what we have added. A network is known by its
// name, which only one has.

#include <string>

#include "overlay/host_networks.h"
#include "overlay/model/network_directory.h"

namespace overlay {

// The answer to GET /containers/{id}/json.
std::string shownInspection(std::string inspection, const NetworkDirectory& networks);

// An entry of GET /containers/json; its length stays.
void showNetworkIds(std::string& entry, const NetworkDirectory& networks);

// Whole lines of GET /events, each with its node. The creation and the removal of an engine's part
// of a network are omitted.
std::string shownEvents(std::string lines, const NetworkDirectory& networks,
                        const HostNetworks& hostNetworks);

}  // namespace overlay
