#pragma once

// Removes an image from one engine, one reference at a time and without force, so that the engine
// keeps an image that a container has begun to use.

#include <string>
#include <vector>

#include "cluster/catalog/node_client.h"

namespace cleanup {

struct ImageRemoval {
  base::Status status;
  std::vector<std::string>
      entries;  // {"Untagged": ...} and {"Deleted": ...}, as the engine has sent them
};

base::Task<ImageRemoval> removeImage(catalog::NodeClient client, cluster::Node node, std::string id,
                                     std::vector<std::string> tags);

}  // namespace cleanup
