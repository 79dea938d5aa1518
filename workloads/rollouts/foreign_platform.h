#pragma once

// The platform that a container keeps when it gets a new image. Pure.

#include <string>
#include <string_view>

namespace rollouts {

// `container` and `image` are inspections, and `node` is the platform of their node. Returns the
// container's platform if its architecture is not the node's, and otherwise an empty string.
std::string foreignPlatform(std::string_view container, std::string_view image,
                            std::string_view node);

}  // namespace rollouts
