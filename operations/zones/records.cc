#include "operations/zones/records.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/text.h"

namespace zones {

void add(Listing& listing, RecordSet set) {
  RecordSets& sets = listing[set.name];
  const auto same = std::ranges::find(sets, set.type, &RecordSet::type);
  if (same == sets.end()) {
    sets.push_back(std::move(set));
  } else {
    same->values.merge(set.values);
    same->isOutdated |= set.isOutdated;
  }
}

void applyTo(Listing& listing, const Change& change) {
  for (const RecordSet& each : change.before) std::erase(listing[each.name], each);
  for (const RecordSet& each : change.after) add(listing, each);
}

bool isInZone(std::string_view name, std::string_view zone) {
  return name == zone || (name.ends_with(zone) && name[name.size() - zone.size() - 1] == '.');
}

void writeRecords(base::JsonWriter& json, const char* member, const RecordSets& sets) {
  json.list(member);
  for (const RecordSet& each : sets) {
    json.object().member("Name", each.name).member("Type", each.type).member("TTL", each.ttl);
    json.members("Values", std::vector(each.values.begin(), each.values.end()));
    if (each.isOutdated) json.member("Outdated", true);
    json.endObject();
  }
  json.endList();
}

RecordSets readRecords(const rapidjson::Value& object) {
  if (!base::child(object, "Records").IsArray())
    throw base::ApiError(502, "the provider's response has no list Records");
  RecordSets sets;
  for (const rapidjson::Value& each : base::elements(object, "Records")) {
    const std::vector<std::string> values = base::texts(each, "Values");
    RecordSet set{base::lowered(base::text(each, "Name")),
                  std::string(base::text(each, "Type")),
                  static_cast<uint32_t>(base::number(each, "TTL")),
                  {values.begin(), values.end()},
                  base::child(each, "Outdated").IsTrue()};
    if (set.name.ends_with('.')) set.name.pop_back();
    if (set.name.empty() || set.type.empty() || values.empty())
      throw base::ApiError(502, "a record of the provider lacks Name, Type or Values");
    sets.push_back(std::move(set));
  }
  return sets;
}

}  // namespace zones
