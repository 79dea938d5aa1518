#include "operations/diagnosis/nat_rules.h"

#include <algorithm>
#include <set>
#include <sstream>

#include "base/json.h"
#include "overlay/model/address.h"

namespace diagnosis {
namespace {

bool needsNat(const rapidjson::Value& network) {
  const auto option = [&network](const std::string& name) {
    const std::string key = "com.docker.network.bridge." + name;
    return base::text(base::child(network, "Options"), key.c_str());
  };
  // The engine reads a flag with Go's ParseBool, and refuses any other word.
  const bool isTurnedOff = option("enable_ip_masquerade").find_first_of("0fF") == 0;
  const std::string_view mode = option("gateway_mode_ipv4");
  return base::text(network, "Driver") == "bridge" && !base::isTrue(network, "Internal") &&
         !isTurnedOff && option("inhibit_ipv4").empty() &&
         (mode.empty() || mode.starts_with("nat"));
}

std::string bridgeOf(const rapidjson::Value& network) {
  const std::string_view named =
      base::text(base::child(network, "Options"), "com.docker.network.bridge.name");
  return named.empty() ? "br-" + std::string(base::text(network, "Id").substr(0, 12))
                       : std::string(named);
}

// Returns each subnet with its bridge. A network that is created again has a new bridge.
std::set<std::pair<std::string, std::string>> translatedSubnets(std::string_view rules) {
  std::set<std::pair<std::string, std::string>> subnets;
  std::istringstream lines{std::string(rules)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string command, chain, source, subnet, negation, output, bridge;
    words >> command >> chain >> source >> subnet >> negation >> output >> bridge;
    if (source == "-s" && output == "-o" &&
        (line.contains("-j MASQUERADE") || line.contains("-j SNAT")))
      subnets.emplace(subnet, bridge);
  }
  return subnets;
}

}  // namespace

std::vector<std::string> networksWithoutNat(std::string_view networks, std::string_view rules) {
  std::vector<std::string> names;
  const rapidjson::Document listed = base::parseJson(networks);
  if (!rules.contains("-N DOCKER\n") || !listed.IsArray()) return names;
  const auto translated = translatedSubnets(rules);
  for (const rapidjson::Value& network : listed.GetArray()) {
    for (const rapidjson::Value& pool : base::elements(base::child(network, "IPAM"), "Config")) {
      const std::optional<overlay::Subnet> subnet =
          overlay::Subnet::parse(base::text(pool, "Subnet"));
      if (needsNat(network) && subnet && subnet->first.bits == 32 &&
          !translated.contains({subnet->text(), bridgeOf(network)}))
        names.emplace_back(base::text(network, "Name"));
    }
  }
  std::ranges::sort(names);
  return names;
}

}  // namespace diagnosis
