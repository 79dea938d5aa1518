#pragma once

// The dialogs of `login`: trusting the server, choosing a provider, and proving who the user is.

#include <string>

#include "clients/api/signin.h"
#include "clients/cli/command.h"
#include "clients/cli/login_link.h"

namespace cli {

struct SignInRequest {
  LoginLink link;
  std::string certificateRequest;
  // From an earlier login to the same server, if there was one.
  std::string knownUser = {};
  Words knownAuthorities = {};
};

// Reads the options of `login`, and returns the server's response with the certificates.
api::SignedIn signIn(Context& context, const SignInRequest& request);

}  // namespace cli
