// OAuth's state, a stored invitation, and an identity from drover-signin.

#include <algorithm>
#include <string>

#include "access/signin/identity.h"
#include "access/signin/invitation.h"
#include "access/signin/oauth_flow.h"
#include "base/api_error.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto flow = signin::decodeFlow(text)) {
    fuzz::require(signin::decodeFlow(encodeFlow(*flow)) == flow);
    const std::string url = returnUrl(*flow, "code", flow->code).value_or("/drover/ui/");
    fuzz::require(url.starts_with("/drover/ui/") || url.starts_with("http://127.0.0.1:"));
    fuzz::require(url.find_first_of("\r\n@") == url.npos);
  }
  const auto& kind = signin::invitationKind;
  if (const auto invitation = kind.decode("id", {.value = text})) {
    const std::string stored = kind.encode(*invitation);
    const auto again = kind.decode("id", {.value = stored});
    fuzz::require(again && kind.encode(*again) == stored);
  }
  try {
    const signin::Identity identity = signin::readIdentity(base::parseJson(text));
    fuzz::require(std::ranges::is_sorted(identity.groups, {}, &auth::Group::id));
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 403);
  }
  return 0;
}
