#include "proxy/merge/image_ids.h"

namespace proxy {

std::string withShownImageIds(std::string json, std::string_view member,
                              const catalog::ShownImageIds& ids) {
  if (ids.empty()) return json;
  // Inside a string these quotes would be escaped.
  const std::string name = "\"" + std::string(member) + "\":\"";
  for (size_t at = json.find(name); at != std::string::npos; at = json.find(name, at)) {
    at += name.size();
    std::string_view id = std::string_view(json).substr(at, json.find('"', at) - at);
    if (auto shown = ids.find(id); shown != ids.end()) json.replace(at, id.size(), shown->second);
  }
  return json;
}

}  // namespace proxy
