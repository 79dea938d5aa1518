#pragma once

// A container like another one, with changes, that can run beside it. Pure.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/rules.h"

namespace orchestrator {

// The body of its create request. `spec` and `name`: of the original
// (cluster/catalog/container_spec.h). `changes`: a merge patch (RFC 7396), applied last. It has
// none of the original's published ports, aliases and addresses, and is a one-off to Compose, so
// nothing reaches it that was meant for the original. Nothing if `spec` or `changes` is no JSON
// object.
std::optional<std::string> cloneRequest(std::string_view spec, const std::string& name,
                                        std::string_view changes);

// Returns the spec of an unprotected container without what its engine and droverd have added and a
// member may not request, such as the default MaskedPaths. They add it to the clone again.
std::string withoutAdditions(std::string_view spec, const allowlist::Rules& rules);

}  // namespace orchestrator
