#pragma once

// A cluster that creates and erases objects quickly and collects their tombstones, under crashes,
// long absences, partitions, full disks, late joins and messages that arrive much too late. Only
// the objects automaton runs. Each host forgets a member that it cannot reach for a few seconds, so
// the voters change often and returning hosts are many generations behind.
//
// Invariants:
// - No host stores an object in or after the generation that collected it.
// - No host reports an object after it has reported its tombstone.
// - No host deletes an object that was not erased, if it was created with a quorum or its serial
//   number is above those of all erased objects of its creator.
// - In the end, all hosts have all such objects, none that was erased, and only a few tombstones.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "cluster/objects/objects.h"
#include "test/simulation/virtual_network.h"

namespace simulation {

class CollectionWorld {
 public:
  explicit CollectionWorld(uint64_t seed);
  ~CollectionWorld();

  // Returns a line for each violated invariant.
  std::vector<std::string> run();
  std::string summary() const;

 private:
  struct Site;
  // Key, creator and serial number: a key can be used again after it was collected.
  using Identity = std::tuple<std::string, NodeId, uint64_t>;

  void start(Site& site);
  void crash(Site& site, Time downtime);
  void updateMembers(Site& site);
  void injectFault();
  void write();
  void create(Site& site);
  void checkDisk(const Site& site);
  bool mustExist(const Identity& identity);
  void checkDeletion(const Site& site, const std::string& key);
  void checkEnd();
  void fail(const std::string& problem);

  VirtualNetwork network_;
  std::vector<std::unique_ptr<Site>> sites_;
  std::map<Identity, bool> created_;            // true: with a quorum
  std::set<Identity> erased_;                   // some host committed a tombstone
  std::map<std::string, Identity> lastErased_;  // by key
  std::map<Identity, uint64_t> collectedIn_;    // the generation
  std::map<NodeId, uint64_t> highestErased_;    // serial number, by creator
  uint64_t generation_ = 0;
  int keys_ = 0, snapshots_ = 0, crashes_ = 0;
  std::vector<std::string> problems_;
};

}  // namespace simulation
