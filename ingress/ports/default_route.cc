#include "ingress/ports/default_route.h"

#include <arpa/inet.h>

#include <fstream>
#include <sstream>
#include <string>

#include "base/json.h"

namespace ingress {

std::optional<overlay::Address> defaultGatewayIn(std::string_view table) {
  std::istringstream lines{std::string(table)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    std::string device, ignored;
    uint32_t destination = 0, gateway = 0, mask = 0;
    fields >> device >> std::hex >> destination >> gateway >> ignored >> ignored >> ignored >>
        ignored >> mask;
    if (!fields || mask != 0 || gateway == 0) continue;
    overlay::Address address;
    address.bits = 32;
    address.number = ntohl(gateway);
    return address;
  }
  return std::nullopt;
}

std::optional<overlay::Address> defaultGatewayOf(int64_t process) {
  std::ostringstream table;
  table << std::ifstream("/proc/" + std::to_string(process) + "/net/route").rdbuf();
  return defaultGatewayIn(table.view());
}

std::optional<overlay::Address> addressBehind(const overlay::Address& gateway,
                                              std::string_view inspection) {
  const rapidjson::Document json = base::parseJson(inspection);
  const rapidjson::Value* settings = base::member(json, "NetworkSettings");
  const rapidjson::Value* networks = settings ? base::member(*settings, "Networks") : nullptr;
  if (!networks || !networks->IsObject()) return std::nullopt;
  for (const auto& each : networks->GetObject()) {
    if (overlay::Address::parse(base::text(each.value, "Gateway")) == gateway)
      return overlay::Address::parse(base::text(each.value, "IPAddress"));
  }
  return std::nullopt;
}

}  // namespace ingress
