#include "operations/zones/zone.h"

#include <algorithm>

#include "base/api_error.h"
#include "labels/external_dns.h"
#include "labels/text.h"
#include "overlay/model/address.h"

namespace zones {
namespace {

constexpr uint64_t maxTtl = 86'400;

std::string hostNameIn(const std::string& text, const std::string& what) {
  const std::optional<std::string> name = labels::parseDnsName(text);
  if (!name || name->starts_with('*') || overlay::Address::parse(*name))
    throw base::ApiError(400, "invalid " + what + " " + labels::shown(text) +
                                  "; use a DNS name such as example.com, in ASCII or Punycode");
  return *name;
}

}  // namespace

void changeZone(const api::ZoneSpec& given, Zone& zone) {
  if (zone.name.empty()) zone.name = hostNameIn(given.name.value_or(""), "zone name");
  if (given.name && hostNameIn(*given.name, "zone name") != zone.name)
    throw base::ApiError(400, "a zone cannot be renamed");
  if (given.ttl && (*given.ttl == 0 || *given.ttl > maxTtl))
    throw base::ApiError(400, "the TTL must be from 1 to 86400 seconds");
  zone.ttl = static_cast<uint32_t>(given.ttl.value_or(zone.ttl));
  zone.isPrivate = given.isPrivate.value_or(zone.isPrivate);
  if (given.target) zone.target = given.target->empty() ? "" : hostNameIn(*given.target, "target");
  providers::changeAccount(given, zone.account);
}

std::string canonicalName(std::string_view name) {
  return labels::parseDnsName(name).value_or(std::string(name));
}

std::string_view stateOf(const Zone& zone, const ZoneStatus& status) {
  if (zone.isPurging) return "removing";
  if (status.serial != zone.serial) return "pending";
  if (!status.error.empty()) return "failing";
  return std::ranges::count(status.names, "pending", &NameEntry::state) ? "pending" : "synced";
}

api::Zone shownZone(const Zone& zone, const ZoneStatus& status) {
  api::Zone shown;
  static_cast<api::ProviderAccount&>(shown) = providers::shownAccount(zone.account);
  shown.id = zone.id;
  shown.name = zone.name;
  shown.ttl = zone.ttl;
  shown.isPrivate = zone.isPrivate;
  shown.target = zone.target;
  shown.createdAt = zone.createdAt;
  shown.state = stateOf(zone, status);
  shown.message = status.error;
  shown.syncedAt = status.syncedAt;
  shown.names = status.names.size();
  shown.conflicts = std::ranges::count(status.names, "conflict", &NameEntry::state);
  return shown;
}

std::string namesJson(const std::vector<NameEntry>& names) {
  base::JsonWriter json;
  json.list();
  for (const NameEntry& each : names) {
    json.object().member("Name", each.name).member("State", each.state);
    json.member("Message", each.message);
    json.members("Sources", std::vector(each.sources.begin(), each.sources.end()));
    writeRecords(json, "Records", each.records);
    json.endObject();
  }
  return json.endList().text();
}

std::string encodeZone(const Zone& zone) {
  base::JsonWriter json;
  providers::writeAccount(json.object().member("Name", zone.name), zone.account);
  json.member("TTL", zone.ttl).member("Private", zone.isPrivate).member("Target", zone.target);
  json.member("CreatedAt", zone.createdAt);
  return json.member("Serial", zone.serial).member("Purging", zone.isPurging).endObject().text();
}

std::optional<Zone> decodeZone(std::string_view id, const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  const auto text = [&json](const char* name) { return std::string(base::text(json, name)); };
  if (text("Name").empty()) return std::nullopt;
  return Zone{std::string(id),
              text("Name"),
              text("CreatedAt"),
              {text("Provider"), base::textMap(json, "Options"), text("Secret")},
              static_cast<uint32_t>(base::number(json, "TTL")),
              base::isTrue(json, "Private"),
              text("Target"),
              base::number(json, "Serial"),
              base::isTrue(json, "Purging")};
}

std::string encodeStatus(const ZoneStatus& status) {
  base::JsonWriter json;
  json.object().member("Serial", status.serial).member("Error", status.error);
  json.member("KeepsFailing", status.keepsFailing).member("SyncedAt", status.syncedAt);
  return json.raw("Names", namesJson(status.names)).endObject().text();
}

std::optional<ZoneStatus> decodeStatus(std::string_view, const cluster::ObjectVersion& stored) {
  const rapidjson::Document json = base::parseJson(stored.value);
  ZoneStatus status{base::number(json, "Serial"),
                    std::string(base::text(json, "Error")),
                    base::isTrue(json, "KeepsFailing"),
                    static_cast<int64_t>(base::number(json, "SyncedAt")),
                    {}};
  try {
    for (const rapidjson::Value& each : base::elements(json, "Names")) {
      const std::vector<std::string> sources = base::texts(each, "Sources");
      status.names.push_back({std::string(base::text(each, "Name")),
                              std::string(base::text(each, "State")),
                              std::string(base::text(each, "Message")),
                              {sources.begin(), sources.end()},
                              readRecords(each)});
    }
  } catch (const base::ApiError&) {
    return std::nullopt;
  }
  return status;
}

}  // namespace zones
