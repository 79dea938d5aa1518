#include "services/leader/container_end.h"

#include "base/json.h"
#include "base/url.h"
#include "docker/engine_event.h"
#include "docker/status_text.h"
#include "labels/text.h"

namespace services {

// The engine keeps its latest events in memory, so after a restart it has no event "die".
base::Task<bool> wasInterrupted(catalog::NodeClient client, cluster::Node node,
                                std::string container) {
  // The stream has to end at a time of the node's own clock.
  const catalog::NodeReply info = co_await client.get(node, "/info");
  const rapidjson::Document json = base::parseJson(info.body);
  const std::chrono::nanoseconds now(docker::parseTime(base::text(json, "SystemTime")));
  if (now.count() == 0) co_return false;
  const std::string filters = R"({"event":["kill","die"],"container":[")" + container + R"("]})";
  const std::string target = "/events?since=1&until=" +
                             std::to_string(std::chrono::ceil<std::chrono::seconds>(now).count()) +
                             "&filters=" + base::encodeQueryValue(filters);
  const catalog::NodeReply events = co_await client.get(node, target);
  bool hasExited = false, hasSignal = false;
  for (const auto& line : labels::parts(events.body, '\n')) {
    const std::string action = docker::readEventHead(line.text).action;
    hasExited |= action == "die";
    hasSignal |= action == "kill";
  }
  co_return events.done && (hasSignal || !hasExited);
}

}  // namespace services
