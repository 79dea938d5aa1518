#include "storage/jobs/inherited_protection.h"

#include <map>

#include "access/allowlist/inspections.h"
#include "labels/protected_label.h"
#include "storage/jobs/adoption.h"

namespace storage {
namespace {

enum class Protection { none, byDefinition, byLabel };

// Returns `none` if this node has the volume.
Protection protectionElsewhere(const catalog::Context& context, const std::string& name) {
  const std::string key = std::string(docker::recordsOf(docker::ObjectKind::volume)) + name;
  const catalog::Restrictions& restrictions = context.restrictions;
  Protection found = Protection::none;
  for (const cluster::NodeId& node : context.objects.holders(docker::ObjectKind::volume, name)) {
    if (node == context.nodes.self()) return Protection::none;
    const cluster::Record* record = context.records.find(node, key);
    if (!record || found == Protection::byLabel) continue;
    if (labels::hasProtectedLabel(base::parseJson(record->value)))
      found = Protection::byLabel;
    else if ((restrictions.hasNonAdmins || restrictions.hasDeployers) &&
             !allowlist::judgeVolume(record->value, restrictions.rules).isAllowed())
      found = Protection::byDefinition;
  }
  return found;
}

bool isPlain(const rapidjson::Value& definition) {
  const std::string_view driver = base::text(definition, "Driver");
  return (driver.empty() || driver == "local") && base::textMap(definition, "DriverOpts").empty();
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
  const Protection protection = protectionElsewhere(site.context, name);
  if (protection == Protection::none) co_return;
  std::string definition = labeledDefinition(request.body(), name);
  // A request with a driver or options defines the volume itself.
  if (protection == Protection::byDefinition && !isPlain(base::parseJson(definition))) co_return;
  co_await createEngineVolume(site, std::move(definition));
}

}  // namespace storage
