#include "orchestrator/create/container_clone.h"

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

}  // namespace orchestrator
