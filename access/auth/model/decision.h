#pragma once

// Decides which environment a request is for, and whether its credential allows it there. Pure.

#include <cstdint>
#include <string>
#include <string_view>

#include "access/auth/model/directory.h"

namespace auth {

// What a decision needs to know about the node that makes it.
struct NodeState {
  int64_t now = 0;               // in seconds since 1970
  std::string_view environment;  // the ID of its own
  bool isClustered = true;
  bool hasSynced = true;    // see cluster::Agent::hasTriedToSync()
  bool hasMajority = true;  // or had one within fence_after
  bool acceptsAdminCertificates = true;
};

struct Decision {
  int status = 0;            // of the refusal; 0 if the request is allowed
  std::string refusal = {};  // names the cause and the remedy
  bool isCredentialValid = false;
  std::string environment = {};  // its ID
  Role role = Role::none;
};

// `environment` is the name or the ID that the client has asked for, or empty. `action` is for the
// message.
Decision decide(const Directory& directory, const NodeState& node, const Credential& credential,
                std::string_view environment, Permission permission, std::string_view action);

// Returns the name of the credential's holder, for logs and messages.
std::string holderOf(const Directory& directory, const Credential& credential);

}  // namespace auth
