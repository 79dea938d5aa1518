#include "docker/internal_objects.h"

#include "base/json.h"

namespace docker {

bool isInternal(std::string_view json) {
  if (json.find(internalPrefix) == json.npos) return false;
  const rapidjson::Document object = base::parseJson(json);
  for (const char* list : {"Names", "RepoTags"}) {
    for (const std::string& each : base::texts(object, list)) {
      if (isInternalName(each)) return true;
    }
  }
  const rapidjson::Value& actor = base::child(object, "Actor");
  return isInternalName(base::text(object, "Name")) || isInternalName(base::text(actor, "ID")) ||
         isInternalName(base::text(base::child(actor, "Attributes"), "name"));
}

}  // namespace docker
