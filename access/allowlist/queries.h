#pragma once

// The allow-list for query parameters. Pure.

#include <string_view>

#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"

namespace allowlist {

// `listed` has the names of the route's parameters, separated by spaces. Any other parameter is
// dropped if it is empty, and is otherwise refused. The verdict's body is the re-encoded query.
Verdict checkQuery(std::string_view listed, std::string_view query, const Rules& rules);

// For a route that takes no body. dockerode repeats the parameters in one, which is dropped.
Verdict checkUnusedBody(std::string_view listed, std::string_view body, const Rules& rules);

}  // namespace allowlist
