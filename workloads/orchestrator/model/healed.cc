#include "workloads/orchestrator/model/healed.h"

#include "base/json.h"

namespace orchestrator {

std::string encode(const Healed& healed) {
  base::JsonWriter json;
  json.object().member("name", healed.name).member("from", healed.from.text());
  json.member("successor", healed.successor).member("to", healed.to.text());
  json.member("ran", healed.ran);
  if (!healed.holder.empty()) json.member("holder", healed.holder);
  if (healed.isMove) json.member("move", true);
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
  healed.isMove = base::isTrue(document, "move");
  return healed;
}

std::string tiedToHost(const docker::CreateRequest& spec, bool localVolumes) {
  if (localVolumes) return "it has a local volume on that node";
  if (!spec.directories().empty()) return "it has a bind mount on that node";
  if (spec.removesItself()) return "it is removed when it exits (--rm)";
  return {};
}

}  // namespace orchestrator
