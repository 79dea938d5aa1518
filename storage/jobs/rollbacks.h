#pragma once

// Rolls a group of volumes back to one snapshot. Each of their homes runs a part: it checks all
// that can fail, stops the containers, saves the current data, and writes the snapshot. No
// container starts before all volumes are written.

#include <map>
#include <string>
#include <vector>

#include "storage/jobs/restores.h"
#include "storage/jobs/snapshots.h"

namespace storage {

class Rollbacks {
 public:
  Rollbacks(Site& site, Snapshots& snapshots, Restores& restores);

  // The home of the first volume must be this node.
  base::Task<> rollBack(std::vector<RestoreSource> sources, Job& job);
  // Checks that the snapshots can be read and that the disks have room, and stops no container.
  base::Task<> rehearse(std::vector<RestoreSource> sources);

 private:
  struct Part {
    Job& job;
    Party& party;
    Restore restore;  // without the members that differ by volume
    Snapshot safety;  // of the current data
    std::vector<RestoreSource> sources = {};
    std::vector<std::string> ids = {};
    std::vector<Restores::Staged> staged = {};
    bool isBegun = false;
  };
  std::map<std::string, std::string> requestsFor(const std::vector<RestoreSource>& sources,
                                                 const std::string& id) const;
  Part partOf(Job& job, Party& party, const std::string& request) const;
  base::Task<> rehearsePart(Party& party, std::string request);
  base::Task<> runForPeer(Party& party, std::string request);
  base::Task<> runPart(Job& job, Party& party, std::string request);
  std::vector<Volume> volumesOf(const Part& part) const;
  base::Task<> checkUsers(Part& part);
  base::Task<> checkData(Part& part);
  base::Task<> checkSafetySnapshot(Volume volume);
  base::Task<> stopContainers(Part& part);
  base::Task<> saveCurrent(Part& part);
  base::Task<> replace(Part& part);
  base::Task<> undo(Part& part);

  Site& site_;
  Snapshots& snapshots_;
  Restores& restores_;
};

}  // namespace storage
