#pragma once

// The credentials of the access scenario: how each is issued and revoked, and what a node decides
// about it.

#include <set>
#include <string>

#include "access/auth/model/decision.h"
#include "test/faults/access_requests.h"

namespace faults {

// Each holder has the role viewer, except the one of an admin certificate.
struct Holder {
  // What is revoked.
  enum class Kind {
    token,
    certificate,
    shortCertificate,  // valid for 12 hours
    adminCertificate,
    account,
    binding,
    epoch,  // the user is disabled
  };
  static constexpr size_t kinds = static_cast<size_t>(Kind::epoch) + 1;

  Kind kind = Kind::token;
  std::string name = {};
  Proof proof = {};
  auth::Credential credential = {};
  Request revocation = {};

  bool isRevocationSent = false;
  mutable std::set<size_t> refusedBy = {};  // machines

  // Returns what the node's gate decides about a request to list containers now.
  auth::Decision decisionOf(Machine& machine) const;
};

// Issues the credential at the admin socket. All nodes must be up.
Holder issue(Machine& machine, Holder::Kind kind, size_t number);

// Returns a member of the response to POST /drover/access/`route`, which must succeed.
std::string create(Machine& machine, const std::string& route, const std::string& body,
                   const char* member = "ID");

}  // namespace faults
