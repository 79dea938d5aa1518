#include "cluster/catalog/recovery_step.h"

#include "base/json.h"

namespace catalog {

std::string encode(const RecoveryStep& step) {
  base::JsonWriter json;
  json.object().member("Container", step.container).member("Action", step.action);
  return json.member("Reason", step.reason).member("At", step.at).endObject().text();
}

std::optional<RecoveryStep> decodeRecoveryStep(std::string_view json) {
  const rapidjson::Document document = base::parseJson(json);
  RecoveryStep step;
  step.container = base::text(document, "Container");
  step.action = base::text(document, "Action");
  step.reason = base::text(document, "Reason");
  step.at = base::number(document, "At");
  if (step.container.empty() || step.action.empty()) return std::nullopt;
  return step;
}

}  // namespace catalog
