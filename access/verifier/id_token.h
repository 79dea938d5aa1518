#pragma once

// Validates an ID token (OpenID Connect Core 1.0, section 3.1.3.7), and reads the user from its
// claims. Pure. The functions throw Refusal.

#include <cstdint>
#include <string>
#include <string_view>

#include "access/verifier/outcome.h"
#include "base/json.h"

namespace verifier {

// Returns the claims of a token that a key in the JWK set has signed with RS256 or ES256.
rapidjson::Document verifiedClaims(std::string_view token, const rapidjson::Value& keySet);

struct ExpectedClaims {
  std::string_view issuer, clientId, nonce;
  int64_t now = 0;  // in seconds since 1970
};
void checkClaims(const rapidjson::Value& claims, const ExpectedClaims& expected);

bool hasUserName(const rapidjson::Value& claims);
// Returns whether the claims have both a user name and groups.
bool isComplete(const rapidjson::Value& claims, std::string_view groupsClaim);

// `userInfo` is null, or adds what the token lacks. `groupsClaim` is a name or a dotted path.
Identity identityOf(const rapidjson::Value& claims, const rapidjson::Value& userInfo,
                    std::string_view groupsClaim);

}  // namespace verifier
