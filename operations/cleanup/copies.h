#pragma once

// Which nodes keep their copy of an image. Pure.
//
// The copies have an order that every node computes alike. A node removes its copy only if enough
// earlier ones exist, so the first copies stay even while all nodes clean up at once.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/types.h"

namespace cleanup {

struct Copy {
  cluster::NodeId node;
  std::string id;
  std::string content;              // docker/image_content.h, or else the ID
  std::set<std::string> tags = {};  // without those that mean another image by now
  std::vector<std::string> digests = {};
  bool isPinnedById = false;  // a service or a revision has its ID as the digest of its image
  bool isOnFullDisk = false;  // such copies come last
};
// The images of the nodes that are up, by their content.
using Inventory = std::multimap<std::string, Copy>;

inline constexpr size_t copiesOfNeededImage = 2;

// Returns the copies on other nodes that come before this one and have its tags and digests.
std::vector<Copy> earlierCopies(const Inventory& inventory, const Copy& copy);

}  // namespace cleanup
