#include "overlay/model/network.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/json.h"

namespace overlay {
namespace {

using base::member;
using base::text;
using rapidjson::Value;
using Texts = std::map<std::string, std::string>;

constexpr size_t idLength = 64;
constexpr uint64_t maxVni = (1 << 24) - 1;
constexpr uint64_t maxMtu = 65535;
constexpr uint64_t mostBlockBits = 32;
constexpr size_t maxPools = 2;

void append(base::JsonWriter& json, std::string_view name, const Texts& texts) {
  json.object(name);
  for (const auto& [key, value] : texts) json.member(key, value);
  json.endObject();
}

Texts textsIn(const Value& object, const char* name) {
  Texts found;
  const Value* map = member(object, name);
  if (!map || !map->IsObject()) return found;
  for (const auto& each : map->GetObject()) {
    if (each.value.IsString()) found.emplace(base::asText(each.name), base::asText(each.value));
  }
  return found;
}

// As IPAM.Config of the API has it.
void append(base::JsonWriter& json, const Pool& pool) {
  json.object().member("Subnet", pool.subnet.text());
  if (pool.range) json.member("IPRange", pool.range->text());
  json.member("Gateway", pool.gateway.text());
  if (!pool.auxiliary.empty()) {
    json.object("AuxiliaryAddresses");
    for (const auto& [name, address] : pool.auxiliary) json.member(name, address.text());
    json.endObject();
  }
  json.endObject();
}

std::optional<Pool> poolIn(const Value& json) {
  std::optional<Subnet> subnet = Subnet::parse(text(json, "Subnet"));
  std::optional<Address> gateway = Address::parse(text(json, "Gateway"));
  if (!subnet || !gateway || !subnet->contains(*gateway)) return std::nullopt;
  Pool pool{*subnet, *gateway, Subnet::parse(text(json, "IPRange")), {}};
  if (pool.range && !subnet->contains(*pool.range)) return std::nullopt;
  for (const auto& [name, value] : textsIn(json, "AuxiliaryAddresses")) {
    std::optional<Address> address = Address::parse(value);
    if (!address || !subnet->contains(*address)) return std::nullopt;
    pool.auxiliary.emplace(name, *address);
  }
  return pool;
}

// The settings that a client gives and is shown.
void appendAsked(base::JsonWriter& json, const Network& network, bool isShown) {
  json.member("Created", network.created).member("Scope", network.scope);
  json.member("Driver", network.driver);
  if (isShown) json.member("EnableIPv4", network.ipv4);
  json.member("EnableIPv6", network.ipv6).object("IPAM").member("Driver", "default");
  append(json, "Options", network.ipamOptions);
  std::vector<Pool> pools = network.pools;
  if (isShown && network.listsV6First) std::reverse(pools.begin(), pools.end());
  json.list("Config");
  for (const Pool& each : pools) append(json, each);
  json.endList().endObject();
  json.member("Internal", network.internal).member("Attachable", network.attachable);
}

bool takePools(Network& network, const Value& json) {
  const Value* ipam = member(json, "IPAM");
  const Value* pools = ipam ? member(*ipam, "Config") : nullptr;
  if (!pools || !pools->IsArray() || pools->Empty() || pools->Size() > maxPools) return false;
  for (const Value& each : pools->GetArray()) {
    std::optional<Pool> pool = poolIn(each);
    if (!pool || network.pool(pool->subnet.first.bits)) return false;
    network.pools.push_back(std::move(*pool));
  }
  network.ipamOptions = textsIn(*ipam, "Options");
  return true;
}

bool takeOwners(Network& network, const Value& json) {
  for (const auto& [text, owner] : textsIn(json, "blocks")) {
    std::optional<cluster::NodeId> node = cluster::NodeId::parse(owner);
    uint32_t number = 0;
    auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (!node || error != std::errc() || end != text.data() + text.size()) return false;
    network.blocks.emplace(number, *node);
  }
  for (const auto& [given, owner] : textsIn(json, "fixed")) {
    std::optional<cluster::NodeId> node = cluster::NodeId::parse(owner);
    std::optional<Address> address = Address::parse(given);
    if (!node || !address) return false;
    network.fixed.emplace(*address, *node);
  }
  return true;
}

// Each host has them for itself, so none may be anybody else's.
bool takeVirtualIps(Network& network, const Value& json) {
  auto isOfIt = [&](const std::optional<Address>& address) {
    const Pool* pool = network.pool(32);
    return address && pool && pool->subnet.contains(*address) && *address != pool->gateway;
  };
  for (const auto& [service, given] : textsIn(json, "virtualIps")) {
    std::optional<Address> address = Address::parse(given);
    if (!isOfIt(address)) return false;
    network.virtualIps.emplace(service, *address);
  }
  for (const auto& [host, given] : textsIn(json, "hostIps")) {
    std::optional<cluster::NodeId> node = cluster::NodeId::parse(host);
    std::optional<Address> address = Address::parse(given);
    if (!node || !isOfIt(address)) return false;
    network.hostIps.emplace(*node, *address);
  }
  return true;
}

}  // namespace

const Pool* Network::pool(int bits) const {
  for (const Pool& each : pools) {
    if (each.subnet.first.bits == bits) return &each;
  }
  return nullptr;
}

std::optional<cluster::NodeId> Network::ownerOf(const Address& address) const {
  if (auto asked = fixed.find(address); asked != fixed.end()) return asked->second;
  const Pool* pool = this->pool(address.bits);
  if (!pool || !pool->subnet.contains(address)) return std::nullopt;
  uint64_t block = pool->subnet.placeOf(address) >> blockBits;
  auto owner = blocks.find(static_cast<uint32_t>(block));
  bool isOwned = block <= UINT32_MAX && owner != blocks.end();
  return isOwned ? std::optional(owner->second) : std::nullopt;
}

std::optional<Address> Network::v6Beside(const Address& v4) const {
  const Pool *four = pool(32), *six = pool(128);
  if (!four || !six || !four->subnet.contains(v4) || four->subnet.placeOf(v4) >= six->subnet.size())
    return std::nullopt;
  return six->subnet.at(four->subnet.placeOf(v4));
}

// One that was asked for before is that container's.
std::optional<Address> Network::virtualV6(const Address& v4) const {
  const std::optional<Address> beside = v6Beside(v4);
  return beside && fixed.contains(*beside) ? std::nullopt : beside;
}

bool Network::isVirtual(const Address& address) const {
  auto isIt = [&](const auto& each) {
    return each.second == address || (address.bits == 128 && virtualV6(each.second) == address);
  };
  return !virtualIps.empty() && (std::any_of(virtualIps.begin(), virtualIps.end(), isIt) ||
                                 std::any_of(hostIps.begin(), hostIps.end(), isIt));
}

std::string encode(const Network& network) {
  base::JsonWriter json;
  json.object().member("Name", network.name);
  appendAsked(json, network, false);
  if (network.listsV6First) json.member("listsV6First", true);
  append(json, "Labels", network.labels);
  append(json, "Options", network.options);
  json.member("maker", network.maker.text()).member("vni", network.vni);
  json.member("mtu", network.mtu).member("encrypted", network.encrypted);
  json.member("blockBits", network.blockBits).object("blocks");
  for (const auto& [number, owner] : network.blocks)
    json.member(std::to_string(number), owner.text());
  json.endObject().object("fixed");
  for (const auto& [address, owner] : network.fixed) json.member(address.text(), owner.text());
  json.endObject();
  if (!network.hostIps.empty()) {
    json.object("virtualIps");
    for (const auto& [service, address] : network.virtualIps) json.member(service, address.text());
    json.endObject().object("hostIps");
    for (const auto& [host, address] : network.hostIps) json.member(host.text(), address.text());
    json.endObject();
  }
  return json.endObject().text();
}

std::optional<Network> decodeNetwork(std::string_view id, std::string_view value) {
  const rapidjson::Document json = base::parseJson(value);
  std::optional<cluster::NodeId> maker = cluster::NodeId::parse(text(json, "maker"));
  Network network;
  network.id = id;
  network.name = text(json, "Name");
  network.created = text(json, "Created");
  network.driver = text(json, "Driver");
  network.scope = text(json, "Scope");
  network.ipv6 = base::isTrue(json, "EnableIPv6");
  network.internal = base::isTrue(json, "Internal");
  network.attachable = base::isTrue(json, "Attachable");
  network.labels = textsIn(json, "Labels");
  network.options = textsIn(json, "Options");
  network.listsV6First = base::isTrue(json, "listsV6First");
  network.encrypted = base::isTrue(json, "encrypted");
  uint64_t vni = base::number(json, "vni"), mtu = base::number(json, "mtu");
  uint64_t blockBits = base::number(json, "blockBits");
  bool isSound = id.size() == idLength && maker && !network.name.empty() && vni > 0 &&
                 vni <= maxVni && mtu > 0 && mtu <= maxMtu && blockBits <= mostBlockBits;
  if (!isSound || !takePools(network, json) || !takeOwners(network, json) ||
      !takeVirtualIps(network, json))
    return std::nullopt;
  network.maker = *maker;
  network.vni = static_cast<uint32_t>(vni);
  network.mtu = static_cast<uint32_t>(mtu);
  network.blockBits = static_cast<int>(blockBits);
  return network;
}

std::string shown(const Network& network, std::string_view containers, std::string_view peers) {
  base::JsonWriter json;
  json.object().member("Name", network.name).member("Id", network.id);
  appendAsked(json, network, true);
  json.member("Ingress", network.ingress).object("ConfigFrom").member("Network", "").endObject();
  json.member("ConfigOnly", false).raw("Containers", containers);
  append(json, "Options", network.options);
  append(json, "Labels", network.labels);
  if (!peers.empty()) json.raw("Peers", peers);
  return json.endObject().text();
}

}  // namespace overlay
