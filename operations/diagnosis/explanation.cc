#include "operations/diagnosis/explanation.h"

namespace diagnosis {

std::string encode(const Explanation& explanation) {
  base::JsonWriter json;
  json.object().member("Kind", explanation.kind).member("Name", explanation.name);
  json.member("Status", nameOf(worstOf(explanation.steps)));
  writeFindings(json, "Steps", explanation.steps);
  json.list("Nodes");
  for (const scheduler::Candidate& each : explanation.placement.candidates) {
    json.object().member("Node", each.name).member("Eligible", true);
    json.member("Filter", "").member("Reason", each.reason).endObject();
  }
  for (const scheduler::Rejection& each : explanation.placement.rejected) {
    json.object().member("Node", each.name).member("Eligible", false);
    json.member("Filter", each.filter).member("Reason", each.message).endObject();
  }
  return json.endList().members("Logs", explanation.logs).endObject().text() + "\n";
}

}  // namespace diagnosis
