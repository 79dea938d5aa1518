#pragma once

// Removes the values that can hold secrets from a response. Pure.

#include <string>
#include <string_view>

namespace allowlist {

// Empties every string that is not in a field listed as public, so a new field of an engine is
// hidden. Keys, numbers and the names in Env stay. Throws base::ApiError if the text is not a JSON
// object or list.
std::string blanked(std::string_view json);

// Blanks only the requests in the labels io.drover.host-config and io.drover.task.sidekicks,
// anywhere in compact JSON, such as a list or lines of events.
std::string withBlankedLabels(std::string json);

}  // namespace allowlist
