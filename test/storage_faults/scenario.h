#pragma once

// One seed: a container with two volumes, sometimes a second one in its group on another node,
// requests through drover's API and faults, and then a calm phase in which all must recover.

#include <string>
#include <vector>

#include "test/storage_faults/outages.h"

namespace storage_faults {

class Scenario {
 public:
  // `world` must outlive it.
  explicit Scenario(World& world);

  // Throws if an invariant is violated.
  void run();
  // Runs a fixed sequence instead, in which restores of a group replace unfinished ones.
  void runTwoRestores();
  // Runs a rollback instead, whose first attempts to start the container fail.
  void runFailedStarts();

 private:
  struct Application {
    std::string name;
    std::vector<std::string> volumes;
  };

  void deploy();
  std::string specOf(const Application& application) const;
  bool isProtected();
  base::Task<> tick();

  void act();
  void armFault(uint64_t withinPoints);
  void beginOutage(Host& host);
  void rollBack(const Application& application, const std::string& volume);
  // Returns the state in which the job ends.
  std::string restoreGroup(const std::string& snapshot);
  bool writesUploads(const std::string& what);
  void leaveRestoreUnfinished(const std::string& snapshot);
  void replaceDuringRetry(const std::string& snapshot);
  void replaceOnOneHome(const std::string& snapshot);
  void resolveLoss(const Application& application);
  void repeatMixedRestore();

  void recover();
  std::string whyUnhealthy();
  void recreateIfGone(const Application& application);
  void requireBackup();
  // Returns the IDs of the snapshots and backups that the API lists as good, after checking them.
  std::vector<std::string> checkSnapshots(const Application& application);

  Host& anyHost() { return hosts_[world_.draw(Hosts::count)]; }
  base::HttpReply call(const std::string& method, const std::string& target,
                       const std::string& body = "");
  // Returns the job's ID, or an empty string if the request is refused.
  std::string startJob(const std::string& volume, const std::string& kind, const std::string& body);
  std::string stateOfJob(const std::string& id);
  std::map<std::string, std::string> volumeStates();

  World& world_;
  Hosts hosts_{world_};
  Outages outages_{world_, hosts_};
  std::vector<Application> applications_;
  std::string maxLoss_, restartPolicy_;
  base::Scope ticks_;
};

}  // namespace storage_faults
