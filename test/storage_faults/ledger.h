#pragma once

// Writes for the running containers, and checks the invariants. It knows only the fake disks and
// what the fake engines do, and never asks drover.

#include <map>
#include <set>
#include <string>
#include <vector>

#include "test/storage_faults/disks.h"
#include "test/storage_faults/history.h"

namespace storage_faults {

// How often each thing has occurred.
using Counts = std::map<std::string, uint64_t>;

struct Writer {
  std::string host, container;
  std::vector<std::string> volumes;
};

class Ledger {
 public:
  // Both must outlive it.
  Ledger(Disks& disks, Counts& counts) : disks_(disks), counts_(counts) {}

  // ---- from the engines

  void start(const Writer& writer);
  void resume(const Writer& writer);
  // Also for a pause.
  void stop(const std::string& container) { running_.erase(container); }

  // Each running container writes one new number to all of its volumes.
  void write();
  void noteSnapshot(const SavedSnapshot& snapshot);

  // ---- from the scenario: the reasons for which a container may continue from other data

  void setOutage(bool isActive);
  void allowRollback(const std::string& snapshotId) { rollbacks_.insert(snapshotId); }
  void allowAccept(const std::string& volume) { volumes_[volume].isAccepted = true; }
  // Removes these directories, and excuses the loss of what they held.
  void destroy(const std::string& path);

  // ---- checks

  // The last write to each volume, and all data that was replaced, must have a copy.
  void checkCopies();
  // All copies of the snapshot must hold one instant of these containers' volumes.
  void checkSnapshot(const std::string& id, const std::vector<std::vector<std::string>>& writers,
                     bool mayBePartial);
  // Whether the snapshot may have the files of a volume whose loss the operator has accepted.
  bool isAfterAccept(const std::string& id) const { return accepted_.contains(id); }
  // Whether the volume's last write continues from the snapshot's.
  bool continuesFrom(const std::string& volume, const std::string& snapshotId) const;
  // Returns a description of replaced data that is in no snapshot yet, or an empty string.
  std::string unsavedData() const;

  // Returns the host on which the volume was last written.
  const std::string& hostOf(const std::string& volume) { return volumes_[volume].host; }
  // Only the first violation is kept.
  void fail(const std::string& what);
  const std::string& violation() const { return violation_; }

 private:
  struct Volume {
    History history;
    std::string host;
    uint64_t last = 0;
    uint64_t kept = 0;  // the same, unless a disk was lost with it
    std::set<uint64_t> replaced;
    bool mayFailOver = false, isAccepted = false;
  };

  uint64_t numberOn(const std::string& host, const std::string& volume) const;
  void checkStart(const Writer& writer, const std::string& name);
  bool isRollback(const std::string& volume, uint64_t write) const;
  // Until a container continues after a failover, the history still shows the writes that are lost.
  bool isWritten(const std::string& volume) const;
  void writeFor(const Writer& writer);
  bool holds(const Files& files, const std::string& volume, uint64_t write) const;
  bool hasSnapshot(const Directory& directory, const std::string& volume, uint64_t write) const;
  bool hasCopy(const Directory& directory, const std::string& volume, uint64_t write) const;

  Disks& disks_;
  Counts& counts_;
  std::map<std::string, Volume> volumes_;
  std::map<std::string, Writer> running_;        // by container
  std::multimap<std::string, Files> snapshots_;  // all that were saved, by drover's ID
  std::set<std::string> rollbacks_, accepted_;
  uint64_t lastWrite_ = 0;
  bool isOutage_ = false;
  std::string violation_;
};

}  // namespace storage_faults
