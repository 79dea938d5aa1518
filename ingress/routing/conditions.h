#pragma once

// Compares the requests that routers ask for, however their rules are written. Pure.

#include <optional>
#include <string_view>

#include "labels/routes.h"

namespace ingress {

// Returns the path or the prefix that the condition names. It is empty for the prefix "/".
std::string_view pathOf(const labels::Condition& condition);

// Returns whether `narrow` has each test of `wide`, which therefore matches all its requests.
bool coversRequests(const labels::Condition& wide, const labels::Condition& narrow);

// Returns the condition for the requests that match both, which is `one` if `other` includes it.
// Returns nothing if there cannot be such a request.
std::optional<labels::Condition> intersection(const labels::Condition& one,
                                              const labels::Condition& other);

// Returns whether the routers have a condition in common. A pattern for all hosts does not count,
// because many files have one to redirect to HTTPS.
bool sharesRequests(const labels::Router& one, const labels::Router& other);

// Returns whether the priority is the length of the longest host and path, as with our labels.
bool hasPriorityOfOurLabels(const labels::Router& router);

// Returns whether the router's priority is the one that its labels get without that option.
bool hasDefaultPriority(const labels::Router& router);

}  // namespace ingress
