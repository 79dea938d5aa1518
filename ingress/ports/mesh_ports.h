#pragma once

// Ports of a host's address in the mesh that lead to its containers, also to ports that they do not
// publish. By them other hosts check containers and send them requests. Pure.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "overlay/model/address.h"

namespace ingress {

struct MeshTarget {
  overlay::Address address;  // of a container, where its host reaches it
  uint16_t port = 0;
  bool operator==(const MeshTarget&) const = default;
  bool operator<(const MeshTarget& other) const {
    return std::tie(address, port) < std::tie(other.address, other.port);
  }
};
using MeshPorts = std::map<uint16_t, MeshTarget>;

// Which number leads where. No engine draws numbers from this range for what it publishes.
class MeshPortTable {
 public:
  static constexpr uint16_t first = 61'000, last = 65'535;

  // For each port of a container the number at which it is reached from now on; the one that it has
  // already, or would have again after a restart of droverd, if nobody else has that. `isTaken`:
  // whether a container publishes the number. Ports are left out when no number is left.
  using Numbers = std::map<uint16_t, uint16_t>;
  Numbers set(const std::string& container, const overlay::Address& address,
              const std::set<uint16_t>& ports, const std::function<bool(uint16_t)>& isTaken);
  void remove(const std::string& container);
  void clear();

  const MeshPorts& all() const { return all_; }

 private:
  MeshPorts all_;
  std::map<std::string, Numbers> byContainer_;
};

}  // namespace ingress
