#include "overlay/model/allocation.h"

#include <algorithm>
#include <bit>

namespace overlay {
namespace {

// Addresses of a network in which hosts can have one each.
constexpr uint64_t many = 250;

// Larger ones are of no use: a node has some hundred containers on one network.
constexpr int maxBlockBits = 8;

// The places that containers get without asking.
struct Places {
  uint64_t first = 0;
  uint64_t size = 0;
  bool contain(uint64_t place) const { return place >= first && place - first < size; }
};

Places placesOf(const Pool& pool) {
  if (!pool.range) return {0, pool.subnet.size()};
  return {pool.subnet.placeOf(pool.range->first), pool.range->size()};
}

bool isReservedPlace(const Network& network, uint64_t place) {
  return std::any_of(network.pools.begin(), network.pools.end(),
                     [place](const Pool& each) { return isReserved(each, each.subnet.at(place)); });
}

std::set<Address> virtualAddresses(const Network& network) {
  std::set<Address> all;
  for (const auto& [service, address] : network.virtualIps) all.insert(address);
  for (const auto& [host, address] : network.hostIps) all.insert(address);
  return all;
}

// Finds virtual addresses, from the last one down: people who choose addresses themselves begin
// with the first.
class VirtualPlaces {
 public:
  explicit VirtualPlaces(const Network& network)
      : network_(network), taken_(virtualAddresses(network)) {
    Places places = placesOf(network.pools.front());
    first_ = places.first;
    next_ = places.first + places.size;
  }
  std::optional<Address> next() {
    const Subnet& subnet = network_.pools.front().subnet;
    while (next_ > first_) {
      uint64_t place = --next_;
      uint64_t block = place >> network_.blockBits;
      if (block <= UINT32_MAX && network_.blocks.contains(static_cast<uint32_t>(block))) {
        next_ = std::max(block << network_.blockBits, first_);
        continue;
      }
      Address address = subnet.at(place);
      bool isFree = !isReservedPlace(network_, place) && !network_.fixed.contains(address) &&
                    !taken_.contains(address);
      if (isFree) return address;
    }
    return std::nullopt;
  }

 private:
  const Network& network_;
  const std::set<Address> taken_;  // from the beginning
  uint64_t first_, next_;
};

// What those have that are not in `kept` is given back; those that have none yet get one.
template <class Holder, class Less>
bool giveTo(std::map<Holder, Address, Less>& given, const std::set<Holder>& kept,
            VirtualPlaces& places) {
  bool isChanged =
      std::erase_if(given, [&](const auto& each) { return !kept.contains(each.first); }) > 0;
  for (const Holder& each : kept) {
    if (given.contains(each)) continue;
    std::optional<Address> address = places.next();
    if (!address) break;
    given.emplace(each, *address);
    isChanged = true;
  }
  return isChanged;
}

}  // namespace

std::optional<Subnet> freeSubnet(const Subnet& pool, int prefix, std::vector<Subnet> taken) {
  if (prefix < pool.prefix || prefix > pool.first.bits) return std::nullopt;
  std::sort(taken.begin(), taken.end(), [](const Subnet& a, const Subnet& b) {
    return a.first == b.first ? a.prefix < b.prefix : a.first < b.first;
  });
  Subnet candidate{pool.first, prefix};
  Address::Number step = Address::Number(1) << (pool.first.bits - prefix);
  for (const Subnet& each : taken) {
    if (!candidate.overlaps(each)) continue;
    // Subnets are within each other or apart, so the next one begins behind the larger of both.
    Address::Number size = Address::Number(1) << (each.first.bits - each.prefix);
    candidate.first.number =
        std::max(candidate.first.number + step, each.first.number + std::max(size, step));
    if (!pool.contains(candidate)) return std::nullopt;
  }
  return candidate;
}

int blockBitsFor(const Subnet& subnet, size_t nodes) {
  int bits = std::min(subnet.first.bits - subnet.prefix, 32);
  int forNodes = std::bit_width(std::max<size_t>(nodes, 1) * 2 - 1);
  return std::clamp(std::min(bits / 2, bits - forNodes), 0, maxBlockBits);
}

std::optional<uint32_t> freeBlock(const Network& network) {
  Places places = placesOf(network.pools.front());
  std::set<uint64_t> ofVirtualIps;
  for (const Address& each : virtualAddresses(network))
    ofVirtualIps.insert(network.pools.front().subnet.placeOf(each) >> network.blockBits);
  uint64_t last = (places.first + places.size - 1) >> network.blockBits;
  for (uint64_t block = places.first >> network.blockBits; block <= last; block++) {
    if (block > UINT32_MAX) break;
    if (network.blocks.contains(static_cast<uint32_t>(block)) || ofVirtualIps.contains(block))
      continue;
    uint64_t begin = std::max(block << network.blockBits, places.first);
    uint64_t end = std::min((block + 1) << network.blockBits, places.first + places.size);
    for (uint64_t place = begin; place < end; place++) {
      if (!isReservedPlace(network, place)) return static_cast<uint32_t>(block);
    }
  }
  return std::nullopt;
}

bool assignBlock(Network& network, const cluster::NodeId& node,
                 const std::function<bool(const cluster::NodeId&)>& wasRemoved) {
  if (const std::optional<uint32_t> block = freeBlock(network)) {
    network.blocks.emplace(*block, node);
    return true;
  }
  for (auto& [block, owner] : network.blocks) {
    if (!wasRemoved(owner)) continue;
    owner = node;
    return true;
  }
  return false;
}

std::optional<uint64_t> freePlace(const Network& network, const cluster::NodeId& node,
                                  const std::function<bool(uint64_t place)>& isTaken) {
  const Pool& pool = network.pools.front();
  Places places = placesOf(pool);
  for (const auto& [block, owner] : network.blocks) {
    if (owner != node) continue;
    uint64_t begin = uint64_t{block} << network.blockBits;
    for (uint64_t place = begin; place < begin + (uint64_t{1} << network.blockBits); place++) {
      bool isFree = places.contain(place) && !isReservedPlace(network, place) &&
                    !network.fixed.contains(pool.subnet.at(place)) && !isTaken(place);
      if (isFree) return place;
    }
  }
  return std::nullopt;
}

bool giveHostIp(Network& network, const cluster::NodeId& node) {
  const Subnet& subnet = network.pools.front().subnet;
  if (subnet.first.bits != 32 || placesOf(network.pools.front()).size < many) return false;
  std::set<cluster::NodeId> hosts{node};
  for (const auto& [host, address] : network.hostIps) hosts.insert(host);
  VirtualPlaces places(network);
  return giveTo(network.hostIps, hosts, places);
}

bool giveVirtualIps(Network& network, const std::set<std::string>& services,
                    const std::set<cluster::NodeId>& nodes) {
  if (network.pools.front().subnet.first.bits != 32) return false;
  VirtualPlaces places(network);
  // Where a host has none it cannot pass anything on.
  std::set<cluster::NodeId> hosts = nodes;
  if (services.empty())
    std::erase_if(hosts, [&](const auto& each) { return !network.hostIps.contains(each); });
  bool hasNewHosts = giveTo(network.hostIps, hosts, places);
  bool hasNewServices = giveTo(network.virtualIps, services, places);
  return hasNewHosts || hasNewServices;
}

bool isReserved(const Pool& pool, const Address& address) {
  uint64_t place = pool.subnet.placeOf(address);
  bool isEnd = place == 0 || (address.bits == 32 && place == pool.subnet.size() - 1);
  bool isAuxiliary = std::any_of(pool.auxiliary.begin(), pool.auxiliary.end(),
                                 [&](const auto& each) { return each.second == address; });
  return isEnd || isAuxiliary || address == pool.gateway;
}

}  // namespace overlay
