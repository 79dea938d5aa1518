#include "cluster/catalog/join_tokens.h"

#include "base/wall_clock.h"
#include "cluster/ca/join_token.h"

namespace catalog {

base::Task<IssuedToken> issueJoinToken(Context& c, cluster::LimitedToken token) {
  // An expired token stays for this many seconds, so that a late join learns why it fails.
  constexpr int64_t expiredTokensKept = 7 * 24 * 3600;
  const int64_t now = base::unixTime();
  const std::map<std::string, cluster::LimitedToken> earlier = c.whole.store.list(joinTokenKind);
  for (const auto& each : earlier) {
    if (each.second.expires + expiredTokensKept < now)
      co_await c.whole.store.erase(joinTokenKind, each.first);
  }
  const cluster::Secret secret = cluster::makeTokenSecret();
  const std::string id = cluster::joinTokenId(secret.reveal());
  co_await c.whole.store.create(joinTokenKind, id, token);
  IssuedToken issued{id, c.agent.joinTokenWith(secret)};
  co_return issued;
}

std::vector<std::string> joinAddresses(const cluster::Nodes& nodes) {
  std::vector<std::string> addresses;
  for (const cluster::NodeView& node : nodes.nodeViews()) {
    if (node.status == cluster::Status::alive)
      addresses.insert(node.self ? addresses.begin() : addresses.end(), node.api.text());
  }
  return addresses;
}

}  // namespace catalog
