#include "proxy/merge/retiring_filter.h"

#include <algorithm>

#include "base/json.h"
#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/retiring_name.h"

namespace proxy {

bool hidesRetiring(const docker::FilteredQuery& query) {
  return std::ranges::any_of(query.values("label"), [](const std::string& each) {
    return each.starts_with("com.docker.compose.");
  });
}

bool isRetiringEntry(const docker::JsonObject& entry) {
  const std::string_view names = entry.find("Names");
  return names.contains(catalog::retiringMark) &&
         names.contains(
             catalog::retiringName("", docker::insideQuotes(entry.find("Id")).value_or("")) + '"');
}

std::string predecessorOf(const docker::JsonObject& entry) {
  const std::string_view names = entry.find("Names");
  if (!names.contains(".moving.")) return {};
  const rapidjson::Document json = base::parseJson(names);
  for (const rapidjson::Value& each : base::elements(json)) {
    if (!each.IsString()) continue;
    if (const auto moving = catalog::parseMovingName(each.GetString())) return moving->shortId;
  }
  return {};
}

std::string withoutRetiringEvents(std::string lines) {
  if (!lines.contains(catalog::retiringMark)) return lines;
  std::string kept;
  for (std::string_view rest = lines; !rest.empty();) {
    const std::string_view line = rest.substr(0, std::min(rest.find('\n'), rest.size() - 1) + 1);
    rest.remove_prefix(line.size());
    const rapidjson::Document event = base::parseJson(line);
    const rapidjson::Value& actor = base::child(event, "Actor");
    if (!catalog::parseRetiringName(base::text(base::child(actor, "Attributes"), "name"),
                                    base::text(actor, "ID")))
      kept += line;
  }
  return kept;
}

}  // namespace proxy
