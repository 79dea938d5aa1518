#pragma once

// The routes that manage invitations, their use, and their collection. Operations throw ApiError.

#include <string>

#include "access/audit/log.h"
#include "access/auth/site.h"
#include "access/signin/invitation.h"

namespace signin {

// What a client compares the cluster's CA with.
std::string caHashOf(const auth::Site& site);

class Invitations {
 public:
  // Both must outlive it.
  Invitations(auth::Site& site, audit::Log& audit);

  // Returns a link with which a local user chooses a password.
  base::Task<std::string> passwordLink(const auth::User& user, const catalog::ApiRequest& request);

  // Throws 403 unless the token belongs to an invitation that can be used.
  Invitation find(const std::string& token) const;
  // Marks the invitation as used; of all calls on all nodes, one succeeds. `entry` is the audit
  // entry of the sign-in, with the user's name.
  base::Task<> consume(Invitation invitation, audit::Entry entry);
  // For the work of Site::addRights(). Gives the role of a consumed invitation to the user, unless
  // the user has it already.
  base::Task<> grant(Invitation invitation, auth::User user);

  // Returns the name, or an empty string if the invitation has no environment.
  std::string environmentOf(const Invitation& invitation) const;

 private:
  base::Task<api::Invitation> create(const catalog::ApiRequest& request,
                                     const api::NewInvitation& body);
  // Completes the invitation, stores it, and returns its link.
  base::Task<std::string> issue(Invitation& invitation, const catalog::ApiRequest& request);
  std::vector<api::Invitation> list(const catalog::ApiRequest& request) const;
  Invitation managed(const catalog::ApiRequest& request) const;
  base::Task<api::Revocation> remove(const catalog::ApiRequest& request);
  api::Invitation describe(const Invitation& invitation) const;
  base::Task<> collect();

  auth::Site& site_;
  audit::Log& audit_;
  catalog::Controller collector_;
};

}  // namespace signin
