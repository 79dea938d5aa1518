#pragma once

// Moves volumes of this node to another one, with their containers. The data is copied while they
// run. They are stopped only for the last pass, after which one edit of an object commits the move,
// and the new home continues (arrivals.h).

#include <set>
#include <string>
#include <vector>

#include "storage/jobs/adoption.h"
#include "storage/jobs/snapshots.h"

namespace storage {

// Waits until the new home of a committed handover has started the containers. Throws its error.
base::Task<> awaitArrival(Site& site, const Volume& lead);

class Moves {
 public:
  Moves(Site& site, Adoption& adoption, Snapshots& snapshots)
      : site_(site), adoption_(adoption), snapshots_(snapshots) {}

  // With an empty `to`, it chooses the node. `returning` are the containers of a move that is being
  // taken back.
  base::Task<> move(std::string name, std::string to, Progress progress,
                    std::optional<std::vector<Follower>> returning = std::nullopt);
  // Starts the containers again after a move of this node that was not committed.
  base::Task<> rollBack(std::string leadId);

 private:
  std::string chooseNode(const Volume& volume, const Cargo& cargo);
  base::Task<> reserve(std::vector<Volume> volumes, std::string to);
  base::Task<> bringImages(Cargo cargo, std::string to);
  base::Task<> switchOver(SyncRound& round, std::vector<Volume> volumes, Handover handover);
  base::Task<> rollBackLocked(std::string leadId);

  Site& site_;
  Adoption& adoption_;
  Snapshots& snapshots_;
};

}  // namespace storage
