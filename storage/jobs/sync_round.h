#pragma once

// One sync of volumes that share writers, from this node to their replicas. A node either gets the
// same commit of all volumes, or none. One node's failure does not affect the others. The caller
// holds the volumes' capture locks.

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "storage/jobs/writers.h"
#include "storage/worker/transfer.h"

namespace storage {

class SyncRound {
 public:
  SyncRound(Site& site, Progress progress) : site_(site), progress_(std::move(progress)) {}

  // `verifies` makes both sides hash all files.
  void add(const Volume& volume, const std::string& node, bool verifies = false);
  // Every step throws once all nodes have failed.
  base::Task<> open();
  // Sends changes while the writers run, until little is left to read and to send.
  base::Task<> catchUp();
  // Returns false if files changed meanwhile.
  base::Task<bool> capture();
  base::Task<> commit();
  // All steps, with the writers held as the policies say.
  base::Task<> run(Writers& writers);

  // For a snapshot: the parts on other nodes, and volumes without a replica that run() also stops.
  Party* party = nullptr;
  std::vector<Volume> alsoStopped;
  std::function<base::Task<>()> whileStopped;

  struct Lane {
    Volume volume;
    std::string node;
    bool verifies = false;
    std::unique_ptr<Transfer> transfer = nullptr;  // null after a failure
    uint64_t from = 0;                             // the sequence number that it continues from
  };
  std::vector<Lane> lanes;
  std::map<std::string, std::string> errors;  // by node
  bool foundModifiedReplica = false;
  uint64_t sequence = 0;
  int64_t capturedAtMs = 0;  // since 1970
  milliseconds pause{0};

 private:
  using Step = std::function<base::Task<>(Lane&)>;
  base::Task<> forEachLane(Step step);
  base::Task<> attempt(Lane& lane, base::Task<> task);
  base::Task<> openLane(Lane& lane);
  base::Task<> applyLane(Lane& lane);
  base::Task<> scan();
  base::Task<bool> readLive();
  uint64_t sumOf(const char* figure) const;

  Site& site_;
  Progress progress_;
};

}  // namespace storage
