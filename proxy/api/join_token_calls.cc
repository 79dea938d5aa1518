#include "proxy/api/join_token_calls.h"

#include "base/json.h"
#include "base/wall_clock.h"
#include "catalog/leadership.h"
#include "cluster/agent/limited_token.h"
#include "cluster/ca/join_token.h"
#include "labels/node_rules.h"
#include "labels/quantity.h"
#include "proxy/http/respond.h"

namespace proxy {
namespace {

constexpr size_t maxTokenRequest = 64 * 1024;  // bytes
constexpr uint64_t maxTokenUses = 1000;
constexpr std::chrono::hours longestTokenLife(365 * 24);
// An expired token stays for this many seconds, so that a late join learns why it fails.
constexpr int64_t expiredTokensKept = 7 * 24 * 3600;

cluster::LimitedToken requestedToken(std::string_view body, int64_t now) {
  const rapidjson::Document json = base::parseJson(body.empty() ? "{}" : body);
  auto reject = [](const std::string& why) {
    throw base::ApiError(400, "cannot create the join token: " + why);
  };
  if (!json.IsObject()) reject("the body must be a JSON object");
  const std::optional<base::milliseconds> life =
      labels::parseDuration(base::member(json, "ValidFor") ? base::text(json, "ValidFor") : "1h");
  if (!life || *life < std::chrono::seconds(1) || *life > longestTokenLife)
    reject("ValidFor must be a duration from 1s to 8760h, such as \"30m\"");
  cluster::LimitedToken token;
  token.expires = now + std::chrono::ceil<std::chrono::seconds>(*life).count();
  if (base::member(json, "Uses")) token.usesLeft = base::number(json, "Uses");
  if (token.usesLeft == 0 || token.usesLeft > maxTokenUses)
    reject("Uses must be a number from 1 to 1000");
  token.labels = base::textMap(json, "Labels");
  const rapidjson::Value* given = base::member(json, "Labels");
  if (given && (!given->IsObject() || given->MemberCount() != token.labels.size()))
    reject("Labels must be an object of strings");
  for (const auto& [key, value] : token.labels) {
    if (key.empty()) reject("a label has an empty key");
    if (std::optional<labels::Problem> problem = labels::problemOfNodeLabel(key, value))
      reject(problem->message());
  }
  return token;
}

void writeToken(base::JsonWriter& json, std::string_view id, const cluster::LimitedToken& token) {
  json.member("ID", id).member("Expires", token.expires).member("UsesLeft", token.usesLeft);
  json.members("Labels", token.labels);
}

constexpr catalog::ObjectKind<cluster::LimitedToken> joinTokenKind{
    cluster::joinTokenObjects,
    [](std::string_view, const auto& stored) { return cluster::decodeLimitedToken(stored.value); },
    cluster::encode, true};

}  // namespace

base::Task<> JoinTokenCalls::create(Exchange& exchange, RouteMatch) {
  const std::string request = co_await readBody(exchange, maxTokenRequest);
  const int64_t now = base::unixTime();
  const cluster::LimitedToken token = requestedToken(request, now);
  if (!catalog::hasQuorum(agent_))
    throw base::ApiError(503,
                         "cannot create the join token: the cluster has no quorum; restore or "
                         "remove the nodes that \"docker node ls\" shows as down");
  co_await eraseExpired(now);
  const cluster::Secret secret = cluster::makeTokenSecret();
  const std::string id = cluster::joinTokenId(secret.reveal());
  co_await store_.create(joinTokenKind, id, token);

  std::vector<std::string> addresses;
  for (const cluster::NodeView& node : agent_.nodeViews()) {
    if (node.status == cluster::Status::alive)
      addresses.insert(node.self ? addresses.begin() : addresses.end(), node.api.text());
  }
  base::JsonWriter json;
  writeToken(json.object(), id, token);
  json.member("Token", agent_.joinTokenWith(secret)).members("Addresses", addresses);
  const std::string body = json.endObject().text() + "\n";
  co_await sendJson(exchange, 201, local_.commonHeaders(), body);
}

base::Task<> JoinTokenCalls::eraseExpired(int64_t now) {
  const std::map<std::string, cluster::LimitedToken> tokens = store_.list(joinTokenKind);
  for (const auto& each : tokens) {
    if (each.second.expires + expiredTokensKept < now)
      co_await store_.erase(joinTokenKind, each.first);
  }
}

base::Task<> JoinTokenCalls::list(Exchange& exchange, RouteMatch) {
  base::JsonWriter json;
  json.list();
  for (const auto& [id, token] : store_.list(joinTokenKind)) {
    writeToken(json.object(), id, token);
    json.endObject();
  }
  const std::string body = json.endList().text() + "\n";
  co_await sendJson(exchange, 200, local_.commonHeaders(), body);
}

base::Task<> JoinTokenCalls::remove(Exchange& exchange, RouteMatch match) {
  const std::string prefix(match.object);
  std::vector<std::string> matches;
  for (const auto& [id, token] : store_.list(joinTokenKind)) {
    if (id.starts_with(prefix)) matches.push_back(id);
  }
  if (matches.empty()) throw base::ApiError(404, "No such join token: " + prefix);
  if (matches.size() > 1)
    throw base::ApiError(400, "join token " + prefix + " is ambiguous; use more of its ID");
  co_await store_.erase(joinTokenKind, matches.front());
  co_await sendBare(exchange, 204);
}

}  // namespace proxy
