#pragma once

// The leader makes a replica the home of a volume whose node is lost, after that node must have
// stopped its containers, and only within the volume's maximum loss. A home that is up, but has
// lost the volume, does the same itself.

#include <map>
#include <set>
#include <string>
#include <utility>

#include "storage/jobs/moves.h"

namespace storage {

class Failover {
 public:
  explicit Failover(Site& site);

  // For a user who accepts any loss; it runs on any node, but on the home for a lost volume. `node`
  // may be empty. Returns a sentence.
  base::Task<std::string> promote(std::string id, std::string node, Progress progress);

 private:
  struct Standby {
    std::string node;
    milliseconds age{0};  // of its oldest volume
    uint64_t epoch = 0;
    base::Time askedAt = {};
    bool isTorn = false;
  };
  struct Plan {
    std::vector<Volume> volumes;
    Cargo cargo;
  };
  void reconcile();
  bool isFenced(const Volume& volume, const cluster::Node& home) const;
  base::Task<> failOverLost(std::string id);
  base::Task<> commitWithinMaxLoss(Plan plan, base::Time lostAt);
  base::Task<> stopContainers(Volume volume);
  Plan planFor(const Volume& volume) const;
  Plan planPromotion(const Volume& volume) const;
  base::Task<> failOver(std::string id, base::Time lostAt);
  base::Task<Standby> chooseStandby(Plan plan, std::string onlyNode);
  base::Task<Standby> examine(std::vector<Volume> volumes, std::string node);
  base::Task<> commit(Plan plan, std::string node);
  base::Task<> moveSharedHome(Volume volume);
  void explain(const std::string& id, const std::string& why);

  Site& site_;
  std::map<std::string, base::Time> lostAt_;  // by node
  // The lost homes and the volumes whose obstacle was logged.
  std::set<std::pair<std::string, std::string>> explained_;
  Chores chores_;
  catalog::Controller controller_;
};

}  // namespace storage
