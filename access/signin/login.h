#pragma once

// The anonymous routes below /drover/login. Each way to sign in proves who the user is; what
// follows is the same for all: admission, an invitation, credentials, and the audit entry.

#include <string>

#include "access/audit/log.h"
#include "access/auth/request_body.h"
#include "access/signin/oauth.h"
#include "access/signin/passwords.h"

namespace signin {

class Login {
 public:
  // All must outlive it.
  struct Deps {
    auth::Site& site;
    audit::Log& audit;
    Program& program;
    Throttle& throttle;
    Invitations& invitations;
    Passwords& passwords;
  };
  explicit Login(Deps deps);

 private:
  struct Attempt {
    const catalog::ApiRequest& request;
    audit::Entry entry;  // has a user only once the name is known to be one
  };
  using Way = base::Task<std::string> (Login::*)(Attempt&);

  std::string listProviders() const;
  base::Task<std::string> audited(const catalog::ApiRequest& request, const char* route, Way way);

  base::Task<std::string> withPassword(Attempt& attempt);
  base::Task<std::string> withCode(Attempt& attempt);
  base::Task<std::string> withInvitation(Attempt& attempt);

  base::Task<ProvedIdentity> bind(Attempt& attempt, auth::Provider provider,
                                  const auth::RequestBody& body);
  // Returns the invitation that a sign-in names, if any.
  std::optional<Invitation> invitationIn(const auth::RequestBody& body) const;
  base::Task<auth::User> admit(Attempt& attempt, ProvedIdentity proved, bool isInvited);
  // Creates the user first if it has no ID.
  base::Task<> accept(Attempt& attempt, const Invitation& invitation, auth::User& user);
  base::Task<std::string> complete(Attempt& attempt, const auth::RequestBody& body, auth::User user,
                                   std::optional<Invitation> invitation);
  void writeCertificates(base::JsonWriter& json, Attempt& attempt, const auth::RequestBody& body,
                         const auth::User& user, int64_t expires) const;

  const Deps deps_;
  const auth::Directory& directory_ = deps_.site.directory();
};

}  // namespace signin
