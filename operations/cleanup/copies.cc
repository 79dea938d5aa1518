#include "operations/cleanup/copies.h"

#include <algorithm>

#include "base/hash.h"

namespace cleanup {

std::vector<Copy> earlierCopies(const Inventory& inventory, const Copy& copy) {
  const auto rankOf = [](const Copy& each) {
    return std::pair(base::hashOf(each.node.text(), base::hashOf(each.content)), each.node);
  };
  std::vector<Copy> earlier;
  const auto [first, last] = inventory.equal_range(copy.content);
  for (auto each = first; each != last; ++each) {
    const Copy& other = each->second;
    if (rankOf(other) < rankOf(copy) && std::ranges::includes(other.tags, copy.tags) &&
        std::ranges::count(earlier, other.node, &Copy::node) == 0)
      earlier.push_back(other);
  }
  return earlier;
}

}  // namespace cleanup
