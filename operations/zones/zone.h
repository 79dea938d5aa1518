#pragma once

// A zone as users configure it, and its status as the leader reports it. Both are cluster objects
// with the zone's ID. Pure.

#include <optional>

#include "cluster/catalog/object_kind.h"
#include "operations/providers/protocol.h"
#include "operations/zones/records.h"

namespace zones {

struct Zone {
  std::string id, name, createdAt;
  providers::Account account;
  uint32_t ttl = 60;
  bool isPrivate = false;  // private addresses are published
  std::string target;      // of CNAME records; empty for A and AAAA records
  uint64_t serial = 1;     // grows with each update and each request for a sync
  bool isPurging = false;  // the leader deletes its records, and then the zone
};

struct NameEntry {
  std::string name;
  std::string state;  // published, pending, conflict, withheld or expiring
  std::string message = {};
  std::set<std::string> sources = {};
  RecordSets records = {};
  bool operator==(const NameEntry&) const = default;
};

struct ZoneStatus {
  uint64_t serial = 0;  // of the zone that it describes
  std::string error;
  bool keepsFailing = false;
  int64_t syncedAt = 0;  // seconds since 1970
  std::vector<NameEntry> names;
  bool operator==(const ZoneStatus&) const = default;
};

// Replaces the fields that are given. Throws base::ApiError with status 400.
void changeZone(const api::ZoneSpec& given, Zone& zone);
// Returns a zone's name as it is stored.
std::string canonicalName(std::string_view name);

std::string_view stateOf(const Zone& zone, const ZoneStatus& status);
api::Zone shownZone(const Zone& zone, const ZoneStatus& status);
// Returns a list of api::ZoneName, which is also how a status stores them.
std::string namesJson(const std::vector<NameEntry>& names);

std::string encodeZone(const Zone& zone);
std::optional<Zone> decodeZone(std::string_view id, const cluster::ObjectVersion& stored);
std::string encodeStatus(const ZoneStatus& status);
std::optional<ZoneStatus> decodeStatus(std::string_view id, const cluster::ObjectVersion& stored);

inline constexpr catalog::ObjectKind<Zone> zoneKind{"zone/", decodeZone, encodeZone};
inline constexpr catalog::ObjectKind<ZoneStatus> statusKind{"zone-status/", decodeStatus,
                                                            encodeStatus};

}  // namespace zones
