#pragma once

// The labels that existing containers and services can have under an earlier key. A container's
// labels cannot be changed, and changing them in a service would replace its tasks. So the key is
// translated where it is read, and new containers and services cannot have it.

#include <string>
#include <string_view>

namespace labels {

// Returns the current key of a stored label. Any other key is returned unchanged.
std::string_view currentKey(std::string_view stored);

// Returns the error for a request that sets an earlier key, or an empty string for any other key.
std::string renamedLabelError(std::string_view key);

}  // namespace labels
