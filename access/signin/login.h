#pragma once

// The anonymous routes below /drover/login. Each way to sign in proves who the user is; what
// follows is the same for all: admission, an invitation, credentials, and the audit entry.

#include <string>

#include "access/audit/log.h"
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
  using Way = std::function<base::Task<api::SignedIn>(Attempt&)>;

  template <class Body>
  void addWay(const char* path, std::string_view help,
              base::Task<api::SignedIn> (Login::*way)(Attempt&, const Body&));
  api::SignInOptions listProviders() const;
  base::Task<api::SignedIn> audited(const catalog::ApiRequest& request, const char* route, Way way);
  base::Task<api::SignedIn> withPassword(Attempt& attempt, const api::PasswordSignIn& body);
  base::Task<api::SignedIn> withCode(Attempt& attempt, const api::CodeSignIn& body);
  base::Task<api::SignedIn> withInvitation(Attempt& attempt, const api::InvitationSignIn& body);
  base::Task<ProvedIdentity> bind(Attempt& attempt, auth::Provider provider,
                                  const api::PasswordSignIn& body);
  // Returns the invitation that a sign-in names, if any.
  std::optional<Invitation> invitationIn(const api::SignIn& body) const;
  base::Task<auth::User> admit(Attempt& attempt, ProvedIdentity proved, bool isInvited);
  // Creates the user first if it has no ID.
  base::Task<> accept(Attempt& attempt, const Invitation& invitation, auth::User& user);
  base::Task<api::SignedIn> complete(Attempt& attempt, const api::SignIn& body, auth::User user,
                                     std::optional<Invitation> invitation);
  std::vector<api::ClientCertificate> signCertificates(Attempt& attempt, const api::SignIn& body,
                                                       const auth::User& user,
                                                       int64_t expires) const;

  const Deps deps_;
  const auth::Directory& directory_ = deps_.site.directory();
};

}  // namespace signin
