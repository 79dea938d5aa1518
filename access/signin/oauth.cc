#include "access/signin/oauth.h"

#include <algorithm>

#include "access/signin/oauth_flow.h"
#include "base/digest.h"
#include "base/utf8.h"
#include "base/wall_clock.h"

namespace signin {
namespace {

constexpr std::string_view statePurpose = "oauth state", codePurpose = "oauth code";
constexpr int64_t flowSeconds = 600;
constexpr size_t maxProviderCode = 4096;

OAuthFlow openFlow(const auth::Site& site, std::string_view purpose, std::string_view sealed) {
  const std::optional<std::string> text = site.open(purpose, sealed);
  std::optional<OAuthFlow> flow = text ? decodeFlow(*text) : std::nullopt;
  if (!flow) throw base::ApiError(403, "this sign-in is not from this cluster; sign in again");
  return *flow;
}

// Returns why the callback has no code that can be used, or an empty string.
std::string callbackError(const auth::Site& site, const OAuthFlow& flow,
                          const docker::Query& query) {
  const auth::Provider* provider = site.directory().provider(flow.provider);
  if (!provider) return "the provider has been removed";
  if (flow.expires <= base::unixTime()) return "the sign-in took more than 10 minutes; try again";
  // RFC 9207. All providers share this callback.
  const rapidjson::Document settings = base::parseJson(provider->settings);
  if (provider->type == "oidc" && query.has("iss") &&
      query.value("iss") != base::text(settings, "issuer"))
    return "the response is from another issuer";
  if (query.has("error")) {
    // Anyone can write this URL, so its description is not shown.
    const std::string error = query.value("error").substr(0, 40);
    return "the provider has refused the sign-in: " +
           error.substr(0, error.find_first_not_of("abcdefghijklmnopqrstuvwxyz_"));
  }
  const std::string code = query.value("code");
  const bool isCode = !code.empty() && code.size() <= maxProviderCode && base::isText(code);
  return isCode ? "" : "the provider has sent no valid code";
}

}  // namespace

base::Task<api::OAuthRedirect> startOAuth(auth::Site& site, Program& program,
                                          const catalog::ApiRequest& request,
                                          const api::OAuthStart& body) {
  const auth::Provider* found = site.directory().provider(body.provider);
  if (!found || found->type == "ldap")
    throw base::ApiError(400, "Provider: must name a provider of the type oidc or github");
  const auth::Provider provider = *found;
  const bool isOidc = provider.type == "oidc";
  const rapidjson::Document target = base::parseJson(body.returnTo.text);
  const OAuthFlow flow{provider.id,
                       body.challenge,
                       target.IsString() ? std::string(base::asText(target)) : body.returnTo.text,
                       site.webUrl().append(callbackPath),
                       isOidc ? auth::randomHex(16) : "",
                       auth::randomHex(24),
                       base::unixTime() + flowSeconds};
  if (flow.challenge.size() != 64 ||
      flow.challenge.find_first_not_of("0123456789abcdef") != std::string::npos)
    throw base::ApiError(400, "Challenge: must be a SHA-256 in lower case hexadecimal");
  if (!isReturnTarget(flow.returnTo))
    throw base::ApiError(400, "Return: must be ui, show, or a port from 1024 to 65535");

  const rapidjson::Document settings = base::parseJson(provider.settings);
  std::string endpoint = std::string(base::text(settings, "url")) + "/login/oauth/authorize";
  if (isOidc) {
    Call call{.operation = "oidc.discover", .client = request.client, .provider = provider};
    const rapidjson::Document discovery = co_await program.run(std::move(call));
    endpoint = base::text(discovery, "AuthorizationEndpoint");
  }
  const std::string state = site.seal(statePurpose, encodeFlow(flow));
  const std::string_view scopes = isOidc ? base::text(settings, "scopes") : "read:org";
  api::OAuthRedirect redirect{
      authorizationUrl({endpoint, base::text(settings, "client_id"), scopes, state}, flow)};
  co_return redirect;
}

catalog::Content<> relayCallback(const auth::Site& site, const catalog::ApiRequest& request) {
  OAuthFlow flow = openFlow(site, statePurpose, request.query.value("state"));
  const std::string error = callbackError(site, flow, request.query);
  flow.code = request.query.value("code");
  const std::string value = error.empty() ? site.seal(codePurpose, encodeFlow(flow)) : error;
  catalog::ApiExtras& response = request.extras;
  response.headers +=
      "Cache-Control: no-store\r\nReferrer-Policy: no-referrer\r\nX-Content-Type-Options: "
      "nosniff\r\n";
  if (const auto url = returnUrl(flow, error.empty() ? "code" : "error", value)) {
    response.status = 303;
    response.headers += "Location: " + *url + "\r\n";
    return {"See Other\n"};
  }
  if (!error.empty()) response.status = 403;
  return {value + "\n"};
}

base::Task<ProvedIdentity> finishOAuth(auth::Site& site, Program& program, std::string code,
                                       std::string verifier, std::string client) {
  const OAuthFlow flow = openFlow(site, codePurpose, code);
  if (base::sha256(verifier) != flow.challenge)
    throw base::ApiError(403, "another client has started this sign-in; sign in again");
  if (flow.expires <= base::unixTime())
    throw base::ApiError(403, "the sign-in took more than 10 minutes; try again");
  const auth::Provider* found = site.directory().provider(flow.provider);
  if (!found) throw base::ApiError(403, "the provider has been removed");
  const auth::Provider provider = *found;
  const bool needsGroups = std::ranges::any_of(site.directory().bindings(), [&](const auto& each) {
    const auth::Subject& subject = each.second.subject;
    return subject.kind == auth::Subject::Kind::group && subject.provider == provider.id;
  });
  Call call{provider.type + ".signin",
            std::move(client),
            {{"Code", flow.code},
             {"CodeVerifier", flow.codeVerifier},
             {"RedirectURI", flow.redirectUri},
             {"Nonce", flow.nonce},
             {"NeedsGroups", needsGroups ? "true" : "false"}},
            provider};
  const rapidjson::Document response = co_await program.run(std::move(call));
  if (base::member(response, "Refused"))
    throw base::ApiError(403, std::string(base::text(response, "Refused")));
  ProvedIdentity proved{provider, readIdentity(response)};
  co_return proved;
}

}  // namespace signin
