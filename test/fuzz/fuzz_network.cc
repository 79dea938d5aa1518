// What others say of networks: clients' requests, objects and records of other nodes, engines'
// answers, wg's output, the kernel's notices. Any bytes are understood or refused, and what was
// understood is written as something that is read as the same.

#include <string>
#include <string_view>

#include "base/go_json.h"
#include "base/json.h"
#include "docker/drawn_address.h"
#include "docker/merge_json.h"
#include "docker/request_types.h"
#include "overlay/kernel/kernel_notices.h"
#include "overlay/kernel/mesh.h"
#include "overlay/model/allocation.h"
#include "overlay/model/endpoint_config.h"
#include "overlay/model/engine_part.h"
#include "overlay/model/network_request.h"
#include "test/fuzz/feed.h"

namespace {

const std::string id(64, 'a');
const cluster::NodeId self;

void request(std::string_view body) {
  std::optional<overlay::Network> asked =
      overlay::askedNetwork(base::readAsGo(body, docker::networkCreateType).text);
  if (!asked) return;
  overlay::askedEncryption(*asked);
  if (asked->pools.empty() || !asked->pool(32)) return;
  overlay::Network network = *asked;
  network.id = id;
  network.vni = 1;
  network.mtu = 1500;
  network.blockBits = overlay::blockBitsFor(network.pools.front().subnet, 3);
  std::optional<uint32_t> block = overlay::freeBlock(network);
  if (block) {
    network.blocks.emplace(*block, self);
    std::optional<uint64_t> place =
        overlay::freePlace(network, self, [](uint64_t) { return false; });
    if (place) fuzz::require(network.ownerOf(network.pools.front().subnet.at(*place)) == self);
  }
  fuzz::require(overlay::decodeNetwork(id, overlay::encode(network)) == network);
  fuzz::require(docker::JsonObject::parse(overlay::shown(network, "{}")).has_value());
  fuzz::require(docker::JsonObject::parse(
                    overlay::partRequest(network, self, overlay::EngineFirewall::nftables))
                    .has_value());
}

void object(std::string_view value) {
  std::optional<overlay::Network> network = overlay::decodeNetwork(id, value);
  if (network) fuzz::require(overlay::decodeNetwork(id, overlay::encode(*network)) == network);
}

void facts(std::string_view record) {
  std::optional<overlay::MeshFacts> facts = overlay::decodeMeshFacts(record);
  if (!facts) return;
  fuzz::require(overlay::decodeMeshFacts(overlay::encode(*facts)) == facts);
  // A key becomes a line of a configuration.
  fuzz::require(facts->publicKey.find_first_of("\r\n") == std::string::npos);
}

void endpoint(std::string_view json) {
  overlay::askedAddresses(json);
  std::string drawn = docker::withDrawnAddress(json, "10.1.0.5", "fd00::5");
  std::string shown = docker::withoutDrawnAddress(drawn);
  fuzz::require(!docker::JsonObject::parse(drawn) || docker::JsonObject::parse(shown));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  std::string_view text(reinterpret_cast<const char*>(data + 1), size - 1);
  switch (data[0]) {
    case 'r':
      request(text);
      break;
    case 'o':
      object(text);
      break;
    case 'f':
      facts(text);
      break;
    case 'e':
      endpoint(text);
      break;
    case 'd':
      overlay::readMeshDump(text);
      break;
    case 'k':
      overlay::tellOfTables(text);
      break;
    default:
      break;
  }
  return 0;
}
