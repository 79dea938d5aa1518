#pragma once

// A client's request for another environment goes, whole and once, to a node of that environment.
// Its target gets a prefix, which older nodes refuse, and a header names the caller. The header
// carries no role: the serving node looks it up. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/auth/model/credential.h"
#include "cluster/nodes.h"

namespace proxy {

inline constexpr std::string_view forwardPrefix = "/drover/v1/forward";
inline constexpr std::string_view callerHeader = "Drover-Caller";

struct Caller {
  auth::Credential credential;
  std::string environment = {};  // as the client has asked for it, or its ID once it is decided
  std::string address = {};      // the client's IP address, or its process
  std::string request = {};      // the ID of the request in the audit log

  bool operator==(const Caller&) const = default;
};

// The value of the header.
std::string encodeCaller(const Caller& caller);
std::optional<Caller> decodeCaller(std::string_view text);

// Returns the nodes that are up, the best first. The order depends only on `key` and on each node's
// ID, so that all connections of one client meet on one node, as those of a build must.
std::vector<cluster::Node> servingNodes(std::vector<cluster::Node> nodes, std::string_view key);

}  // namespace proxy
