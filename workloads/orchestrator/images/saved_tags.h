#pragma once

// Stores what this node's tags mean, and which images they name here. After a restart, it publishes
// those records again, because a node that was down when a tag moved still has the earlier one. It
// also publishes the tags that have moved on the engine meanwhile.

#include <map>
#include <string>

#include "cluster/catalog/context.h"

namespace orchestrator {

class SavedTags {
 public:
  // `c` must outlive it.
  SavedTags(catalog::Context& c, const std::string& stateDir);

 private:
  struct Saved {
    catalog::TagMeaning meaning;
    std::string image;  // under the tag on our engine
    bool isFromFile = false;
  };
  base::Task<> reconcile();
  void update(const std::string& name);
  std::string encode() const;

  catalog::Context& c_;
  const std::string path_;
  std::string clusterId_, written_;
  std::map<std::string, Saved> saved_;
  catalog::Controller controller_;
};

}  // namespace orchestrator
