#pragma once

// Applies the restart policy of containers whose volume can fail over. The engine would start them
// after a reboot, before this node knows whether it is still the home. Their policy is therefore
// kept in the volume's object, and the engine has "no".

#include <map>
#include <set>
#include <string>

#include "storage/jobs/users.h"

namespace storage {

// Returns the restart policy that is kept for the container, in JSON, or nullptr.
const std::string* keptRestartPolicy(const Directory& volumes,
                                     const catalog::ContainerIndex::Entry& container);

class Restarts {
 public:
  explicit Restarts(Site& site);

 private:
  struct Attempts {
    uint64_t count = 0;
    base::Backoff backoff{milliseconds(500), std::chrono::seconds(60)};
    base::Time startedAt = {};
    bool isWaiting = false;
  };
  void reconcile();
  // Whether a kept policy asks for it to run, given the stops that users have requested.
  bool isWanted(const std::string& container, const std::string& policy) const;
  void publishWanted();
  void supervise(const Volume& volume, const std::string& container);
  void handleEvent(std::string_view json);
  base::Task<> withhold(std::string volumeId, std::string container);
  base::Task<> giveBack(std::string volumeId, std::string container, std::string policy);
  base::Task<> restart(std::string container, std::string policy);
  base::Task<> confirmStop(std::string container);
  base::Task<> setEnginePolicy(std::string container, std::string policy);
  void rememberKept();
  base::Task<> giveAllBack();
  void load();
  base::Task<> save();

  Site& site_;
  // Containers that a user has stopped, and whether the engine has restarted since.
  std::map<std::string, bool> stopped_;
  std::set<std::string> stopping_;  // by a user, or by an engine that is shutting down
  std::set<std::string> finished_;  // their policy does not restart them
  std::map<std::string, Attempts> attempts_;
  std::map<std::string, std::string> kept_;  // by container; the objects go when the node leaves
  bool isLoaded_ = false;
  Chores chores_;
  catalog::Controller controller_, afterLeaving_;
};

}  // namespace storage
