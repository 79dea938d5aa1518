#include "workloads/orchestrator/create/container_clone.h"

#include "access/allowlist/containers.h"
#include "base/merge_patch.h"
#include "docker/create_request.h"
#include "labels/routes.h"

namespace orchestrator {
namespace {

// The patch that sets a clone apart from its original.
std::string differences(const docker::CreateRequest& original, const std::string& name) {
  base::JsonWriter json;
  json.object().raw("MacAddress", "null").raw("Hostname", "null");
  json.object("HostConfig").raw("PortBindings", "null").endObject();
  json.object("NetworkingConfig").object("EndpointsConfig");
  for (const auto& [network, settings] : original.endpoints())
    json.object(network).raw("Aliases", "null").raw("IPAMConfig", "null").endObject();
  json.endObject().endObject().object("Labels");
  std::string first = name;  // a clone of a clone has the same routes
  for (const auto& [key, value] : original.labels()) {
    if (key == labels::cloneLabel) first = value;
    if (key == "com.docker.compose.oneoff") json.member(key, "True");
    if (key == "com.docker.compose.replace") json.raw(key, "null");
  }
  return json.member(labels::cloneLabel, first).endObject().endObject().text();
}

}  // namespace

std::optional<std::string> cloneRequest(std::string_view spec, const std::string& name,
                                        std::string_view changes) {
  rapidjson::Document request = base::parseJson(spec);
  const rapidjson::Document asked = base::parseJson(changes);
  if (!request.IsObject() || !asked.IsObject()) return std::nullopt;
  const rapidjson::Document apart = base::parseJson(differences(docker::CreateRequest(spec), name));
  base::mergePatch(request, apart, request.GetAllocator());
  base::mergePatch(request, asked, request.GetAllocator());
  base::JsonWriter json;
  return json.value(request).text();
}

std::string withoutAdditions(std::string_view spec, const allowlist::Rules& rules) {
  rapidjson::Document request = base::parseJson(spec);
  base::JsonWriter patch;
  patch.object();
  for (const char* part : {"Labels", "HostConfig"}) {
    const rapidjson::Value& members = base::child(request, part);
    if (!members.IsObject()) continue;
    patch.object(part);
    for (const auto& each : members.GetObject()) {
      base::JsonWriter alone;
      alone.object().object(part).member(base::asText(each.name), each.value).endObject();
      if (!allowlist::checkContainer(alone.endObject().text(), rules).isAllowed())
        patch.raw(base::asText(each.name), "null");
    }
    patch.endObject();
  }
  base::mergePatch(request, base::parseJson(patch.endObject().text()), request.GetAllocator());
  return base::JsonWriter().value(request).text();
}

}  // namespace orchestrator
