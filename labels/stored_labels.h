#pragma once

// The labels that existing containers and services can have under an earlier key. A container's
// labels cannot be changed, and changing them in a service would replace its tasks. So the key is
// translated where it is read. A request may have it too, because a rollback, or a tool that
// recreates a container, sends the stored labels again.

#include <string_view>

namespace labels {

// Returns the current key of a stored label. Any other key is returned unchanged.
std::string_view currentKey(std::string_view stored);

}  // namespace labels
