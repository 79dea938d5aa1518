#pragma once

// Removes this node's unused images: when they have been unused for long, when the disk fills up,
// and when a user asks. It also gives a built image its second copy again after a node was lost.
// It never removes a container, a volume or a network.

#include <string>
#include <vector>

#include "base/keyed_lock.h"
#include "clients/api/cleanup.h"
#include "operations/cleanup/disk_use.h"
#include "operations/cleanup/needed_images.h"
#include "operations/cleanup/plan.h"
#include "workloads/apps/built_images.h"

namespace cleanup {

class Cleaner {
 public:
  // All must outlive it.
  Cleaner(catalog::Context& c, const NeededImages& needed, DiskUse& disk, apps::BuiltImages& built,
          const CleanupSettings& settings, const std::string& stateDir);

  // Something may no longer be needed.
  void wake() { controller_.wake(); }
  // droverd has put the image with this name on this node.
  void noteArrival(const std::string& image, bool isPulled);

  // Removes what may be removed, and reports on every image. Throws base::ApiError.
  base::Task<std::vector<api::CleanedImage>> runNow(bool isDryRun, bool takesAll);

 private:
  struct Candidate {
    Copy copy;
    Usage usage;
    Verdict verdict;
  };
  std::string whyNotNow() const;
  // Updates the ledger. The least recently used image comes first.
  std::vector<Candidate> survey(const CleanupSettings& settings);
  base::Task<> recordArrival(std::string image, bool isPulled);
  base::Task<> reconcile();
  base::Task<> restoreCopies();
  base::Task<> handOverCopy();
  base::Task<base::Status> remove(Candidate candidate, const CleanupSettings& settings);
  base::Task<> removeUnusedNames();
  base::Task<> trimBuildCache();
  base::Task<> saveLedger();

  catalog::Context& c_;
  const NeededImages& needed_;
  DiskUse& disk_;
  apps::BuiltImages& built_;
  const CleanupSettings& settings_;
  const std::string ledgerPath_;
  Ledger ledger_, saved_;
  std::map<std::string, base::Time> unusedNames_;      // of built images, and since when
  std::map<std::string, base::Time> postponedCopies_;  // that have filled a disk, and until when
  base::KeyedLock locks_;
  base::Time nextHandover_;
  uint64_t removed_ = 0;
  catalog::Controller controller_;
};

}  // namespace cleanup
