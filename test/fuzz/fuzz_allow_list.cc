// The allow-list: any bytes are refused or re-encoded, and the re-encoded text passes again
// unchanged.

#include <string>
#include <string_view>

#include "access/allowlist/blanking.h"
#include "access/allowlist/exceptions.h"
#include "access/allowlist/inspections.h"
#include "access/allowlist/queries.h"
#include "access/allowlist/requests.h"
#include "base/api_error.h"
#include "docker/create_request.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using allowlist::Body;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const allowlist::Rules rules{"dev", {"bind=/srv:ro"}, {2376}, {"10.192.0.0/10"}, {"192.0.2.7"}};
  for (int kind = 0; kind <= static_cast<int>(Body::login); kind++) {
    const allowlist::Verdict first = allowlist::checkBody(static_cast<Body>(kind), text, rules);
    fuzz::require(first.isAllowed() == first.refusedFields.empty());
    fuzz::require(first.isAllowed() || first.body.empty());
    const allowlist::Verdict again =
        allowlist::checkBody(static_cast<Body>(kind), first.body, rules);
    fuzz::require(again.isAllowed() && again.body == first.body);
    if (static_cast<Body>(kind) != Body::container || first.body.empty()) continue;
    // The parser of the create handler must agree, and the container must not be protected.
    const docker::CreateRequest request(first.body);
    fuzz::require(request.networkMode() != "host");
    for (const std::string& each : request.directories()) fuzz::require(each == "/srv");
    fuzz::require(allowlist::judgeCreateRequest(first.body, rules).isAllowed());
  }
  const char* listed = "t fromSrc networkmode";
  const std::string query = allowlist::checkQuery(listed, text, rules).body;
  fuzz::require(allowlist::checkQuery(listed, query, rules).body == query);
  allowlist::whyNoException(text);
  allowlist::judgeContainer(text, rules);
  allowlist::judgeNetwork(text, rules);
  allowlist::judgeVolume(text, rules);
  allowlist::withBlankedLabels(R"({"io.drover.task.sidekicks":")" + std::string(text));
  try {
    const std::string blanked = allowlist::blanked(text);
    fuzz::require(!blanked.empty());
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 502);
  }
  return 0;
}
