#include "proxy/api/peer_api.h"

#include <utility>

#include "cluster/catalog/api_routes.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

// Bytes of what a peer may send at once; one that is not let in yet has less to say.
constexpr size_t maxStrangersBody = 16 * 1024;

base::Task<std::string> bodyOf(Exchange& exchange) {
  return readBody(exchange, exchange.principal.name.empty() ? maxStrangersBody
                                                            : catalog::ApiRoutes::maxPeerBody);
}

}  // namespace

base::Task<> PeerApi::describe(Exchange& exchange, RouteMatch) {
  co_await bodyOf(exchange);
  std::string text = agent_.describe();
  co_await sendJson(exchange, 200, "", text);
}

base::Task<> PeerApi::admit(Exchange& exchange, RouteMatch) {
  std::string body = co_await bodyOf(exchange);
  std::string text = co_await agent_.admit(std::move(body));
  co_await sendJson(exchange, 200, "", text);
}

base::Task<> PeerApi::checkJoinToken(Exchange& exchange, RouteMatch match) {
  agent_.checkJoinToken(match.object);
  co_await bodyOf(exchange);
  const std::string text = "{}";
  co_await sendJson(exchange, 200, "", text);
}

}  // namespace proxy
