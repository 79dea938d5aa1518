// The allow-list for labels. The same rules apply to every kind of object, because labels pass from
// images to containers and from containers to services.

#include <algorithm>
#include <optional>
#include <set>

#include "allowlist/fields.h"
#include "docker/merge_json.h"
#include "docker/protection.h"
#include "labels/keys.h"
#include "labels/quantity.h"
#include "labels/storage_labels.h"
#include "labels/text.h"

namespace allowlist {
namespace {

constexpr std::string_view ownPrefix = "io.drover.";
constexpr std::string_view hostConfigLabel = "io.drover.host-config";
constexpr std::string_view sidekicksLabel = "io.drover.task.sidekicks";
constexpr size_t containerIdLength = 64;

// The documented labels of services, secrets, configs, networks and volumes, and those that
// droverd adds to a stack. labels/keys.h has those of containers.
constexpr std::string_view labelsOfOtherObjects =
    "io.drover.answered-by io.drover.network.scope io.drover.per-node io.drover.rebalance.after "
    "io.drover.rotate io.drover.route-to io.drover.scale.min io.drover.service.image-id "
    "io.drover.stopped "
    "io.drover.update.deadline io.drover.update.keep io.drover.upgrade.keep";

bool isDocumented(std::string_view key) {
  return labels::findKey(key, labels::Where::containerLabel) || labels::findStorageKey(key) ||
         isAmong(key, labelsOfOtherObjects);
}

bool isBookkeeping(std::string_view key, std::string_view lowerKey) {
  if (lowerKey.starts_with(ownPrefix)) return !isDocumented(key);
  return lowerKey == docker::protectionMarkLabel || lowerKey.starts_with("com.docker.swarm.task") ||
         lowerKey.starts_with("com.docker.swarm.service.") ||
         lowerKey.starts_with("com.docker.swarm.node.");
}

void refuseBookkeeping(Check& check, std::string_view lowerKey) {
  const std::string nearest =
      labels::nearestKey(lowerKey, ownPrefix, labels::Where::containerLabel);
  check.refuse(nearest.empty() ? "set this label, which is reserved for drover"
                               : "set this unknown label (did you mean " + nearest + "?)");
}

// The containers of a task refer to each other by these names.
std::set<std::string_view> namesInTask(const std::map<std::string, std::string>& given) {
  const auto label = given.find(std::string(sidekicksLabel));
  if (label == given.end()) return {};
  std::set<std::string_view> names{"main"};
  if (const auto sidekicks = docker::jsonMembers(label->second)) {
    for (const docker::JsonMember& each : *sidekicks) names.insert(each.name);
  }
  return names;
}

void checkSidekicks(Check& check, std::string_view value) {
  const std::optional<std::vector<docker::JsonMember>> sidekicks = docker::jsonMembers(value);
  if (!sidekicks) return check.invalid("must be a JSON object of create requests");
  for (const docker::JsonMember& each : *sidekicks) {
    const Check::Within within(check, each.name);
    check.read(each.value, containerShape());
  }
}

void checkNested(Check& check, std::string_view key, std::string_view value,
                 const std::map<std::string, std::string>& given) {
  std::vector<Reference>& references = check.references();
  const auto before = static_cast<std::ptrdiff_t>(references.size());
  if (key == hostConfigLabel) check.read(value, hostConfigShape());
  if (key == sidekicksLabel) checkSidekicks(check, value);
  const std::set<std::string_view> own = namesInTask(given);
  const auto isInTask = [&](const Reference& each) {
    return each.kind == Reference::Kind::container && own.contains(each.name);
  };
  references.erase(std::remove_if(references.begin() + before, references.end(), isInTask),
                   references.end());
}

void checkLabelValue(Check& check, std::string_view key, std::string_view value) {
  const bool isNew = !check.isStored();  // references matter only at creation
  if (isAmong(key, "io.drover.protected io.drover.system io.rancher.container.system")) {
    if (labels::parseBoolean(labels::trimmed(value)) != false) check.refuse("set this label");
  } else if (key == "io.drover.socket") {
    check.refuse("choose what a mounted Docker socket shows");
  } else if (key == "io.drover.external") {
    check.need("external", "point names to hosts outside the cluster");
  } else if (isNew && key == "io.drover.restore.from") {
    check.refer(Reference::Kind::volume, labels::trimmed(value.substr(0, value.find('@'))));
  } else if (isNew && (key == "io.drover.clone-of" || (key == "com.docker.compose.replace" &&
                                                       value.size() == containerIdLength))) {
    check.refer(Reference::Kind::container, value);
  } else {
    checkRouteLabel(check, key, value);
  }
}

bool namesProject(const std::map<std::string, std::string>& given) {
  for (const char* key : {"com.docker.stack.namespace", "com.docker.compose.project"}) {
    if (const auto found = given.find(key); found != given.end()) return !found->second.empty();
  }
  return false;
}

void checkLabelObject(Check& check, const rapidjson::Value& object) {
  std::map<std::string, std::string> given;
  for (const auto& each : object.GetObject()) {
    if (each.value.IsString()) given.emplace(base::asText(each.name), base::asText(each.value));
  }
  checkLabelMap(check, given);
}

}  // namespace

void checkLabelMap(Check& check, const std::map<std::string, std::string>& given) {
  for (const auto& [key, value] : given) {
    const Check::Within within(check, key);
    const std::string lowerKey = labels::lowered(key);
    if (isBookkeeping(key, lowerKey)) {
      if (!check.isStored()) refuseBookkeeping(check, lowerKey);
    } else if (value.empty()) {
      continue;
    } else if (key == hostConfigLabel || key == sidekicksLabel) {
      checkNested(check, key, value, given);
    } else if (lowerKey == "io.drover.snapshot.group") {
      // Outside of a project, the name could be that of a protected container's group.
      if (!check.isStored() && labels::trimmed(value) != "off" && !namesProject(given))
        check.refuse("join a snapshot group outside of a Compose project or stack");
    } else {
      checkLabelValue(check, lowerKey, value);
    }
  }
}

Shape labelsShape() {
  return shape::mapOf(shape::text(), checkLabelObject);
}

}  // namespace allowlist
