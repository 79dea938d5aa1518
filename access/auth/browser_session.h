#pragma once

// How a browser carries its session: one half in a cookie that scripts cannot read, and the other
// in a header that other origins cannot set. Cookies ignore ports, so a container that publishes a
// port on the same host receives the first half, which is useless alone. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/http.h"

namespace auth {

inline constexpr std::string_view sessionPurpose = "session";
inline constexpr std::string_view sessionHeader = "Drover-Session";

// Returns a Set-Cookie line. A lifetime of 0 seconds removes the cookie.
std::string sessionCookieLine(std::string_view half, int64_t lifetime);

// Return an empty string if the request has no such half. A WebSocket cannot set headers, so it
// offers the second half as a subprotocol.
std::string_view cookieHalf(const base::Head& request);
std::string_view subprotocolHalf(const base::Head& request);

}  // namespace auth
