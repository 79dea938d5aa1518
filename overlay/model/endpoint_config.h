#pragma once

// What a container asks for of one network (EndpointSettings of the API, JSON), and how engines
// tell of their parts of networks. Pure.

#include <optional>
#include <string_view>

#include "overlay/model/address.h"

namespace overlay {

struct AskedAddresses {
  std::optional<Address> v4, v6;
  bool isWrong = false;  // one of them is no address
};
AskedAddresses askedAddresses(std::string_view endpoint);

// Whether an engine's network, as it is inspected, is its part of this one.
bool isPartOf(std::string_view inspection, std::string_view id);

}  // namespace overlay
