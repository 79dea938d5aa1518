#include "labels/fields.h"

namespace labels {
namespace {

constexpr Field fieldTable[] = {
    {"node", Use::constraint, false, "", "the node's name or ID"},
    {"node.name", Use::constraint, false, "node.hostname", "the node's name"},
    {"node.id", Use::constraint, false, "", "the node's ID"},
    {"node.ip", Use::constraint, false, "", "the node's address"},
    {"node.os", Use::constraint, false, "node.platform.os", "linux"},
    {"node.distribution", Use::constraint, false, "node.operatingsystem",
     "the operating system, such as Debian GNU/Linux 12 (bookworm)"},
    {"node.kernel", Use::constraint, false, "", "the kernel's version"},
    {"node.arch", Use::constraint, false, "node.platform.arch", "amd64, arm64, ..."},
    {"node.engine", Use::constraint, false, "", "the engine's version"},
    {"node.storage", Use::constraint, false, "", "the storage driver, such as overlay2"},
    {"node.cpus", Use::constraint, true, "", "number of CPUs"},
    {"node.memory", Use::constraint, true, "", "memory in bytes; units such as 16GiB are accepted"},
    {"node.zone", Use::constraint, false, "",
     "the label io.drover.zone, zone or io.rancher.host.zone"},
    {"node.role", Use::constraint, false, "",
     "manager or worker, as set by docker node promote and demote; a node whose role was never set "
     "matches both"},
    {"node.label.", Use::constraint, false, "node.labels.",
     "a node label (docker node update --label-add)"},
    {"engine.label.", Use::constraint, false, "engine.labels.", "an engine label"},
    {"container", Use::affinity, false, "container.name",
     "a container on the node, by name, ID or ID prefix of at least 12 digits"},
    {"container.image", Use::affinity, false, "", "the image of a container on the node"},
    {"container.label.", Use::affinity, false, "label.", "a label of a container on the node"},
    {"service", Use::affinity, false, "",
     "project/service of a container on the node; a service without a project refers to the same "
     "project"},
    {"project", Use::affinity, false, "", "the Compose project of a container on the node"},
    {"image", Use::affinity, false, "", "an image on the node, by name, name:tag or ID"},
    {"network", Use::affinity, false, "", "a network on the node, by name or ID"},
    {"volume", Use::affinity, false, "", "a volume on the node"},
};

bool isLabel(const Field& field) {
  return field.name.ends_with('.');
}

}  // namespace

std::span<const Field> fields() {
  return fieldTable;
}

std::optional<FieldName> findField(std::string_view name, Use use) {
  for (const Field& field : fieldTable) {
    if (field.use != use) continue;
    for (std::string_view spelling : {field.name, field.alias}) {
      if (spelling.empty()) continue;
      if (!isLabel(field) && name == spelling)
        return FieldName{std::string(field.name), field.asNumber};
      if (isLabel(field) && name.starts_with(spelling) && name.size() > spelling.size())
        return FieldName{std::string(field.name) + std::string(name.substr(spelling.size())),
                         false};
    }
  }
  return std::nullopt;
}

std::vector<std::string> fieldNames(Use use) {
  std::vector<std::string> names;
  for (const Field& field : fieldTable) {
    if (field.use == use)
      names.push_back(std::string(field.name) + (isLabel(field) ? "<key>" : ""));
  }
  return names;
}

}  // namespace labels
