#include <algorithm>

#include "access/verifier/https.h"
#include "access/verifier/id_token.h"
#include "access/verifier/oauth.h"
#include "base/base64.h"
#include "base/url.h"
#include "base/wall_clock.h"

namespace verifier {
namespace {

rapidjson::Document discoveryOf(Https& https, const rapidjson::Value& settings) {
  const std::string issuer(base::text(settings, "issuer"));
  const std::string prefix = issuer.substr(0, issuer.find_last_not_of('/') + 1);
  rapidjson::Document discovery = https.get(prefix + "/.well-known/openid-configuration", {});
  const std::string announced(base::text(discovery, "issuer"));
  if (announced != issuer)
    throw std::runtime_error("the provider's issuer is \"" + announced +
                             "\", but the setting issuer is \"" + issuer + "\"");
  return discovery;
}

std::string endpointIn(const rapidjson::Value& discovery, const char* name) {
  std::string url(base::text(discovery, name));
  if (!url.starts_with("https://"))
    throw std::runtime_error(std::string("the discovery document has no HTTPS URL as ") + name);
  return url;
}

rapidjson::Document redeemCode(Https& https, const rapidjson::Value& discovery,
                               const rapidjson::Value& settings, const Grant& grant) {
  const std::string_view id = base::text(settings, "client_id");
  const std::string_view secret = base::text(settings, "client_secret");
  std::string form = formOf({{"grant_type", "authorization_code"},
                             {"code", grant.code},
                             {"redirect_uri", grant.redirectUri},
                             {"code_verifier", grant.codeVerifier}});
  std::vector<std::string> headers;
  const auto methods = base::texts(discovery, "token_endpoint_auth_methods_supported");
  if (methods.empty() || std::ranges::contains(methods, "client_secret_basic")) {
    // RFC 6749, section 2.3.1, encodes both parts.
    const std::string pair = base::encodeQueryValue(id) + ":" + base::encodeQueryValue(secret);
    headers.push_back("Authorization: Basic " + base::toBase64(pair));
  } else {
    form += "&" + formOf({{"client_id", id}, {"client_secret", secret}});
  }
  const std::string url = endpointIn(discovery, "token_endpoint");
  Https::Response response = https.send(url, headers, form);
  if (response.status == 200) return std::move(response.json);
  const std::string error(base::text(response.json, "error"));
  if (error == "invalid_grant") throw Refusal("the code has expired or was used; sign in again");
  throw std::runtime_error(url + ": status " + std::to_string(response.status) + " " + error);
}

}  // namespace

std::string discoverOidc(const rapidjson::Value& settings) {
  Https https(settings);
  return endpointIn(discoveryOf(https, settings), "authorization_endpoint");
}

Identity signInWithOidc(const rapidjson::Value& settings, const Grant& grant) {
  Https https(settings);
  const rapidjson::Document discovery = discoveryOf(https, settings);
  const rapidjson::Document tokens = redeemCode(https, discovery, settings, grant);
  const rapidjson::Document keys = https.get(endpointIn(discovery, "jwks_uri"), {});
  const rapidjson::Document claims = verifiedClaims(base::text(tokens, "id_token"), keys);
  checkClaims(claims, {base::text(settings, "issuer"), base::text(settings, "client_id"),
                       grant.nonce, base::unixTime()});

  const std::string_view groupsClaim = base::text(settings, "groups_claim");
  rapidjson::Document userInfo;
  if (!isComplete(claims, groupsClaim) && base::member(discovery, "userinfo_endpoint")) {
    try {
      userInfo = https.get(endpointIn(discovery, "userinfo_endpoint"), {bearerHeader(tokens)});
    } catch (const std::runtime_error&) {
      if (grant.needsGroups || !hasUserName(claims)) throw;
    }
  }
  return identityOf(claims, userInfo, groupsClaim);
}

}  // namespace verifier
