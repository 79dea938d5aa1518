#include "workloads/apps/templates/jwt.h"

#include "base/base64.h"
#include "base/json.h"
#include "workloads/apps/templates/importing.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <stdexcept>

namespace templates {
namespace {

constexpr uint64_t jwtLifetimeSeconds = uint64_t{3653} * 24 * 3600;
constexpr size_t maxJwtClaimsBytes = 2048;  // this also limits their depth

std::string jwtSegment(std::string_view bytes) {
  std::string text = base::toBase64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

}  // namespace

std::string signedJwt(std::string_view secret, std::string_view claims, std::string_view issuer,
                      uint32_t issuedAt) {
  if (claims.size() > maxJwtClaimsBytes) importing::refuse("the payload of a JWT exceeds 2 KiB");
  const rapidjson::Document given = base::parseJson(claims);
  if (!given.IsObject()) importing::refuse("the payload of a JWT is not a JSON object");
  base::JsonWriter payload;
  payload.object();
  if (!given.HasMember("iss")) payload.member("iss", issuer);
  if (!given.HasMember("iat")) payload.member("iat", issuedAt);
  if (!given.HasMember("exp")) payload.member("exp", issuedAt + jwtLifetimeSeconds);
  for (const auto& each : given.GetObject()) payload.key(base::asText(each.name)).value(each.value);
  payload.endObject();

  const std::string message =
      jwtSegment(R"({"alg":"HS256","typ":"JWT"})") + "." + jwtSegment(payload.text());
  unsigned char signature[EVP_MAX_MD_SIZE];
  unsigned length = 0;
  if (!HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
            reinterpret_cast<const unsigned char*>(message.data()), message.size(), signature,
            &length))
    throw std::runtime_error("OpenSSL cannot compute HMAC-SHA256");
  return message + "." + jwtSegment({reinterpret_cast<const char*>(signature), length});
}

}  // namespace templates
