#include "docker/drawn_address.h"

#include <optional>

#include "docker/driver_marks.h"
#include "docker/merge_json.h"

namespace docker {
namespace {

constexpr std::string_view mark = "io.drover.address";
constexpr std::string_view markV4 = "v4", markV6 = "v6", markBoth = "v4 and v6";

// The addresses that the client asked for; there may be none.
std::string askedOf(const JsonObject& addresses, std::string_view drawn) {
  std::string kept;
  for (const JsonMember& each : addresses.members()) {
    if ((each.name == "IPv4Address" && drawn != markV6) ||
        (each.name == "IPv6Address" && drawn != markV4))
      continue;
    kept.append(kept.empty() ? "{\"" : ",\"").append(each.name).append("\":").append(each.value);
  }
  return kept.empty() ? std::string("null") : kept + "}";
}

}  // namespace

std::string withAddress(std::string_view endpoint, const std::string& v4, const std::string& v6) {
  std::optional<JsonObject> json = parseEndpoint(endpoint);
  std::optional<JsonObject> addresses =
      json ? parseEndpoint(json->find("IPAMConfig")) : std::nullopt;
  if (!addresses) return std::string(endpoint);
  addresses->set("IPv4Address", jsonString(v4));
  if (!v6.empty()) addresses->set("IPv6Address", jsonString(v6));
  json->set("IPAMConfig", addresses->text());
  return json->text();
}

std::string withDrawnAddress(std::string_view endpoint, const std::string& v4,
                             const std::string& v6) {
  std::string given = withAddress(endpoint, v4, v6);
  std::optional<JsonObject> json = parseEndpoint(given);
  if (!json) return std::string(endpoint);
  json->set("DriverOpts", withMark(*json, mark, v6.empty() ? markV4 : markBoth));
  return json->text();
}

std::string withDrawnV6(std::string_view endpoint, const std::string& v4, const std::string& v6) {
  const std::string given = withAddress(endpoint, v4, v6);
  std::optional<JsonObject> json = parseEndpoint(given);
  if (!json) return std::string(endpoint);
  json->set("DriverOpts", withMark(*json, mark, markV6));
  return json->text();
}

std::string withMac(std::string_view endpoint, const std::string& mac) {
  std::optional<JsonObject> json = parseEndpoint(endpoint);
  std::string_view given = json ? json->find("MacAddress") : std::string_view();
  bool hasOne = !given.empty() && given != "null" && given != "\"\"";
  if (!json || hasOne) return std::string(endpoint);
  json->set("MacAddress", jsonString(mac));
  return json->text();
}

std::string withoutMac(std::string_view endpoint) {
  std::optional<JsonObject> json = parseEndpoint(endpoint);
  if (!json) return std::string(endpoint);
  json->set("MacAddress", jsonString(""));
  return json->text();
}

std::string withoutDrawnAddress(std::string_view endpoint) {
  bool mayHave = endpoint.find(mark) != endpoint.npos;
  std::optional<JsonObject> json = mayHave ? JsonObject::parse(endpoint) : std::nullopt;
  std::string drawn = json ? markOf(*json, mark) : std::string();
  if (drawn.empty()) return std::string(endpoint);
  if (std::optional<JsonObject> addresses = JsonObject::parse(json->find("IPAMConfig")))
    json->set("IPAMConfig", askedOf(*addresses, drawn));
  json->set("DriverOpts", withoutMarks(*json, {mark}));
  return json->text();
}

}  // namespace docker
