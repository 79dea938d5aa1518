#pragma once

// Who has sent a request. Every client is an administrator.

#include <string>

namespace catalog {

// Follows from the listener that accepted the connection and from the certificate presented there.
enum class Sender {
  local,     // a client on this host, over a unix socket
  client,    // a client over TCP
  stranger,  // at the peer port, without a certificate
  node,      // at the peer port, a node of the cluster
  removed,   // at the peer port, a node that was removed
};

struct Principal {
  Sender sender = Sender::stranger;
  // "uid:1000" for a local client, otherwise the name in the certificate, which for a node is its
  // ID. Empty without a certificate.
  std::string name = {};
};

}  // namespace catalog
