#include "orchestrator/healed.h"

#include <algorithm>

#include "base/json.h"
#include "labels/decode.h"
#include "labels/health_labels.h"

namespace orchestrator {

std::string encode(const Healed& healed) {
  base::JsonWriter json;
  json.object().member("name", healed.name).member("from", healed.from.text());
  json.member("successor", healed.successor).member("to", healed.to.text());
  json.member("ran", healed.ran);
  if (!healed.holder.empty()) json.member("holder", healed.holder);
  return json.endObject().text();
}

std::optional<Healed> decodeHealed(std::string_view json) {
  rapidjson::Document document = base::parseJson(json);
  std::optional<cluster::NodeId> from = cluster::NodeId::parse(base::text(document, "from"));
  std::optional<cluster::NodeId> to = cluster::NodeId::parse(base::text(document, "to"));
  Healed healed;
  healed.name = base::text(document, "name");
  healed.successor = base::text(document, "successor");
  if (!from || !to || healed.name.empty() || healed.successor.empty()) return std::nullopt;
  healed.from = *from;
  healed.to = *to;
  healed.ran = base::isTrue(document, "ran");
  healed.holder = base::text(document, "holder");
  return healed;
}

bool isTask(const catalog::LabelList& labels) {
  return catalog::findLabel(labels, "com.docker.swarm.task.id") != nullptr;
}

bool asksToBeHealed(const catalog::LabelList& labels, bool otherwise) {
  if (isTask(labels)) return false;
  labels::Labels asking;
  for (const auto& [key, value] : labels) {
    if (key.find("reschedule") != key.npos || labels::isAboutHealth(key))
      asking.emplace(key, value);
  }
  if (asking.empty()) return otherwise;
  labels::Decoded decoded = labels::decode(asking);
  if (decoded.problem) return false;
  const labels::Policy& policy = decoded.policy;
  if (policy.reschedule) return *policy.reschedule == labels::Reschedule::onNodeFailure;
  return otherwise || policy.unhealthyAction == labels::UnhealthyAction::recreate;
}

std::string tiedToHost(const docker::CreateRequest& spec, bool localVolumes) {
  if (localVolumes) return "it has a local volume on that node";
  if (!spec.directories().empty()) return "it has a bind mount on that node";
  if (spec.removesItself()) return "it is removed when it exits (--rm)";
  return {};
}

}  // namespace orchestrator
