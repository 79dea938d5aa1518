#pragma once

// Who has sent a request, and the role that the sender has in this node's environment.

#include <string>

namespace catalog {

// Follows from the listener that accepted the connection and from the certificate presented there.
enum class Sender {
  local,        // a client on this host, over a unix socket
  client,       // a client over TCP
  web,          // a client on web_listen
  stranger,     // at the peer port, without a certificate
  node,         // at the peer port, a node of this environment
  foreignNode,  // at the peer port, a node of another environment
  removed,      // at the peer port, a node that was removed
};

// Each role includes the roles before it.
enum class Role { none, viewer, operator_, member, owner, admin };

struct Principal {
  Sender sender = Sender::stranger;
  // The name of a user, "uid:1000" for a local client, and otherwise the name in the certificate,
  // which for a node is its ID. Empty for an anonymous client.
  std::string name = {};
  Role role = Role::none;        // in `environment`
  std::string user = {};         // the ID of the user, if the credential belongs to one
  std::string credential = {};   // its ID
  std::string environment = {};  // the ID of the environment that the request is for

  bool isAdmin() const { return role == Role::admin; }
};

}  // namespace catalog
