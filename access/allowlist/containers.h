#pragma once

// The allow-list for containers. Pure.

#include <map>
#include <string>
#include <string_view>

#include "cluster/catalog/rules.h"
#include "cluster/catalog/verdict.h"

namespace allowlist {

// Checks the body of POST /containers/create, including its labels and the requests nested in them.
Verdict checkContainer(std::string_view body, const Rules& rules);

// Checks labels alone: those of an image, a service or a task. `field` is their path in messages.
Verdict checkLabels(const std::map<std::string, std::string>& labels, std::string_view field,
                    const Rules& rules);

}  // namespace allowlist
