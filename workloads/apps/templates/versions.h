#pragma once

// The order of versions as people write them, such as "2.10.0" and "v0.8-rc.1". Pure.

#include <string_view>

namespace templates {

bool isOlder(std::string_view version, std::string_view than);
// `range` is such as ">=1.4 <2 || 3.0". An empty one includes all. Throws base::ApiError.
bool isInRange(std::string_view version, std::string_view range);

}  // namespace templates
