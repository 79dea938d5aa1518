#pragma once

// The leader's watch over all volumes, so that a dead node cannot hide a problem of its own. It
// also takes over the cluster markers of nodes that are down, and removes the objects of volumes
// that no node keeps anything of.

#include <map>
#include <set>
#include <string>

#include "storage/worker/site.h"

namespace storage {

class Oversight {
 public:
  explicit Oversight(Site& site);

 private:
  void reconcile();
  std::string whyBehind(const Volume& volume, const VolumeStatus& status) const;
  base::Task<> dropHolders(std::string id);

  Site& site_;
  std::set<std::string> raised_;  // the event and the volume's ID
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
