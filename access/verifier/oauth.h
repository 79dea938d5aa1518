#pragma once

// The second half of OAuth's authorization code flow with PKCE, for OpenID Connect (oidc.cc) and
// for GitHub (github.cc). Access tokens are used once and never returned.

#include <string>
#include <string_view>

#include "access/verifier/outcome.h"
#include "base/json.h"

namespace verifier {

struct Grant {
  std::string_view code, codeVerifier, redirectUri;
  std::string_view nonce;   // only for OpenID Connect
  bool needsGroups = true;  // some role binding names a group of the provider
};

// Returns the authorization endpoint from the issuer's discovery document.
std::string discoverOidc(const rapidjson::Value& settings);
Identity signInWithOidc(const rapidjson::Value& settings, const Grant& grant);

Identity signInWithGitHub(const rapidjson::Value& settings, const Grant& grant);

}  // namespace verifier
