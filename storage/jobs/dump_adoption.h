#pragma once

// Gives each database with the label io.drover.snapshot.dump its object, follows its labels, and
// takes the object over when the database has moved to this node.

#include <string>

#include "storage/jobs/adoption.h"

namespace storage {

class DumpAdoption {
 public:
  DumpAdoption(Site& site, Adoption& adoption);

 private:
  void reconcile();
  void reconcileDump(const std::string& name, const User& source);
  bool isFirstWithSource(const std::string& name, const Volume* dump) const;
  base::Task<> adopt(Volume dump);
  base::Task<> relabel(Volume dump, LabelSource source, std::string container);
  base::Task<> takeOver(Volume dump, std::string container);

  Site& site_;
  Adoption& adoption_;
  bool hasSeenLabel_ = false;
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
