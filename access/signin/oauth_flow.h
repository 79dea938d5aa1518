#pragma once

// One sign-in at an OAuth provider. No node stores it: it travels sealed, as OAuth's `state` and
// then as the code for the client. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace signin {

struct OAuthFlow {
  std::string provider;     // its ID
  std::string challenge;    // the SHA-256 of the client's verifier
  std::string returnTo;     // "ui", "show" or a port
  std::string redirectUri;  // as the provider got it
  std::string nonce, codeVerifier;
  int64_t expires = 0;
  std::string code = {};  // the provider's, after the callback

  bool operator==(const OAuthFlow&) const = default;
};

std::string encodeFlow(const OAuthFlow& flow);
std::optional<OAuthFlow> decodeFlow(std::string_view text);

bool isReturnTarget(std::string_view text);

struct AuthorizationRequest {
  std::string_view endpoint, clientId, scopes, state;
};
std::string authorizationUrl(const AuthorizationRequest& request, const OAuthFlow& flow);

// Returns where the callback sends the browser with this parameter, or nothing for "show".
std::optional<std::string> returnUrl(const OAuthFlow& flow, std::string_view name,
                                     std::string_view value);

}  // namespace signin
