#pragma once

// Passwords of local users: their rules, their hashes, and the routes that set them.

#include <string>

#include "access/auth/site.h"
#include "access/signin/invitations.h"
#include "access/signin/program.h"
#include "access/signin/throttle.h"

namespace signin {

class Passwords {
 public:
  // All must outlive it.
  Passwords(auth::Site& site, Program& program, Throttle& throttle, Invitations& invitations);

  // Throws ApiError unless the password is long enough. `field` names it in the request.
  base::Task<std::string> hash(const char* field, std::string password, std::string client);
  // Returns the user if the password is right and the user has not changed meanwhile. An unknown
  // name takes as long as a known one. Throws TooManyAttempts.
  base::Task<std::optional<auth::User>> verify(std::string name, std::string password,
                                               std::string client);

 private:
  base::Task<api::LocalUser> createUser(const catalog::ApiRequest& request,
                                        const api::NewUser& body);
  base::Task<> addUser(auth::User& user, bool isAdmin, const catalog::ApiRequest& request);
  base::Task<api::LocalUser> reset(const catalog::ApiRequest& request,
                                   const api::NewPassword& body);
  base::Task<api::Revocation> change(const catalog::ApiRequest& request,
                                     const api::PasswordChange& body);

  auth::Site& site_;
  Program& program_;
  Throttle& throttle_;
  Invitations& invitations_;
};

}  // namespace signin
