#include "proxy/api/join_token_calls.h"

#include "base/duration.h"
#include "base/json.h"
#include "base/wall_clock.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/join_tokens.h"
#include "cluster/catalog/leadership.h"
#include "labels/node_rules.h"

namespace proxy {
namespace {

constexpr size_t maxTokenRequest = 64 * 1024;  // bytes
constexpr uint64_t maxTokenUses = 1000;
constexpr std::chrono::hours longestTokenLife(365 * 24);

cluster::LimitedToken requestedToken(std::string_view body, int64_t now) {
  const rapidjson::Document json = base::parseJson(body.empty() ? "{}" : body);
  auto reject = [](const std::string& why) {
    throw base::ApiError(400, "cannot create the join token: " + why);
  };
  if (!json.IsObject()) reject("the body must be a JSON object");
  const std::optional<base::milliseconds> life =
      base::parseDuration(base::member(json, "ValidFor") ? base::text(json, "ValidFor") : "1h");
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

base::Task<std::string> createToken(catalog::Context& c, std::string_view request) {
  const int64_t now = base::unixTime();
  const cluster::LimitedToken token = requestedToken(request, now);
  if (const std::string name = cluster::environmentOf(token.labels);
      cluster::environmentIdOf(c.agent, name).empty())
    throw base::ApiError(400, "cannot create the join token: there is no environment " + name +
                                  "; see \"docker drover env ls\"");
  if (!catalog::hasQuorum(c.nodes))
    throw base::ApiError(503,
                         "cannot create the join token: the cluster has no quorum; restore or "
                         "remove the nodes that \"docker node ls\" shows as down");
  const catalog::IssuedToken issued = co_await catalog::issueJoinToken(c, token);
  base::JsonWriter json;
  writeToken(json.object(), issued.id, token);
  json.member("Token", issued.text).members("Addresses", catalog::joinAddresses(c.agent));
  co_return json.endObject().text() + "\n";
}

std::string listTokens(const catalog::ObjectStore& store) {
  base::JsonWriter json;
  json.list();
  for (const auto& [id, token] : store.list(catalog::joinTokenKind)) {
    writeToken(json.object(), id, token);
    json.endObject();
  }
  return json.endList().text() + "\n";
}

base::Task<std::string> removeToken(catalog::ObjectStore& store, std::string prefix) {
  const std::map<std::string, cluster::LimitedToken> matches =
      store.list(catalog::joinTokenKind, prefix);
  if (matches.empty()) throw base::ApiError(404, "No such join token: " + prefix);
  if (matches.size() > 1)
    throw base::ApiError(400, "join token " + prefix + " is ambiguous; use more of its ID");
  co_await store.erase(catalog::joinTokenKind, matches.begin()->first);
  co_return "";
}

}  // namespace

void addJoinTokenRoutes(catalog::Context& c) {
  c.routes.addClusterWide({"GET", "/drover/join-tokens", "join-token.read",
                           "Lists limited join tokens, without their secrets."},
                          [&c](const auto&) { return listTokens(c.whole.store); });
  c.routes.addClusterWide(
      {"POST", "/drover/join-tokens", "join-token.create",
       "Creates a limited join token and returns it once. Body: `ValidFor` (default "
       "`1h`), `Uses` (default 1), `Labels`.",
       maxTokenRequest, 201},
      [&c](const auto& request) { return createToken(c, request.body); });
  c.routes.declareMembers("ValidFor Uses Labels");
  c.routes.addClusterWide(
      {"DELETE", "/drover/join-tokens/{id}", "join-token.remove", "Revokes a limited join token."},
      [&c](const auto& request) { return removeToken(c.whole.store, request.object); });
}

}  // namespace proxy
