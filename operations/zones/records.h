#pragma once

// DNS records, and their JSON form in the API and in docs/reference/providers.md. Pure.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"

namespace zones {

// The value of a record that drover cannot express, and never changes.
inline constexpr const char* foreignValue = "(foreign)";

struct RecordSet {
  std::string name, type;
  uint32_t ttl = 0;  // 0 in a listing if the service chooses it or does not report it
  std::set<std::string> values = {};
  bool isOutdated = false;  // the provider has to write it again to apply its options
  bool operator==(const RecordSet&) const = default;
};
using RecordSets = std::vector<RecordSet>;
using Listing = std::map<std::string, RecordSets>;  // by name

// Replaces the sets of one name and of its ownership record.
struct Change {
  RecordSets before, after;
};

// Merges it with the set of the same name and type.
void add(Listing& listing, RecordSet set);
// Makes the listing show the change.
void applyTo(Listing& listing, const Change& change);

bool isInZone(std::string_view name, std::string_view zone);

void writeRecords(base::JsonWriter& json, const char* member, const RecordSets& sets);
// Throws base::ApiError unless the member Records is a list of record sets.
RecordSets readRecords(const rapidjson::Value& object);

}  // namespace zones
