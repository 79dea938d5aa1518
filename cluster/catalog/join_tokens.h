#pragma once

// Issues join tokens with an expiry time and a number of uses. They belong to the whole cluster.

#include <string>
#include <vector>

#include "cluster/agent/limited_token.h"
#include "cluster/catalog/context.h"

namespace catalog {

inline constexpr catalog::ObjectKind<cluster::LimitedToken> joinTokenKind{
    cluster::joinTokenObjects,
    [](std::string_view, const auto& stored) { return cluster::decodeLimitedToken(stored.value); },
    cluster::encode, true};

struct IssuedToken {
  std::string id;
  std::string text;  // what a node presents; the cluster stores only its hash
};
// Also erases the tokens that expired long ago.
base::Task<IssuedToken> issueJoinToken(Context& c, cluster::LimitedToken token);

// Returns the addresses of the live nodes, with this node's first.
std::vector<std::string> joinAddresses(const cluster::Nodes& nodes);

}  // namespace catalog
