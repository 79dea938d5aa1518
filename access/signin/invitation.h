#pragma once

// A one-time link that gives a role, or lets a local user choose a password. Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "access/auth/model/directory.h"

namespace signin {

struct Invitation {
  std::string id;                // see invitationIdOf()
  std::string tokenHash = {};    // SHA-256
  std::string environment = {};  // its ID; empty for the role admin and for a password link
  auth::Role role = auth::Role::none;
  std::string user = {}, epoch = {};  // of a password link; otherwise the inviter's epoch
  std::string createdBy = {};         // the inviter's name
  std::string inviter = {};           // the inviter's user ID, if there is one
  // For other inviters: the credential and the role bindings that their role may rest on.
  std::vector<std::string> grounds = {};
  int64_t created = 0, expires = 0;
  std::string use = {};  // a random value from the request that has consumed it

  bool isForPassword() const { return !user.empty(); }
};

extern const catalog::ObjectKind<Invitation> invitationKind;

std::string invitationIdOf(std::string_view token);

// Returns the role that is needed to create the invitation, and for it to stay valid.
auth::Role inviterRoleFor(const Invitation& invitation);

// Returns Invitation::grounds for an inviter that is not a user. The groups of a unix account are
// unknown later, so every binding of a unix group that suffices counts.
std::vector<std::string> groundsOf(const Invitation& invitation, const catalog::Principal& inviter,
                                   const auth::Directory& directory);

// Returns why the invitation cannot be used, or an empty string.
std::string whyUnusable(const Invitation& invitation, const auth::Directory& directory,
                        int64_t now);

}  // namespace signin
