#pragma once

// Signs JSON Web Tokens (RFC 7519) for templates that configure an application with them. Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace templates {

// Returns a token signed with HS256. Unless the JSON object `claims` has them, it gets the claims
// `iss`, `iat`, and `exp` ten years after `issuedAt`. Throws base::ApiError for other JSON.
std::string signedJwt(std::string_view secret, std::string_view claims, std::string_view issuer,
                      uint32_t issuedAt);

}  // namespace templates
