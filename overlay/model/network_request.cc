#include "overlay/model/network_request.h"

#include <algorithm>

#include "base/json.h"
#include "overlay/model/engine_part.h"

namespace overlay {
namespace {

using base::member;
using base::text;
using rapidjson::Value;
using Texts = std::map<std::string, std::string>;

// Nothing if one of them is no text.
std::optional<Texts> textsOf(const Value& object, const char* name) {
  Texts found;
  const Value* map = member(object, name);
  if (!map || map->IsNull()) return found;
  if (!map->IsObject()) return std::nullopt;
  for (const auto& each : map->GetObject()) {
    if (!each.value.IsString()) return std::nullopt;
    found.emplace(base::asText(each.name), base::asText(each.value));
  }
  return found;
}

std::optional<Pool> askedPool(const Value& config) {
  std::optional<Subnet> subnet = Subnet::parse(text(config, "Subnet"));
  std::string_view gateway = text(config, "Gateway"), range = text(config, "IPRange");
  std::optional<Texts> auxiliary = textsOf(config, "AuxiliaryAddresses");
  if (!subnet || !auxiliary || subnet->size() < 4) return std::nullopt;
  Pool pool{*subnet, subnet->at(1), Subnet::parse(range), {}};
  std::optional<Address> given = Address::parse(gateway);
  if (pool.range) pool.gateway = std::max(pool.gateway, pool.range->first);
  if (given) pool.gateway = *given;
  bool isSound = (gateway.empty() || given) && (range.empty() || pool.range) &&
                 subnet->contains(pool.gateway) && (!pool.range || subnet->contains(*pool.range));
  if (!isSound) return std::nullopt;
  for (const auto& [name, value] : *auxiliary) {
    std::optional<Address> address = Address::parse(value);
    if (!address || !subnet->contains(*address)) return std::nullopt;
    pool.auxiliary.emplace(name, *address);
  }
  return pool;
}

bool takeAskedPools(Network& network, const Value& request) {
  const Value* ipam = member(request, "IPAM");
  if (!ipam || ipam->IsNull()) return true;
  std::string_view driver = text(*ipam, "Driver");
  std::optional<Texts> options = textsOf(*ipam, "Options");
  const Value* config = member(*ipam, "Config");
  if ((!driver.empty() && driver != "default") || !options) return false;
  network.ipamOptions = std::move(*options);
  if (!config || config->IsNull()) return true;
  if (!config->IsArray()) return false;
  for (const Value& each : config->GetArray()) {
    // As engines do with one that names nothing.
    if (each.IsObject() && each.ObjectEmpty()) continue;
    std::optional<Pool> pool = askedPool(each);
    if (!pool || network.pool(pool->subnet.first.bits)) return false;
    bool isFirst = pool->subnet.first.bits == 32;
    network.pools.insert(isFirst ? network.pools.begin() : network.pools.end(), std::move(*pool));
  }
  return true;
}

}  // namespace

bool isPredefined(std::string_view name) {
  for (std::string_view each : {"bridge", "host", "none", "default"}) {
    if (name == each) return true;
  }
  return name.starts_with("container:");
}

std::optional<Network> askedNetwork(std::string_view body) {
  const rapidjson::Document request = base::parseJson(body);
  std::string_view driver = text(request, "Driver"), scope = text(request, "Scope");
  const Value* from = member(request, "ConfigFrom");
  Network network;
  network.name = text(request, "Name");
  std::optional<Texts> labels = textsOf(request, "Labels"), options = textsOf(request, "Options");
  bool isKnown = (driver.empty() || driver == "bridge" || driver == "overlay") &&
                 (!base::isTrue(request, "Ingress") || driver == "overlay") &&
                 !base::isTrue(request, "ConfigOnly") &&
                 (!from || text(*from, "Network").empty()) && labels && options &&
                 !network.name.empty() && !isPredefined(network.name);
  if (!isKnown) return std::nullopt;
  auto kept = labels->find(std::string(scopeLabel));
  if (kept != labels->end() && kept->second == "local") return std::nullopt;
  bool isOverlay = driver == "overlay";
  network.driver = isOverlay ? "overlay" : "bridge";
  network.scope = isOverlay || scope == "swarm" ? "swarm" : "local";
  const Value* ipv4 = member(request, "EnableIPv4");
  network.ipv4 = !ipv4 || !ipv4->IsFalse();
  network.ipv6 = base::isTrue(request, "EnableIPv6");
  network.internal = base::isTrue(request, "Internal");
  network.attachable = base::isTrue(request, "Attachable");
  network.ingress = base::isTrue(request, "Ingress");
  network.labels = std::move(*labels);
  network.options = std::move(*options);
  if (!takeAskedPools(network, request)) return std::nullopt;
  network.listsV6First = network.pools.size() == 1 && network.pool(128);
  return network;
}

std::string whyNotSpanning(const Network& network) {
  if (!network.ipv4) return "it has no IPv4 addresses";
  if (gatewayMode(network, 32) == "isolated" || gatewayMode(network, 128) == "isolated")
    return "the gateway mode isolated leaves no address for the cluster's DNS server";
  return {};
}

std::optional<bool> askedEncryption(const Network& network) {
  auto asked = network.options.find("encrypted");
  if (asked == network.options.end()) return std::nullopt;
  return asked->second != "false" && asked->second != "0";
}

}  // namespace overlay
