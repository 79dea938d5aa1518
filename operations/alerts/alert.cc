#include "operations/alerts/alert.h"

#include "base/json.h"

namespace alerts {

bool isSuppressed(const Subject& subject, const std::set<std::string>& downNodes) {
  return subject.rule != "node-down" && downNodes.contains(subject.node);
}

std::string encodeAlerts(const Alerts& alerts) {
  base::JsonWriter json;
  json.list();
  for (const Alert& each : alerts) {
    json.object().member("id", each.id).member("rule", each.subject.rule);
    json.member("object", each.subject.object).member("node", each.subject.node);
    json.member("message", each.message).member("owner", each.owner).member("since", each.since);
    json.member("resolved", each.resolved).member("sender", each.sender).endObject();
  }
  return json.endList().text();
}

Alerts decodeAlerts(std::string_view text) {
  const rapidjson::Document json = base::parseJson(text);
  Alerts alerts;
  for (const rapidjson::Value& each : base::elements(json)) {
    auto textOf = [&](const char* name) { return std::string(base::text(each, name)); };
    auto timeOf = [&](const char* name) { return static_cast<int64_t>(base::number(each, name)); };
    if (textOf("id").empty() || textOf("rule").empty()) continue;
    alerts.push_back({textOf("id"),
                      {textOf("rule"), textOf("object"), textOf("node")},
                      textOf("message"),
                      textOf("owner"),
                      timeOf("since"),
                      timeOf("resolved"),
                      textOf("sender")});
  }
  return alerts;
}

}  // namespace alerts
