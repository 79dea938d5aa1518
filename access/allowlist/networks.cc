// The allow-list for networks, endpoints and published ports.

#include <algorithm>
#include <optional>

#include "access/allowlist/exceptions.h"
#include "access/allowlist/fields.h"
#include "base/size.h"
#include "docker/short_id.h"
#include "labels/text.h"

namespace allowlist {
namespace {

constexpr uint16_t sshPort = 22;

// A port, a range, or nothing for a port that the engine chooses.
void checkHostPort(Check& check, const rapidjson::Value& given) {
  const std::string_view text = base::asText(given);
  if (text.empty()) return;
  const size_t dash = text.find('-');
  const std::optional<uint64_t> first = base::parseCount(text.substr(0, dash));
  const std::optional<uint64_t> last =
      dash == text.npos ? first : base::parseCount(text.substr(dash + 1));
  if (!first || !last || *first > *last || *last > UINT16_MAX)
    return check.invalid(labels::shown(text) + " is not a port or a range of ports");
  checkHostPorts(check, *first, *last);
}

void checkHostIp(Check& check, const rapidjson::Value& given) {
  // droverd adds an address from the node's label io.drover.publish-ips.
  const std::string_view address = base::asText(given);
  if (address.empty() || check.isStored()) return;
  const auto has = [&](std::string_view subnet) { return isInSubnet(address, subnet); };
  if (has("0.0.0.0") || has("::") || has("127.0.0.0/8") || has("::1")) return;
  if (std::ranges::none_of(check.rules().nodeAddresses, has))
    check.refuse("publish ports on " + labels::shown(address) + ", which is not a node's address");
}

// The engine adds a route for the subnet, which could capture traffic of the host.
void checkSubnet(Check& check, const rapidjson::Value& given) {
  const std::string subnet(base::asText(given));
  const std::vector<std::string>& pools = check.rules().networkPools;
  const auto has = [&](const std::string& pool) { return isInSubnet(subnet, pool); };
  if (subnet.empty() || std::ranges::any_of(pools, has)) return;
  check.need("subnet=" + subnet,
             "use the subnet " + subnet + ", which is outside of " +
                 (pools.empty() ? "network_pool" : labels::alternatives(pools)));
}

void checkNetworkDriver(Check& check, const rapidjson::Value& given) {
  const std::string_view driver = base::asText(given);
  if (!driver.empty() && !isAmong(driver, "bridge overlay"))
    check.refuse("use the network driver " + labels::shown(driver));
}

void checkIpamDriver(Check& check, const rapidjson::Value& given) {
  const std::string_view driver = base::asText(given);
  if (!driver.empty() && driver != "default")
    check.refuse("use the IPAM driver " + labels::shown(driver));
}

void checkNetworkOptions(Check& check, const rapidjson::Value& options) {
  for (const auto& each : options.GetObject()) {
    const std::string_view name = base::asText(each.name);
    const Check::Within within(check, name);
    if (name == "encrypted") {
      const std::string_view value = each.value.IsString() ? base::asText(each.value) : "";
      if (!value.empty() && !isAmong(value, "true 1")) check.refuse("turn off encryption");
    } else if (!isAmong(name,
                        "com.docker.network.driver.mtu com.docker.network.bridge.enable_icc "
                        "com.docker.network.enable_ipv4 com.docker.network.enable_ipv6")) {
      check.refuse("set this network option");
    }
  }
}

}  // namespace

void checkHostPorts(Check& check, uint64_t first, uint64_t last) {
  const std::set<uint16_t>& reserved = check.rules().reservedPorts;
  if (first <= sshPort && sshPort <= last) return check.refuse("use port 22, which is for SSH");
  const auto taken = reserved.lower_bound(static_cast<uint16_t>(std::max<uint64_t>(first, 1)));
  if (taken != reserved.end() && *taken <= last)
    check.refuse("use port " + std::to_string(*taken) + ", which droverd uses");
}

void checkNetworkName(Check& check, std::string_view name) {
  if (name.empty() || isAmong(name, "default bridge none")) return;
  if (name == "host" || name.ends_with("/host"))
    return check.need("network=host", "use the host's network");
  if (name.starts_with("container:"))
    return check.refer(Reference::Kind::container, name.substr(name.find(':') + 1));
  if (!hasException(check.rules(), "network=" + std::string(name)))
    check.refer(Reference::Kind::network, name);
}

// An existing container must not become protected when some ID begins with a link's name, such as
// "db". A leading slash makes the reference mean only a name.
void referToLinked(Check& check, std::string_view name) {
  if (name.starts_with('/')) name.remove_prefix(1);
  const bool isName = check.isStored() && name.size() < docker::shortIdSize && !name.empty();
  check.refer(Reference::Kind::container, std::string(isName ? "/" : "").append(name));
}

void checkLink(Check& check, const rapidjson::Value& link) {
  const std::string_view text = base::asText(link);
  referToLinked(check, text.substr(0, text.find(':')));
}

Shape portBindingsShape() {
  using namespace shape;
  return mapOf(listOf(object({{"HostIp", text(checkHostIp)}, {"HostPort", text(checkHostPort)}})));
}

Shape endpointShape() {
  using namespace shape;
  return object({
      {"Aliases", texts()},
      {"Links", texts(checkLink)},
      {"MacAddress", text()},
      {"GwPriority", number()},
      {"IPAMConfig", object({{"IPv4Address", text()}, {"IPv6Address", text()}})},
      // Clients echo these from an inspection. The engine prefers NetworkID to the network's name.
      {"NetworkID", dropped()},
      {"EndpointID", dropped()},
      {"Gateway", dropped()},
      {"IPAddress", dropped()},
      {"IPPrefixLen", dropped()},
      {"IPv6Gateway", dropped()},
      {"GlobalIPv6Address", dropped()},
      {"GlobalIPv6PrefixLen", dropped()},
      {"DNSNames", dropped()},
  });
}

Shape networkShape() {
  using namespace shape;
  const Shape pool = object({{"Subnet", text(checkSubnet)},
                             {"IPRange", text(checkSubnet)},
                             {"Gateway", text()},
                             {"AuxiliaryAddresses", mapOf(text())}});
  return object({
      {"Name", text()},
      {"Labels", labelsShape()},
      {"Internal", truth()},
      {"Attachable", truth()},
      {"EnableIPv4", truth()},
      {"EnableIPv6", truth()},
      {"CheckDuplicate", truth()},
      {"Scope", text()},
      {"Driver", text(checkNetworkDriver)},
      {"IPAM", object({{"Driver", text(checkIpamDriver)}, {"Config", listOf(pool)}})},
      {"Options", mapOf(text(), checkNetworkOptions)},
  });
}

}  // namespace allowlist
