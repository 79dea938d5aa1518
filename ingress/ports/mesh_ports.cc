#include "ingress/ports/mesh_ports.h"

#include "base/hash.h"

namespace ingress {

MeshPortTable::Numbers MeshPortTable::set(const std::string& container,
                                          const overlay::Address& address,
                                          const std::set<uint16_t>& ports,
                                          const std::function<bool(uint16_t)>& isTaken) {
  remove(container);
  constexpr uint64_t size = last - first + 1;
  Numbers numbers;
  for (uint16_t port : ports) {
    uint64_t begin = base::hashOf(container, port);
    for (uint64_t tried = 0; tried < size; tried++) {
      auto number = static_cast<uint16_t>(first + (begin + tried) % size);
      if (all_.contains(number) || isTaken(number)) continue;
      all_[number] = {address, port};
      numbers[port] = number;
      break;
    }
  }
  if (!numbers.empty()) byContainer_[container] = numbers;
  return numbers;
}

void MeshPortTable::remove(const std::string& container) {
  auto known = byContainer_.find(container);
  if (known == byContainer_.end()) return;
  for (const auto& [port, number] : known->second) all_.erase(number);
  byContainer_.erase(known);
}

void MeshPortTable::clear() {
  all_.clear();
  byContainer_.clear();
}

}  // namespace ingress
