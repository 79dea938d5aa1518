#include "operations/cleanup/ledger.h"

#include "base/json.h"

namespace cleanup {

std::string encodeLedger(const Ledger& ledger) {
  constexpr const char* origins[] = {"user", "copied", "pulled"};
  base::JsonWriter json;
  json.object().list("Images");
  for (const auto& [id, entry] : ledger) {
    json.object().member("ID", id).member("Origin", origins[static_cast<size_t>(entry.origin)]);
    json.members("Names", entry.names).member("LastUsed", entry.lastUsed);
    json.member("WasNeeded", entry.wasNeeded).endObject();
  }
  return json.endList().endObject().text();
}

Ledger decodeLedger(std::string_view text) {
  Ledger ledger;
  const rapidjson::Document json = base::parseJson(text);
  for (const rapidjson::Value& each : base::elements(json, "Images")) {
    const std::string_view origin = base::text(each, "Origin");
    const auto lastUsed = static_cast<int64_t>(base::number(each, "LastUsed"));
    if (lastUsed <= 0) continue;
    ledger[std::string(base::text(each, "ID"))] = {origin == "copied"   ? Origin::copied
                                                   : origin == "pulled" ? Origin::pulled
                                                                        : Origin::user,
                                                   base::texts(each, "Names"), lastUsed,
                                                   base::isTrue(each, "WasNeeded")};
  }
  return ledger;
}

}  // namespace cleanup
