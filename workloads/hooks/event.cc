#include "workloads/hooks/event.h"

#include "base/json.h"

namespace hooks {

std::string encode(const Event& event) {
  base::JsonWriter json;
  json.object().member("Event", event.name).member("Text", event.text).member("Node", event.node);
  if (!event.containerId.empty())
    json.member("Container", event.container).member("ContainerId", event.containerId);
  if (!event.alert.empty())
    json.member("Alert", event.alert).member("Rule", event.rule).member("Object", event.object);
  if (!event.action.empty()) json.member("Action", event.action);
  return json.member("Time", event.time).endObject().text();
}

}  // namespace hooks
