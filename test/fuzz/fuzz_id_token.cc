// What an OIDC provider sends: an object with a token, a key set, claims and userinfo.

#include "access/verifier/id_token.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const rapidjson::Document input = base::parseJson({reinterpret_cast<const char*>(data), size});
  try {
    const rapidjson::Value& claims = base::child(input, "claims");
    verifier::checkClaims(claims, {"i", "c", "n", 1000});
    const auto identity = verifier::identityOf(claims, base::child(input, "userinfo"), "a.b");
    fuzz::require(!identity.id.empty() && !identity.name.empty());
    verifier::verifiedClaims(base::text(input, "token"), input);
  } catch (const verifier::Refusal& refusal) {
    fuzz::require(*refusal.what() != '\0');
  }
  return 0;
}
