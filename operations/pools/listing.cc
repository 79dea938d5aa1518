#include "operations/pools/listing.h"

#include <algorithm>

#include "base/utf8.h"
#include "labels/text.h"

namespace pools {

std::string shortText(const rapidjson::Value& object, const char* name) {
  const std::string_view text = base::text(object, name);
  return std::string(text.size() <= 256 && base::isText(text) && !labels::hasControls(text) ? text
                                                                                            : "");
}

std::optional<Listing> readListing(const Pool& pool, const rapidjson::Value& response) {
  constexpr size_t maxStrays = 10;
  if (!base::child(response, "Instances").IsArray()) return std::nullopt;
  Listing listing;
  std::set<std::string> live;
  for (const rapidjson::Value& each : base::elements(response, "Instances")) {
    const std::string name = shortText(each, "Name");
    if (name.empty()) return std::nullopt;
    const Instance* known = pool.find(name);
    if (base::text(each, "Status") != "terminated") {
      live.insert(name);
    } else if (known && known->phase != Phase::creating &&
               (known->providerId.empty() || known->providerId == base::text(each, "ID"))) {
      listing.terminated.insert(name);
    }
  }
  for (const std::string& name : live) {
    listing.terminated.erase(name);
    if (!pool.find(name) && listing.strays.size() < maxStrays) listing.strays.push_back(name);
  }
  return listing;
}

}  // namespace pools
