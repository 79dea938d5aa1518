#include "overlay/kernel/mesh.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>
#include <stdexcept>

#include "base/json.h"

namespace overlay {
namespace {

constexpr size_t keySize = 32;
constexpr size_t keyText = 44;  // in base64
using Key = std::array<unsigned char, keySize>;
using PrivateKey = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

std::array<unsigned char, SHA256_DIGEST_LENGTH> digestOf(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  ::SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return digest;
}

// Without the end that OpenSSL writes.
std::array<char, keyText + 1> base64(const Key& key) {
  std::array<char, keyText + 1> text{};
  ::EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), key.data(), keySize);
  return text;
}

bool isKey(std::string_view text) {
  return text.size() == keyText && text.back() == '=' &&
         std::all_of(text.begin(), text.end() - 1,
                     [](unsigned char c) { return std::isalnum(c) || c == '+' || c == '/'; });
}

template <class Number>
Number numberIn(std::string_view text) {
  Number number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// The text up to the separator, which is taken off together with it.
std::string_view take(std::string_view& text, char separator) {
  size_t end = std::min(text.find(separator), text.size());
  std::string_view part = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return part;
}

// As wg(8) reads it.
std::string sectionFor(const MeshPeer& peer) {
  std::string text = "[Peer]\nPublicKey = " + peer.publicKey + "\nEndpoint = " + peer.endpoint;
  for (const Subnet& each : peer.addresses) text.append("\nAllowedIPs = ").append(each.text());
  return text + "\nPersistentKeepalive = 25\n";
}

}  // namespace

Address meshAddress(std::string_view clusterId, const cluster::NodeId& node) {
  Address address{128, 0xfd};
  auto cluster = digestOf(clusterId), ours = digestOf(node.text());
  for (int i = 0; i < 5; i++) address.number = address.number << 8 | cluster[i];
  address.number <<= 16;  // the first subnet
  for (int i = 0; i < 8; i++) address.number = address.number << 8 | ours[i];
  return address;
}

Address meshAddressV4(std::string_view clusterId, const cluster::NodeId& node, int attempt) {
  auto digest =
      digestOf(std::string(clusterId).append(node.text()).append(std::to_string(attempt)));
  // Neither the first nor the last, which stand for the subnet and for all of it.
  uint64_t drawn = uint64_t{digest[0]} << 8 | digest[1];
  return meshSubnetV4.at(1 + drawn % (meshSubnetV4.size() - 2));
}

uint32_t meshMtu(uint32_t path, bool overV6) {
  const uint32_t mtu = path - std::min(path, overV6 ? wireguardOverheadV6 : wireguardOverhead);
  // WireGuard pads a packet to a multiple of 16 bytes, as far as its device's MTU allows.
  return mtu < leastMtuOfV6 ? mtu / 16 * 16 : mtu;
}

uint32_t containerMtu(uint32_t path, bool encrypted, bool overV6) {
  uint32_t outer = encrypted ? meshMtu(path, overV6) : path;
  return outer - std::min(outer, encrypted || overV6 ? vxlanOverheadV6 : vxlanOverhead);
}

std::string encode(const MeshFacts& facts) {
  base::JsonWriter json;
  json.object().member("publicKey", facts.publicKey).member("port", facts.port);
  if (!facts.nextPublicKey.empty()) json.member("nextPublicKey", facts.nextPublicKey);
  if (facts.addressV4) json.member("addressV4", facts.addressV4->text());
  if (facts.dataPath) json.member("dataPath", facts.dataPath->text());
  if (!facts.parts.empty()) json.members("parts", facts.parts);
  if (facts.acceptsRouted) json.member("routed", true);
  json.member("policy", true);  // nodes of wire version 3 refuse network policy without it
  json.object("clients").member("tunnel", facts.clients.hasTunnel).list("addresses");
  for (const Address& each : facts.clients.addresses) json.value(each.text());
  json.endList().list("bridges");
  for (const Subnet& each : facts.clients.bridges) json.value(each.text());
  json.endList().endObject().member("mtu", facts.mtu).object("routes");
  for (const MeshFacts::Route& each : facts.routes) json.member(each.to.text(), each.interface);
  return json.endObject().endObject().text();
}

std::optional<MeshFacts> decodeMeshFacts(std::string_view record) {
  const rapidjson::Document json = base::parseJson(record);
  MeshFacts facts;
  facts.publicKey = base::text(json, "publicKey");
  uint64_t port = base::number(json, "port"), mtu = base::number(json, "mtu");
  facts.nextPublicKey = base::text(json, "nextPublicKey");
  auto isKeyOrNone = [](const std::string& key) { return key.empty() || isKey(key); };
  bool isSound = isKeyOrNone(facts.publicKey) && isKeyOrNone(facts.nextPublicKey) &&
                 port <= UINT16_MAX && mtu > 0 && mtu <= UINT16_MAX;
  if (!isSound) return std::nullopt;
  facts.port = static_cast<uint16_t>(port);
  facts.mtu = static_cast<uint32_t>(mtu);
  if (std::string_view given = base::text(json, "addressV4"); !given.empty()) {
    facts.addressV4 = Address::parse(given);
    if (!facts.addressV4 || !meshSubnetV4.contains(*facts.addressV4)) return std::nullopt;
  }
  facts.dataPath = Address::parse(base::text(json, "dataPath"));
  facts.parts = base::texts(json, "parts");
  facts.acceptsRouted = base::isTrue(json, "routed");
  const rapidjson::Value& clients = base::child(json, "clients");
  facts.clients.hasTunnel = facts.addressV4 && base::isTrue(clients, "tunnel");
  for (const std::string& text : base::texts(clients, "addresses")) {
    if (std::optional<Address> each = Address::parse(text)) facts.clients.addresses.insert(*each);
  }
  for (const std::string& text : base::texts(clients, "bridges")) {
    if (std::optional<Subnet> each = Subnet::parse(text)) facts.clients.bridges.push_back(*each);
  }
  const rapidjson::Value* routes = base::member(json, "routes");
  if (!routes || !routes->IsObject()) return facts;
  for (const auto& each : routes->GetObject()) {
    std::optional<Subnet> to = Subnet::parse(base::asText(each.name));
    if (!to || !each.value.IsString()) return std::nullopt;
    facts.routes.push_back({*to, std::string(base::asText(each.value))});
  }
  return facts;
}

MeshChange changeBetween(const MeshState& present, const MeshConfig& wanted) {
  MeshChange change;
  std::string interface;
  if (publicKeyOf(cluster::Secret(wanted.privateKey)) != present.publicKey)
    interface.append("PrivateKey = ").append(wanted.privateKey).append("\n");
  if (wanted.port != present.port)
    interface.append("ListenPort = ").append(std::to_string(wanted.port)).append("\n");
  if (!interface.empty()) change.config = "[Interface]\n" + interface;
  std::set<std::string_view> kept;
  for (const MeshPeer& each : wanted.peers) {
    kept.insert(each.publicKey);
    auto known = present.peers.find(each.publicKey);
    bool isSame = known != present.peers.end() && known->second.endpoint == each.endpoint &&
                  known->second.addresses == each.addresses;
    if (!isSame) change.config += sectionFor(each);
  }
  for (const auto& [key, state] : present.peers) {
    if (!kept.contains(key)) change.lost.push_back(key);
  }
  return change;
}

cluster::Secret makeMeshKey() {
  Key key{};
  cluster::fillRandom(key.data(), key.size());
  // As RFC 7748, section 5, has private keys.
  key[0] &= 248;
  key[31] = (key[31] & 127) | 64;
  auto text = base64(key);
  cluster::Secret made(std::string_view(text.data(), keyText));
  ::OPENSSL_cleanse(key.data(), key.size());
  ::OPENSSL_cleanse(text.data(), text.size());
  return made;
}

std::string publicKeyOf(const cluster::Secret& privateKey) {
  if (!isKey(privateKey.reveal())) throw std::runtime_error("invalid WireGuard key");
  std::array<unsigned char, keySize + 1> bytes{};  // what is decoded comes by threes
  ::EVP_DecodeBlock(bytes.data(),
                    reinterpret_cast<const unsigned char*>(privateKey.reveal().data()), keyText);
  PrivateKey key(::EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, bytes.data(), keySize),
                 &EVP_PKEY_free);
  ::OPENSSL_cleanse(bytes.data(), bytes.size());
  Key shown{};
  size_t size = shown.size();
  if (!key || ::EVP_PKEY_get_raw_public_key(key.get(), shown.data(), &size) != 1)
    throw std::runtime_error("cannot derive the WireGuard public key");
  return base64(shown).data();
}

MeshState readMeshDump(std::string_view dump) {
  MeshState state;
  std::string_view device = take(dump, '\n');
  take(device, '\t');  // its private key
  state.publicKey = take(device, '\t');
  state.port = numberIn<uint16_t>(take(device, '\t'));
  while (!dump.empty()) {
    std::string_view line = take(dump, '\n');
    std::string key(take(line, '\t'));
    take(line, '\t');  // a key that both share
    MeshPeerState peer;
    peer.endpoint = take(line, '\t');
    std::string_view addresses = take(line, '\t');
    while (!addresses.empty()) {
      if (std::optional<Subnet> each = Subnet::parse(take(addresses, ',')))
        peer.addresses.insert(*each);
    }
    peer.handshake = numberIn<int64_t>(take(line, '\t'));
    peer.received = numberIn<uint64_t>(take(line, '\t'));
    peer.sent = numberIn<uint64_t>(take(line, '\t'));
    if (isKey(key)) state.peers.emplace(std::move(key), std::move(peer));
  }
  return state;
}

}  // namespace overlay
