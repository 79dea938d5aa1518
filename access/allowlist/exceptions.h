#pragma once

// The exceptions that an admin grants to an environment, and the text of a refusal. Pure.

#include <string>
#include <string_view>

#include "cluster/catalog/rules.h"

namespace allowlist {

// Returns why the text is not an exception, or an empty string.
std::string whyNoException(std::string_view text);

// Whether the environment has this exception, such as "build" or "cap=NET_ADMIN". A writable bind
// includes the read-only one, and a subnet includes its parts.
bool hasException(const Rules& rules, std::string_view exception);

// Whether the subnet or address `inner` is a part of the subnet `outer`.
bool isInSubnet(std::string_view inner, std::string_view outer);

// `action` completes "members of dev may not". `exception` is the one that would allow it, if any.
std::string refusalText(const Rules& rules, std::string_view action,
                        std::string_view exception = {});

}  // namespace allowlist
