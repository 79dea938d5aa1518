#pragma once

// Finds the networks whose NAT rule another program has deleted. A test container cannot show that,
// because the engine writes new rules for its new network. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace diagnosis {

// `networks` is the engine's response to GET /networks, and `rules` the output of
// `iptables -t nat -S`. Returns names, or nothing if the engine does not use iptables.
std::vector<std::string> networksWithoutNat(std::string_view networks, std::string_view rules);

}  // namespace diagnosis
