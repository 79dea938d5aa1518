#pragma once

// The three steps of a sign-in with OpenID Connect or GitHub, each of which any node can serve.
// They throw ApiError.

#include <string>
#include <string_view>

#include "access/auth/site.h"
#include "access/signin/identity.h"
#include "access/signin/program.h"

namespace signin {

inline constexpr std::string_view callbackPath = "/drover/login/callback";

// Returns the URL at which the browser signs in.
base::Task<api::OAuthRedirect> startOAuth(auth::Site& site, Program& program,
                                          const catalog::ApiRequest& request,
                                          const api::OAuthStart& body);

// Passes the provider's code, or its error, to the client that has started the flow.
catalog::Content<> relayCallback(const auth::Site& site, const catalog::ApiRequest& request);

struct ProvedIdentity {
  auth::Provider provider;
  Identity identity;
};
base::Task<ProvedIdentity> finishOAuth(auth::Site& site, Program& program, std::string code,
                                       std::string verifier, std::string client);

}  // namespace signin
