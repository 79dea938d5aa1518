#include "workloads/services/leader/container_end.h"

#include <csignal>

#include "base/url.h"
#include "docker/engine_event.h"
#include "docker/status_text.h"
#include "labels/text.h"

namespace services {

// The engine keeps its latest 256 events in memory. It has no event "die" after a restart, but also
// none for a step that finished long ago.
base::Task<bool> wasInterrupted(catalog::NodeClient client, cluster::Node node,
                                std::string container, bool wasSeenRunning) {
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
  co_return events.done && (hasSignal || (wasSeenRunning && !hasExited));
}

const Task* successorOfUnseen(const Task& task, std::span<const Task* const> slot) {
  if (task.ran.count() != 0) return nullptr;
  const Task* next = nullptr;
  for (const Task* each : slot) {
    const bool isLater =
        each->created > task.created && (task.slot != 0 || each->node == task.node);
    if (isLater && (!next || each->created < next->created)) next = each;
  }
  return next;
}

// An update creates the new container before it stops the old one.
bool wasReplaced(const Task& task, const Task& successor, Instant finished) {
  constexpr int signalBase = 128;  // in an exit status
  const int signal = task.exitCode - signalBase;
  return signal == SIGTERM || signal == SIGKILL ||
         (successor.revision != task.revision && successor.created <= finished);
}

std::chrono::nanoseconds runTimeOf(const rapidjson::Value& state) {
  return std::chrono::nanoseconds(docker::parseTime(base::text(state, "FinishedAt")) -
                                  docker::parseTime(base::text(state, "StartedAt")));
}

}  // namespace services
