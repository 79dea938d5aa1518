// What `why` and `doctor` read: a URL, a log, an inspection, another node's report, and a test
// container's output.

#include <string_view>

#include "operations/diagnosis/container_steps.h"
#include "operations/diagnosis/nat_rules.h"
#include "operations/diagnosis/traffic_checks.h"
#include "operations/diagnosis/url_steps.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const std::optional<diagnosis::Url> url = diagnosis::parseUrl(text))
    fuzz::require(!url->host.empty() && url->port != 0 && url->path.starts_with('/'));
  for (const std::string& line : diagnosis::logLines(text))
    fuzz::require(line.size() <= 503 && !line.contains('\n'));
  for (const diagnosis::Finding& step : diagnosis::containerSteps(text))
    fuzz::require(step.remedy.empty() == (step.severity == diagnosis::Severity::ok));
  diagnosis::readFindings(base::parseJson(text), "Checks");
  diagnosis::checkTraffic(diagnosis::trafficTests({}, "", 1), diagnosis::readTrafficErrors(text));
  diagnosis::networksWithoutNat(text, text);
  return 0;
}
