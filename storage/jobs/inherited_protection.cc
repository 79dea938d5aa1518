#include "storage/jobs/inherited_protection.h"

#include <map>

#include "labels/protected_label.h"
#include "storage/jobs/adoption.h"

namespace storage {
namespace {

bool isLabeledOnlyElsewhere(const catalog::Context& context, const std::string& name) {
  const std::string key = std::string(docker::recordsOf(docker::ObjectKind::volume)) + name;
  bool isLabeled = false;
  for (const cluster::NodeId& node : context.objects.holders(docker::ObjectKind::volume, name)) {
    if (node == context.nodes.self()) return false;
    const cluster::Record* record = context.records.find(node, key);
    isLabeled = isLabeled || (record && labels::hasProtectedLabel(base::parseJson(record->value)));
  }
  return isLabeled;
}

std::string labeledDefinition(std::string_view request, const std::string& name) {
  const rapidjson::Document json = base::parseJson(request);
  const rapidjson::Value& host = base::child(json, "HostConfig");
  std::string_view driver = base::text(host, "VolumeDriver");
  std::map<std::string, std::string> given, options;
  for (const rapidjson::Value& mount : base::elements(host, "Mounts")) {
    if (base::text(mount, "Source") != name) continue;
    const rapidjson::Value& wanted = base::child(mount, "VolumeOptions");
    given = base::textMap(wanted, "Labels");
    driver = base::text(base::child(wanted, "DriverConfig"), "Name");
    options = base::textMap(base::child(wanted, "DriverConfig"), "Options");
  }
  given[labels::protectedLabel] = "true";
  base::JsonWriter definition;
  definition.object().member("Name", name).member("Driver", driver);
  return definition.members("DriverOpts", options).members("Labels", given).endObject().text();
}

}  // namespace

base::Task<> inheritProtection(Site& site, const docker::CreateRequest& request, std::string name) {
  if (!isLabeledOnlyElsewhere(site.context, name)) co_return;
  std::string definition = labeledDefinition(request.body(), name);
  co_await createEngineVolume(site, std::move(definition));
}

}  // namespace storage
