// The allow-list for labels. The same rules apply to every kind of object, because labels pass from
// images to containers and from containers to services.

#include <algorithm>
#include <optional>
#include <set>

#include "access/allowlist/fields.h"
#include "base/text.h"
#include "docker/merge_json.h"
#include "docker/protection.h"
#include "labels/keys.h"
#include "labels/object_keys.h"
#include "labels/quantity.h"

namespace allowlist {
namespace {

constexpr std::string_view ownPrefix = "io.drover.";
constexpr std::string_view hostConfigLabel = "io.drover.host-config";
constexpr std::string_view sidekicksLabel = "io.drover.task.sidekicks";
constexpr size_t containerIdLength = 64;

// droverd adds these to the objects of a stack. They name nothing.
constexpr std::string_view labelsOfStacks = "io.drover.per-node io.drover.service.image-id";

bool isDocumented(std::string_view key) {
  return labels::findKey(key, labels::Where::containerLabel) || labels::findObjectKey(key) ||
         isAmong(key, labelsOfStacks);
}

bool isBookkeeping(std::string_view key, std::string_view lowerKey) {
  if (lowerKey.starts_with(ownPrefix)) return !isDocumented(key);
  return lowerKey == docker::protectionMarkLabel || lowerKey == docker::protectedTaskLabel ||
         lowerKey.starts_with("com.docker.swarm.task") ||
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
    const rapidjson::Document request = base::parseJson(check.read(each.value, containerShape()));
    for (const std::string& group : groupsOf(base::textMap(request, "Labels")))
      check.refer(Reference::Kind::group, group);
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
    return each.kind == Reference::Kind::container &&
           own.contains(std::string_view(each.name).substr(each.name.starts_with('/') ? 1 : 0));
  };
  references.erase(std::remove_if(references.begin() + before, references.end(), isInTask),
                   references.end());
}

void checkLabelValue(Check& check, std::string_view key, std::string_view value) {
  if (isAmong(key, "io.drover.protected io.drover.system io.rancher.container.system")) {
    if (labels::parseBoolean(base::trimmed(value)) != false) check.refuse("set this label");
  } else if (key == "io.drover.socket") {
    check.refuse("choose what a mounted Docker socket shows");
  } else if (key == "io.drover.external") {
    check.need("external", "point names to hosts outside the cluster");
  } else if (key == "com.docker.compose.replace" && value.size() == containerIdLength) {
    if (!check.isStored()) check.refer(Reference::Kind::container, value);
  } else {
    checkRouteLabel(check, key, value);
  }
}

bool namesProject(const std::map<std::string, std::string>& given) {
  for (const char* key : {"com.docker.stack.namespace", "com.docker.compose.project"}) {
    if (const auto found = given.find(key); found != given.end() && !found->second.empty())
      return true;
  }
  return false;
}

// References matter only at creation.
void checkTarget(Check& check, labels::Target target, std::string_view value,
                 const std::map<std::string, std::string>& given) {
  using enum labels::Target;
  if (check.isStored()) return;
  value = base::trimmed(value);
  switch (target) {
    case original:
      check.refer(Reference::Kind::container, value);
      return check.refer(Reference::Kind::service, value);
    case service:
      return check.refer(Reference::Kind::service, value.substr(0, value.find('=')));
    case volume:
      return check.refer(Reference::Kind::volume, base::trimmed(value.substr(0, value.find('@'))));
    case group:
      // Outside of a project, the name could be that of a protected container's group.
      if (value != "off" && !namesProject(given))
        check.refuse("join a snapshot group outside of a Compose project or stack");
      return;
    case route:    // checkRouteTargets() reads these labels together
    case request:  // checkNested()
    case undeclared:
    case none:
    case node:
    case setting:
    case neighbor:
    case sibling:
      return;
  }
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
  // A container's record holds 4,096 labels, and must not lose those of its author or project.
  constexpr size_t maxLabels = 1'000;
  if (given.size() > maxLabels && !check.isStored())
    return check.refuse("set more than 1000 labels");
  bool hasRoutes = false;
  for (const auto& [key, value] : given) {
    const Check::Within within(check, key);
    const std::string lowerKey = base::lowered(key);
    if (isBookkeeping(key, lowerKey)) {
      if (!check.isStored()) refuseBookkeeping(check, lowerKey);
      continue;
    }
    if (value.empty()) continue;
    const labels::Target target = labels::targetOf(lowerKey);
    hasRoutes = hasRoutes || target == labels::Target::route;
    if (target == labels::Target::request) checkNested(check, key, value, given);
    checkLabelValue(check, lowerKey, value);
    checkTarget(check, target, value, given);
  }
  if (hasRoutes && !check.isStored()) checkRouteTargets(check, given);
}

Shape labelsShape() {
  return shape::mapOf(shape::text(), checkLabelObject);
}

}  // namespace allowlist
