#pragma once

// What observers have told, of all containers that are checked.

#include <map>
#include <string>
#include <string_view>

#include "cluster/catalog/record_feed.h"
#include "ingress/health/check.h"

namespace health {

class Observations {
 public:
  // The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);

  // Of this container, by observer. Valid until the next change.
  using ByNode = std::map<cluster::NodeId, Observation>;
  const ByNode& of(std::string_view container) const;

 private:
  std::map<std::string, ByNode, std::less<>> all_;
};

}  // namespace health
