// Any bytes as a history query, as another node's part of a response, as an event, as a stored
// bucket, or as a file of the kernel. Queries stay within their limits, and responses are JSON.

#include "base/api_error.h"
#include "base/json.h"
#include "operations/monitoring/chart.h"
#include "operations/monitoring/counter_text.h"
#include "operations/monitoring/running_container.h"
#include "operations/monitoring/stats_json.h"
#include "operations/monitoring/stored_event.h"
#include "test/fuzz/feed.h"

#include <string>

namespace {

constexpr int64_t now = 1'800'000'000;

void requireObject(const std::string& json) {
  fuzz::require(base::parseJson(json).IsObject());
}

void asQuery(const std::string& text) {
  monitoring::HistoryQuery query;
  try {
    query = monitoring::parseHistoryQuery(docker::parseQuery(text), now);
    monitoring::parseEventQuery(docker::parseQuery(text), now);
  } catch (const base::ApiError& error) {
    fuzz::require(error.status() == 400);
    return;
  }
  // Throws if the query exceeds a limit.
  const auto received = monitoring::parsePeerQuery(docker::parseQuery(encodeForPeer(query)));
  fuzz::require(received.end() == query.end());
}

void asPart(const std::string& text) {
  const auto query = monitoring::parseHistoryQuery(docker::parseQuery("since=1m"), now);
  monitoring::Chart chart(query);
  chart.add({}, now - 60, now, monitoring::decodeBucket(text));
  requireObject(base::encodeJson(monitoring::mergeCharts(query, {text, chart.encodePart()})));
  requireObject(base::encodeJson(monitoring::mergeStats({text}, {})));
  requireObject(base::encodeJson(monitoring::mergeEvents({text}, 2)));
}

void asLocalData(const std::string& text) {
  auto all = [](std::string_view) { return true; };
  monitoring::parseProcStat(text);
  monitoring::parsePressure(text);
  monitoring::parseNetDev(text, all);
  monitoring::parseDiskStats(text, all);
  monitoring::parseCgroupIo(text);
  monitoring::parseCgroupPaths(text, "c0ffee");
  monitoring::parseRouteCounters(text, {{"r1", "web"}});
  monitoring::parseRunningContainer(text);
  if (const auto event = monitoring::toStoredEvent(text, "node")) requireObject(event->json);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  asQuery(text);
  asPart(text);
  asLocalData(text);
  return 0;
}
