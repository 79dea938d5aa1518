#pragma once

// The variables by which a container that links to others finds them, as engines set them on their
// default bridge: STORE_PORT_5432_TCP_ADDR and the like. Pure.

#include <string>
#include <string_view>
#include <vector>

namespace orchestrator {

// Of the link with this alias, for the container `name`. `inspection`: of the one that it leads to;
// `networks`: those that the new container is on, by name. Without an address on one of them, and
// without ports, there is nothing to tell of these.
std::vector<std::string> linkEnvironment(std::string_view name, const std::string& alias,
                                         std::string_view inspection,
                                         const std::vector<std::string>& networks);

}  // namespace orchestrator
