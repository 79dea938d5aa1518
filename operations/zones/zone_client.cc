#include "operations/zones/zone_client.h"

namespace zones {
namespace {

constexpr base::milliseconds providerLimit(120'000);

}  // namespace

std::optional<DnsServer> ZoneClient::primaryOf(const Zone& zone) const {
  const auto server = zone.account.options.find("server");
  if (zone.account.provider != "rfc2136" || server == zone.account.options.end())
    return std::nullopt;
  return DnsServer(loop_, server->second, parseTsigKey(programs_.secretOf(zone.account)));
}

base::Task<Listing> ZoneClient::list(Zone zone, std::set<std::string> names) {
  std::optional<DnsServer> primary = primaryOf(zone);
  if (primary) co_return co_await primary->list(zone.name, std::move(names));
  base::JsonWriter json;
  json.object().member("Zone", zone.name).members("Names", std::vector(names.begin(), names.end()));
  providers::Call call{zone.account, "list", json.endObject().text(), providerLimit};
  const rapidjson::Document response = co_await programs_.run(std::move(call));
  Listing listing;
  for (RecordSet& each : readRecords(response)) add(listing, std::move(each));
  co_return listing;
}

base::Task<> ZoneClient::apply(Zone zone, std::vector<Change> changes) {
  std::optional<DnsServer> primary = primaryOf(zone);
  if (primary) {
    co_await primary->apply(zone.name, std::move(changes));
    co_return;
  }
  base::JsonWriter json;
  json.object().member("Zone", zone.name).list("Changes");
  for (const Change& each : changes) {
    writeRecords(json.object(), "Before", each.before);
    writeRecords(json, "After", each.after);
    json.endObject();
  }
  providers::Call call{zone.account, "apply", json.endList().endObject().text(), providerLimit};
  co_await programs_.run(std::move(call));
}

}  // namespace zones
