#pragma once

// A container that Compose recreates keeps its addresses, as it does on a single engine. Compose
// stops the old container before it starts the new one, so both can be configured with them. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_record.h"
#include "overlay/model/address.h"

namespace overlay {

// Returns whether Compose creates the container `name` to replace the one with this ID. Compose 2
// and later prefix the new container's name with the old one's short ID, and Compose 1 the old
// container's. drover's own update to a new image counts too.
bool recreates(std::string_view name, std::string_view id, const catalog::ContainerFacts& old);

// Returns the IPv4 address that the new container takes over from `endpoint`, the JSON of the old
// one's EndpointSettings: one of `wanted`, or if that is empty, one that the cluster has chosen.
std::optional<Address> inheritedAddress(std::string_view endpoint,
                                        const std::vector<std::string>& wanted);

}  // namespace overlay
