#include "operations/cleanup/copies.h"

#include <algorithm>
#include <tuple>

#include "base/hash.h"

namespace cleanup {
namespace {

// Services ask for a digest, which a copy from another node may never have learned. The containerd
// store also lists the ID of each tagged image as a digest, whether or not a registry has it.
bool hasDigestsOf(const Copy& other, const Copy& copy) {
  return std::ranges::all_of(copy.digests, [&](const std::string& each) {
    return (each.ends_with(copy.id) && !copy.tags.empty() && !copy.isPinnedById) ||
           std::ranges::contains(other.digests, each);
  });
}

}  // namespace

std::vector<Copy> earlierCopies(const Inventory& inventory, const Copy& copy) {
  const auto rankOf = [](const Copy& each) {
    return std::tuple(each.isOnFullDisk, base::hashOf(each.node.text(), base::hashOf(each.content)),
                      each.node);
  };
  std::vector<Copy> earlier;
  const auto [first, last] = inventory.equal_range(copy.content);
  for (auto each = first; each != last; ++each) {
    const Copy& other = each->second;
    if (rankOf(other) < rankOf(copy) && std::ranges::includes(other.tags, copy.tags) &&
        hasDigestsOf(other, copy) && !std::ranges::contains(earlier, other.node, &Copy::node))
      earlier.push_back(other);
  }
  return earlier;
}

}  // namespace cleanup
