#include "workloads/hooks/alertmanager.h"

#include <chrono>

#include "base/json.h"
#include "base/rfc3339.h"

namespace hooks {
namespace {

// The body is one line of curl's configuration, which older versions limit to 100 KB. Quoting can
// double its size.
constexpr size_t maxRepeatedBody = 40'000;

}  // namespace

// Alertmanager pairs the two events of an alert by their labels. The distant end keeps an alert
// active while no node can reach Alertmanager.
std::string alertmanagerAlert(const Event& event) {
  const std::chrono::seconds end =
      std::chrono::seconds(event.time) + std::chrono::days(event.name == "alert-firing" ? 30 : 0);
  base::JsonWriter json;
  json.list().object().object("labels").member("alertname", event.rule);
  json.member("instance", event.node).member("object", event.object).endObject();
  json.object("annotations").member("summary", event.text).endObject();
  json.member("endsAt", base::rfc3339(end));
  json.member("startsAt", base::rfc3339(std::chrono::seconds(event.since)));
  return json.endObject().endList().text();
}

std::vector<std::string> repeatedBodies(const Hook& hook, const std::vector<Event>& events) {
  std::vector<std::string> bodies;
  if (hook.body != alertmanagerBody || hook.url.empty()) return bodies;
  for (const Event& each : events) {
    if (!hears(hook, {}, each)) continue;
    const std::string list = bodyFor(hook, each);
    if (bodies.empty() || bodies.back().size() + list.size() > maxRepeatedBody) {
      bodies.push_back(list);
    } else {
      bodies.back().back() = ',';
      bodies.back().append(list, 1);
    }
  }
  return bodies;
}

}  // namespace hooks
