#pragma once

// Stores the records of the tags whose current image this node has, and publishes them again after
// a restart. A node that was down when a tag moved still has the earlier record, which would
// otherwise decide.

#include <map>
#include <string>

#include "cluster/catalog/context.h"

namespace orchestrator {

class SavedTags {
 public:
  // `c` must outlive it.
  SavedTags(catalog::Context& c, const std::string& stateDir);

 private:
  base::Task<> reconcile();
  void update(const std::string& name);
  std::string encode() const;

  catalog::Context& c_;
  const std::string path_;
  std::string clusterId_, written_;
  std::map<std::string, catalog::TagMeaning> saved_;
  catalog::Controller controller_;
};

}  // namespace orchestrator
