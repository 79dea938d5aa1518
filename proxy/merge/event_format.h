#pragma once

// The media types of GET /events, as Engine 29 negotiates them. Pure.

#include <string>
#include <string_view>

namespace proxy {

// Returns the supported type that the header `accept` prefers, or `otherwise`. Wildcards do not
// count.
std::string_view eventMediaType(std::string_view accept, std::string_view otherwise);

// Returns `lines`, which holds one event on each line, in that media type.
std::string encodeEvents(std::string lines, std::string_view mediaType);

}  // namespace proxy
