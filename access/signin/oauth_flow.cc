#include "access/signin/oauth_flow.h"

#include <algorithm>
#include <charconv>

#include "base/base64.h"
#include "base/digest.h"
#include "base/json.h"
#include "base/url.h"
#include "docker/query.h"

namespace signin {
namespace {

// RFC 7636, section 4.2.
std::string codeChallengeOf(std::string_view codeVerifier) {
  const std::string hex = base::sha256(codeVerifier);
  std::string digest(hex.size() / 2, '\0');
  for (size_t i = 0; i < digest.size(); i++)
    digest[i] = static_cast<char>(std::stoi(hex.substr(2 * i, 2), nullptr, 16));
  std::string text = base::toBase64(digest);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  std::erase(text, '=');
  return text;
}

}  // namespace

// A list, because a user may have to paste the result.
std::string encodeFlow(const OAuthFlow& flow) {
  base::JsonWriter json;
  json.list().value(flow.expires).value(flow.provider).value(flow.challenge).value(flow.returnTo);
  json.value(flow.redirectUri).value(flow.nonce).value(flow.codeVerifier).value(flow.code);
  return json.endList().text();
}

std::optional<OAuthFlow> decodeFlow(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  const auto parts = base::elements(json);
  if (parts.size() != 8 || !parts[0].IsInt64() ||
      !std::ranges::all_of(parts.subspan(1), &rapidjson::Value::IsString))
    return std::nullopt;
  const auto part = [&](size_t index) { return std::string(base::asText(parts[index])); };
  if (!isReturnTarget(part(3))) return std::nullopt;
  return OAuthFlow{part(1), part(2), part(3), part(4), part(5), part(6), parts[0].GetInt64(),
                   part(7)};
}

bool isReturnTarget(std::string_view text) {
  unsigned port = 0;
  std::from_chars(text.data(), text.data() + text.size(), port);
  return text == "ui" || text == "show" ||
         (port >= 1024 && port <= 65535 && std::to_string(port) == text);
}

std::string authorizationUrl(const AuthorizationRequest& request, const OAuthFlow& flow) {
  docker::Query query;
  query.add("response_type", "code");
  query.add("client_id", std::string(request.clientId));
  query.add("redirect_uri", flow.redirectUri);
  query.add("scope", std::string(request.scopes));
  query.add("state", std::string(request.state));
  query.add("code_challenge", codeChallengeOf(flow.codeVerifier));
  query.add("code_challenge_method", "S256");
  if (!flow.nonce.empty()) query.add("nonce", flow.nonce);
  const bool hasQuery = request.endpoint.contains('?');
  return std::string(request.endpoint) + (hasQuery ? "&" : "?") + query.text();
}

std::optional<std::string> returnUrl(const OAuthFlow& flow, std::string_view name,
                                     std::string_view value) {
  if (flow.returnTo == "show") return std::nullopt;
  std::string url =
      flow.returnTo == "ui" ? "/drover/ui/login#" : "http://127.0.0.1:" + flow.returnTo + "/?";
  return url.append(name).append("=").append(base::encodeQueryValue(value));
}

}  // namespace signin
