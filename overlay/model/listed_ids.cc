#include "overlay/model/listed_ids.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "docker/merge_json.h"

namespace overlay {
namespace {

bool isOfProject(std::string_view container, const std::string& project) {
  if (project.empty()) return false;
  const rapidjson::Document json = base::parseJson(container);
  return base::text(base::child(json, "Labels"), composeProjectLabel) == project;
}

}  // namespace

std::string withListedNetworkIds(std::string list, const ListedIds& ids) {
  if (ids.empty()) return list;
  constexpr std::string_view key = R"("NetworkID":")";
  // The replacements keep the length, so the views stay valid.
  for (std::string_view entry :
       docker::jsonElements(list).value_or(std::vector<std::string_view>())) {
    const size_t networks = entry.find(R"("NetworkSettings":{)");
    for (size_t at = entry.find(key, networks); at != entry.npos; at = entry.find(key, at)) {
      at += key.size();
      const std::string_view id = entry.substr(at, entry.find('"', at) - at);
      const auto listed = ids.find(id);
      if (listed == ids.end() || listed->second.id.size() != id.size() ||
          isOfProject(entry, listed->second.project))
        continue;
      std::ranges::copy(listed->second.id, list.begin() + (id.data() - list.data()));
    }
  }
  return list;
}

}  // namespace overlay
