#pragma once

// The new home's part of a move or a failover: the replica becomes the volume, and the containers
// are recreated. Every step can be repeated, so a restart of droverd only delays it.

#include <map>
#include <string>
#include <vector>

#include "storage/jobs/moves.h"

namespace storage {

class Arrivals {
 public:
  Arrivals(Site& site, Moves& moves);

  // Does nothing if the volume has no committed handover to this node.
  base::Task<> arrive(std::string leadId);

 private:
  base::Task<std::string> expect(std::string request);
  base::Task<std::string> awaitEnd(std::string request);
  base::Task<> arriveLocked(Volume lead);
  base::Task<std::vector<Volume>> currentVolumes(Volume lead);
  base::Task<bool> isUntouched(std::vector<Volume> volumes, Handover handover);
  // Returns the volumes whose replicas can be used.
  base::Task<std::vector<Volume>> seal(std::vector<Volume> volumes, Handover handover);
  // Marks the volumes that this node has no files of as lost, and returns a message if there are
  // any.
  base::Task<std::string> promote(std::vector<Volume> volumes, std::vector<std::string> sealed);
  base::Task<std::string> bringContainers(std::vector<Follower>& containers, Handover::Cause cause);
  base::Task<> finish(Volume lead, std::vector<Follower> successors);
  base::Task<Workers::JobWorker> renamer(std::string volumeId);

  Site& site_;
  Moves& moves_;
  // Started before the containers stop, to keep that time short.
  Workers::JobWorker expected_;
  base::Timer expectation_;
  std::map<std::string, std::pair<uint64_t, std::string>> failures_;  // epoch and error, by lead
};

}  // namespace storage
