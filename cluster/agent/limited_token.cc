#include "cluster/agent/limited_token.h"

#include <chrono>

#include "base/digest.h"
#include "base/json.h"
#include "base/rfc3339.h"

namespace cluster {

std::string joinTokenId(std::string_view secret) {
  return base::sha256(secret);
}

std::string joinTokenKey(std::string_view id) {
  return std::string(joinTokenObjects).append(id);
}

std::string encode(const LimitedToken& token) {
  base::JsonWriter json;
  json.object().member("Expires", token.expires).member("UsesLeft", token.usesLeft);
  return json.members("Labels", token.labels).endObject().text();
}

std::optional<LimitedToken> decodeLimitedToken(std::string_view json) {
  const rapidjson::Document document = base::parseJson(json);
  const uint64_t expires = base::number(document, "Expires");
  if (expires == 0 || expires > INT64_MAX / 1'000'000'000) return std::nullopt;
  return LimitedToken{static_cast<int64_t>(expires), base::number(document, "UsesLeft"),
                      base::textMap(document, "Labels")};
}

std::string whyUnusable(const std::optional<LimitedToken>& token, int64_t now) {
  const std::string remedy = "; create a new one with \"docker drover node join-command\"";
  if (!token) return "the join token is not valid in this cluster, or was revoked" + remedy;
  if (token->usesLeft == 0) return "the join token has already been used" + remedy;
  if (now < token->expires) return {};
  return "the join token expired at " + base::timeText(token->expires) + remedy;
}

}  // namespace cluster
