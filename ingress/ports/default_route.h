#pragma once

// The address at which a container can answer any client: the one on its default route. A container
// that is reached there needs no source address from its own subnet.

#include <cstdint>
#include <optional>
#include <string_view>

#include "overlay/model/address.h"

namespace ingress {

// `table` is the content of /proc/net/route. Pure.
std::optional<overlay::Address> defaultGatewayIn(std::string_view table);

// `process` is one of the container's. Blocks while it reads.
std::optional<overlay::Address> defaultGatewayOf(int64_t process);

// Returns the container's IPv4 address on the network with that gateway. Pure.
std::optional<overlay::Address> addressBehind(const overlay::Address& gateway,
                                              std::string_view inspection);

}  // namespace ingress
