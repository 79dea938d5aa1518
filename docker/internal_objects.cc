#include "docker/internal_objects.h"

#include <algorithm>

#include "base/json.h"

namespace docker {

bool isInternal(std::string_view json) {
  if (!json.contains(internalPrefix)) return false;
  const rapidjson::Document object = base::parseJson(json);
  // An archive can add a reserved tag to any image.
  const std::vector<std::string> tags = base::texts(object, "RepoTags");
  if (!tags.empty()) return std::ranges::all_of(tags, isInternalName);
  if (std::ranges::any_of(base::texts(object, "Names"), isInternalName)) return true;
  const rapidjson::Value& actor = base::child(object, "Actor");
  return isInternalName(base::text(object, "Name")) || isInternalName(base::text(actor, "ID")) ||
         isInternalName(base::text(base::child(actor, "Attributes"), "name"));
}

}  // namespace docker
