#include "proxy/guard/response_blanking.h"

#include "access/allowlist/blanking.h"
#include "docker/merge_json.h"

namespace proxy {
namespace {

std::string idIn(const docker::JsonObject& object, std::string_view member) {
  return std::string(docker::insideQuotes(object.find(member)).value_or(""));
}

// Returns the object whose protection decides about this inspection.
Dependency inspectedObject(GuardedRoute::Secrets secrets, const docker::JsonObject& object) {
  if (secrets == GuardedRoute::Secrets::ofContainer)
    return {Dependency::Kind::containerId, idIn(object, "Id")};
  if (secrets == GuardedRoute::Secrets::ofConfigs)
    return {Dependency::Kind::config, idIn(object, "ID")};
  const std::string service = idIn(object, "ServiceID");
  return {Dependency::Kind::service, service.empty() ? idIn(object, "ID") : service};
}

// `object` is an unprotected service, or one of its tasks.
std::string withoutEarlierSpecs(const ProtectionCheck& protection, docker::JsonObject object) {
  const std::string id = idIn(object, "ID"), service = idIn(object, "ServiceID");
  const std::string_view inspection = object.original();
  if (!service.empty())
    return protection.hidesTask(service, id) ? allowlist::blanked(inspection)
                                             : std::string(inspection);
  if (object.find("PreviousSpec").empty() || !protection.hidesPreviousSpec(id))
    return std::string(inspection);
  const std::string blanked = allowlist::blanked(inspection);
  object.set("PreviousSpec", std::string(docker::JsonObject::parse(blanked)->find("PreviousSpec")));
  return object.text();
}

base::Task<std::string> blankedIfProtected(ProtectionCheck& protection,
                                           ProtectionCheck::Search& search,
                                           GuardedRoute::Secrets secrets, std::string inspection) {
  const std::optional<docker::JsonObject> parsed = docker::JsonObject::parse(inspection);
  const Dependency object = parsed ? inspectedObject(secrets, *parsed) : Dependency();
  bool isProtected = true;
  try {
    if (!object.name.empty()) {
      base::Task<std::string> question = object.kind == Dependency::Kind::containerId
                                             ? protection.whyContainer(object.name)
                                             : protection.why(object, search);
      const std::string why = co_await std::move(question);
      isProtected = !why.empty();
    }
  } catch (const base::ApiError&) {
    isProtected = true;  // the container is gone, or a node does not respond
  }
  if (isProtected) co_return allowlist::blanked(inspection);
  if (object.kind == Dependency::Kind::service) co_return withoutEarlierSpecs(protection, *parsed);
  co_return std::move(inspection);
}

}  // namespace

base::Task<std::string> blankedResponse(ProtectionCheck& protection, catalog::Role role,
                                        GuardedRoute::Secrets secrets, std::string body) {
  // Only an admin can set the options of a volume or the annotations of a container, and those may
  // hold a password. Lists without them are passed on unparsed.
  const bool isList =
      secrets == GuardedRoute::Secrets::inLabels || secrets == GuardedRoute::Secrets::ofVolumes;
  if (isList && !body.contains(R"("Options":{")") && !body.contains(R"("Annotations":{")"))
    co_return allowlist::withBlankedLabels(std::move(body));
  if (isList || role < catalog::Role::member) co_return allowlist::blanked(body) + "\n";
  if (secrets == GuardedRoute::Secrets::ofImage) co_return body;
  ProtectionCheck::Search search{.asksEngines = false};
  const std::optional<std::vector<std::string_view>> list = docker::jsonElements(body);
  if (!list) co_return co_await blankedIfProtected(protection, search, secrets, std::move(body));
  std::string shown = "[";
  for (const std::string_view each : *list) {
    const std::string one =
        co_await blankedIfProtected(protection, search, secrets, std::string(each));
    shown.append(shown.size() > 1 ? "," : "").append(one);
  }
  co_return shown + "]\n";
}

}  // namespace proxy
