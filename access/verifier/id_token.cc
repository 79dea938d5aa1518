#include "access/verifier/id_token.h"

#include <cjose/cjose.h>

#include <algorithm>
#include <memory>

namespace verifier {
namespace {

constexpr double clockSkewSeconds = 60;
constexpr size_t minRsaBits = 2048;

std::string_view headerOf(cjose_jws_t* token, const char* name) {
  const char* value = ::cjose_header_get(::cjose_jws_get_protected(token), name, nullptr);
  return value ? value : "";
}

bool suits(const rapidjson::Value& key, std::string_view algorithm, std::string_view keyId) {
  const auto isOrLacks = [&](const char* name, std::string_view value) {
    return !base::member(key, name) || base::text(key, name) == value;
  };
  const bool hasType = algorithm == "RS256"
                           ? base::text(key, "kty") == "RSA"
                           : base::text(key, "kty") == "EC" && base::text(key, "crv") == "P-256";
  return hasType && isOrLacks("use", "sig") && isOrLacks("alg", algorithm) &&
         (keyId.empty() || base::text(key, "kid") == keyId);
}

// cjose 0.6.2 aborts on a misplaced "=", which base64url without padding never has.
bool isSignedWith(cjose_jws_t* token, const rapidjson::Value& json) {
  base::JsonWriter publicPart;
  publicPart.object();
  for (const char* name : {"kty", "n", "e", "crv", "x", "y"}) {
    const std::string_view value = base::text(json, name);
    const std::string_view unpadded = value.substr(0, value.find('='));
    if (!unpadded.empty()) publicPart.member(name, unpadded);
  }
  const std::string text = publicPart.endObject().text();
  const std::unique_ptr<cjose_jwk_t, bool (*)(cjose_jwk_t*)> key(
      ::cjose_jwk_import(text.data(), text.size(), nullptr), ::cjose_jwk_release);
  if (!key) return false;
  if (base::text(json, "kty") == "RSA" && ::cjose_jwk_get_keysize(key.get(), nullptr) < minRsaBits)
    return false;
  return ::cjose_jws_verify(token, key.get(), nullptr);
}

const rapidjson::Value& claimAt(const rapidjson::Value& claims, std::string_view path) {
  const rapidjson::Value& whole = base::child(claims, std::string(path).c_str());
  const size_t dot = path.find('.');
  if (!whole.IsNull() || dot == path.npos) return whole;
  const rapidjson::Value& outer = base::child(claims, std::string(path.substr(0, dot)).c_str());
  return outer.IsObject() ? claimAt(outer, path.substr(dot + 1)) : whole;
}

// A claim with one value may be a string instead of a list.
std::vector<std::string> valuesOf(const rapidjson::Value& claim) {
  if (claim.IsString()) return {std::string(base::asText(claim))};
  std::vector<std::string> values;
  for (const rapidjson::Value& each : base::elements(claim)) {
    if (each.IsString()) values.emplace_back(base::asText(each));
  }
  return values;
}

std::string_view userNameIn(const rapidjson::Value& claims) {
  const std::string_view name = base::text(claims, "preferred_username");
  // Some providers send a string.
  const bool isVerified =
      base::isTrue(claims, "email_verified") || base::text(claims, "email_verified") == "true";
  return name.empty() && isVerified ? base::text(claims, "email") : name;
}

}  // namespace

rapidjson::Document verifiedClaims(std::string_view token, const rapidjson::Value& keySet) {
  if (token.contains('=')) throw Refusal("the ID token is not in base64url");
  const std::string text(token);
  const std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)> jws(
      ::cjose_jws_import(text.c_str(), text.size(), nullptr), ::cjose_jws_release);
  const std::string_view algorithm = jws ? headerOf(jws.get(), "alg") : "";
  if (algorithm != "RS256" && algorithm != "ES256")
    throw Refusal("the ID token is not signed with the algorithm RS256 or ES256");
  const std::string_view keyId = headerOf(jws.get(), "kid");
  for (const rapidjson::Value& key : base::elements(keySet, "keys")) {
    if (!suits(key, algorithm, keyId) || !isSignedWith(jws.get(), key)) continue;
    uint8_t* claims = nullptr;
    size_t size = 0;
    if (::cjose_jws_get_plaintext(jws.get(), &claims, &size, nullptr))
      return base::parseJson({reinterpret_cast<const char*>(claims), size});
  }
  throw Refusal("the ID token's signature matches none of the provider's keys");
}

void checkClaims(const rapidjson::Value& claims, const ExpectedClaims& expected) {
  if (base::text(claims, "iss") != expected.issuer)
    throw Refusal("the ID token is from another issuer");
  const std::vector<std::string> audience = valuesOf(base::child(claims, "aud"));
  const bool needsParty = audience.size() > 1 || base::member(claims, "azp");
  if (!std::ranges::contains(audience, expected.clientId) ||
      (needsParty && base::text(claims, "azp") != expected.clientId))
    throw Refusal("the ID token is for another audience");
  if (expected.nonce.empty() || base::text(claims, "nonce") != expected.nonce)
    throw Refusal("the ID token has the nonce of another sign-in");
  const auto now = static_cast<double>(expected.now);
  const rapidjson::Value &ends = base::child(claims, "exp"), &begins = base::child(claims, "nbf");
  if (!ends.IsNumber() || ends.GetDouble() + clockSkewSeconds <= now)
    throw Refusal("the ID token has expired; check the clocks of the node and the provider");
  if (begins.IsNumber() && begins.GetDouble() - clockSkewSeconds > now)
    throw Refusal("the ID token is not valid yet; check the clocks of the node and the provider");
  if (base::text(claims, "sub").empty()) throw Refusal("the ID token has no subject");
}

bool hasUserName(const rapidjson::Value& claims) {
  return !userNameIn(claims).empty();
}

bool isComplete(const rapidjson::Value& claims, std::string_view groupsClaim) {
  return hasUserName(claims) && !claimAt(claims, groupsClaim).IsNull();
}

Identity identityOf(const rapidjson::Value& claims, const rapidjson::Value& userInfo,
                    std::string_view groupsClaim) {
  Identity identity{std::string(base::text(claims, "sub")), std::string(userNameIn(claims))};
  if (!userInfo.IsNull() && base::text(userInfo, "sub") != identity.id)
    throw Refusal("the provider's userinfo is about another subject than the ID token");
  if (identity.name.empty()) identity.name = userNameIn(userInfo);
  if (identity.name.empty()) identity.name = identity.id;

  const rapidjson::Value& inToken = claimAt(claims, groupsClaim);
  const rapidjson::Value& groups = inToken.IsNull() ? claimAt(userInfo, groupsClaim) : inToken;
  if (groups.IsNull() && !claimAt(base::child(claims, "_claim_names"), groupsClaim).IsNull())
    throw Refusal(
        "the provider sent a reference instead of the groups; configure it to send only the groups "
        "that are assigned to this application");
  const std::vector<std::string> names = valuesOf(groups);
  identity.groups.reserve(names.size());
  for (const std::string& each : names) identity.groups.push_back({each, each});
  return identity;
}

}  // namespace verifier
