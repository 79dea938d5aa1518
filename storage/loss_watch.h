#pragma once

// Checks this node's volumes whenever the engine may have another disk than before, keeps
// containers off those that are lost, and notices when a disk is back.

#include <set>
#include <string>
#include <utility>

#include "storage/worker/site.h"

namespace storage {

class LossWatch {
 public:
  explicit LossWatch(Site& site);

 private:
  void reconcile();
  void handleEvent(std::string_view json);
  base::Task<> check(std::string id);

  Site& site_;
  std::set<std::pair<std::string, std::string>> writers_;  // volume and container
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
