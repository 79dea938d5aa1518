#include "overlay/model/engine_part.h"

#include <algorithm>
#include <map>

#include "base/json.h"
#include "cluster/catalog/network_record.h"

namespace overlay {
namespace {

constexpr const char* bridgeOption = "com.docker.network.bridge.name";
constexpr std::string_view bridgePrefix = "drv-b";
constexpr std::string_view tunnelPrefix = "drv-v";
constexpr size_t maxDeviceName = 15;  // IFNAMSIZ without its end

std::string gatewayModeOption(int bits) {
  return std::string("com.docker.network.bridge.gateway_mode_") + (bits == 32 ? "ipv4" : "ipv6");
}

std::string deviceName(std::string_view prefix, const Network& network) {
  return std::string(prefix) + network.id.substr(0, maxDeviceName - prefix.size());
}

// The node's first block as a subnet; nothing if it has none.
std::optional<Subnet> firstBlock(const Network& network, const cluster::NodeId& node) {
  const Subnet& subnet = network.pools.front().subnet;
  for (const auto& [block, owner] : network.blocks) {
    if (owner == node)
      return Subnet{subnet.at(uint64_t{block} << network.blockBits),
                    subnet.first.bits - network.blockBits};
  }
  return std::nullopt;
}

std::map<std::string, std::string> partOptions(const Network& network, EngineFirewall firewall) {
  std::map<std::string, std::string> options = network.options;
  options[bridgeOption] = bridgeName(network);
  options["com.docker.network.driver.mtu"] = std::to_string(network.mtu);
  for (int bits : {32, 128}) {
    std::string mode = gatewayMode(network, bits);
    if (firewall == EngineFirewall::nftables && (mode.empty() || mode == "nat"))
      options[gatewayModeOption(bits)] = "nat-unprotected";
  }
  return options;
}

}  // namespace

std::string bridgeName(const Network& network) {
  auto chosen = network.options.find(bridgeOption);
  return chosen == network.options.end() ? deviceName(bridgePrefix, network) : chosen->second;
}

std::string tunnelName(const Network& network) {
  return deviceName(tunnelPrefix, network);
}

bool isTunnelName(std::string_view device) {
  return device.size() == maxDeviceName && device.starts_with(tunnelPrefix);
}

bool isBridgeName(std::string_view device) {
  return device.size() == maxDeviceName && device.starts_with(bridgePrefix);
}

std::string gatewayMode(const Network& network, int bits) {
  auto mode = network.options.find(gatewayModeOption(bits));
  return mode == network.options.end() ? std::string() : mode->second;
}

bool allowsDirectRouting(const Network& network, int bits) {
  std::string mode = gatewayMode(network, bits);
  return mode == "routed" || mode == "nat-unprotected" ||
         network.options.contains("com.docker.network.bridge.trusted_host_interfaces");
}

EngineFirewall engineFirewall(std::string_view info) {
  const rapidjson::Document json = base::parseJson(info);
  const rapidjson::Value* backend = base::member(json, "FirewallBackend");
  bool isNftables = backend && base::text(*backend, "Driver").starts_with("nftables");
  return isNftables ? EngineFirewall::nftables : EngineFirewall::iptables;
}

std::string partRequest(const Network& network, const cluster::NodeId& node,
                        EngineFirewall firewall) {
  std::optional<Subnet> block = firstBlock(network, node);
  base::JsonWriter json;
  json.object().member("Name", network.name).member("CheckDuplicate", true);
  json.member("Driver", "bridge").member("EnableIPv6", network.ipv6);
  json.member("Internal", network.internal).member("Attachable", network.attachable);
  json.object("IPAM").member("Driver", "default").list("Config");
  for (const Pool& each : network.pools) {
    json.object().member("Subnet", each.subnet.text()).member("Gateway", each.gateway.text());
    if (block && each.subnet.first.bits == block->first.bits) json.member("IPRange", block->text());
    json.endObject();
  }
  json.endList().endObject().object("Options");
  for (const auto& [key, value] : partOptions(network, firewall)) json.member(key, value);
  json.endObject().object("Labels").member(catalog::networkPartLabel, network.id);
  return json.endObject().endObject().text();
}

std::string overlappingNetwork(std::string_view list, const Network& network) {
  const rapidjson::Document json = base::parseJson(list);
  for (const rapidjson::Value& each : base::elements(json)) {
    if (base::text(each, "Name") == network.name) continue;
    for (const rapidjson::Value& config : base::elements(base::child(each, "IPAM"), "Config")) {
      const std::optional<Subnet> subnet = Subnet::parse(base::text(config, "Subnet"));
      const auto overlaps = [&](const Pool& pool) { return pool.subnet.overlaps(*subnet); };
      if (subnet && std::ranges::any_of(network.pools, overlaps))
        return std::string(base::text(each, "Name"));
    }
  }
  return {};
}

}  // namespace overlay
