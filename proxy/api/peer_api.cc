#include "proxy/api/peer_api.h"

#include <optional>
#include <utility>

#include "base/json.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

// Bytes of what a peer may send at once; one that is not let in yet has less to say.
constexpr size_t maxPeerBody = 8 * 1024 * 1024;
constexpr size_t maxStrangersBody = 16 * 1024;
// Each takes cluster::catchUpLimit at most, so three seconds together.
constexpr int settleAttempts = 12;

base::Task<std::string> bodyOf(Exchange& exchange) {
  return readBody(exchange, exchange.principal.name.empty() ? maxStrangersBody : maxPeerBody);
}

// Nothing is said if there is nothing to say.
base::Task<> sendText(Exchange& exchange, const std::string& text) {
  return sendJson(exchange, text.empty() ? 204 : 200, "", text);
}

}  // namespace

base::Task<> PeerApi::answerNode(Exchange& exchange, Action action) {
  std::string body = co_await bodyOf(exchange);
  std::optional<cluster::NodeId> from = cluster::NodeId::parse(exchange.principal.name);
  if (!from) throw base::ApiError(403, "this endpoint is only available to cluster nodes");
  std::string text = co_await (this->*action)(*from, std::move(body));
  co_await sendText(exchange, text);
}

base::Task<> PeerApi::describe(Exchange& exchange, RouteMatch) {
  co_await bodyOf(exchange);
  std::string text = agent_.describe();
  co_await sendText(exchange, text);
}

base::Task<> PeerApi::admit(Exchange& exchange, RouteMatch) {
  std::string body = co_await bodyOf(exchange);
  std::string text = co_await agent_.admit(std::move(body));
  co_await sendText(exchange, text);
}

base::Task<> PeerApi::checkJoinToken(Exchange& exchange, RouteMatch match) {
  agent_.checkJoinToken(match.object);
  co_await bodyOf(exchange);
  const std::string text = "{}";
  co_await sendText(exchange, text);
}

base::Task<std::string> PeerApi::takeMessages(cluster::NodeId from, std::string body) {
  agent_.receiveBatch(from, body);
  co_return std::string();
}

// orchestrator/create/catch_up.h
base::Task<std::string> PeerApi::published(cluster::NodeId, std::string) {
  co_await publisher_.published();
  base::JsonWriter json;
  co_return json.object().member("seen", agent_.published()).endObject().text();
}

base::Task<std::string> PeerApi::updateNode(cluster::NodeId, std::string body) {
  agent_.takeNodeUpdate(body);
  co_return "{}";
}

base::Task<std::string> PeerApi::rebalance(cluster::NodeId, std::string) {
  return rebalancing_.runAll();
}

base::Task<std::string> PeerApi::takeName(cluster::NodeId, std::string body) {
  co_await rebalancing_.takeName(std::move(body));
  co_return "{}";
}

base::Task<std::string> PeerApi::moveVolume(cluster::NodeId, std::string body) {
  co_await volumes_.move(std::move(body));
  co_return "{}";
}

base::Task<std::string> PeerApi::takeVolume(cluster::NodeId, std::string body) {
  co_await volumes_.take(std::move(body));
  co_return "{}";
}

// A busy host may hear of what the asker has published later than who waits for it usually does.
base::Task<std::string> PeerApi::settle(cluster::NodeId from, std::string body) {
  std::string seen(base::text(base::parseJson(body), "seen"));
  bool isKnown = seen.empty();
  for (int attempt = 0; attempt < settleAttempts && !isKnown; attempt++)
    isKnown = co_await agent_.catchUp(from, seen);
  co_await ports_.settled();
  co_await balancer_.settled();
  co_return "{}";
}

base::Task<std::string> PeerApi::knowObject(cluster::NodeId, std::string body) {
  co_await spread_.awaitVersion(std::move(body));
  co_return "{}";
}

base::Task<std::string> PeerApi::lackObject(cluster::NodeId, std::string body) {
  co_return spread_.lacks(body);
}

base::Task<std::string> PeerApi::removeNetworkPart(cluster::NodeId, std::string body) {
  co_await networks_.removePart(std::move(body));
  co_return "{}";
}

base::Task<std::string> PeerApi::lendAddress(cluster::NodeId from, std::string body) {
  co_await addresses_.lend(from, std::move(body));
  co_return "{}";
}

base::Task<std::string> PeerApi::keepFiles(cluster::NodeId, std::string body) {
  co_await files_.keep(std::move(body));
  co_return "{}";
}

base::Task<std::string> PeerApi::observation(cluster::NodeId, std::string body) {
  const std::string container(base::text(base::parseJson(body), "container"));
  std::optional<health::Observation> latest = observer_.latest(container);
  co_return latest ? health::encode(*latest) : std::string();
}

base::Task<std::string> PeerApi::fetchImage(cluster::NodeId, std::string body) {
  co_await images_.fetch(body);
  co_return "{}";
}

}  // namespace proxy
