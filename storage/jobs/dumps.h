#pragma once

// Saves the dumps of databases. A dump's home is the node of its container.

#include <map>
#include <string>
#include <vector>

#include "storage/jobs/users.h"
#include "storage/model/snapshot.h"

namespace storage {

// Returns the running containers on that node that ask for this dump, the best first.
std::vector<User> dumpSourcesOn(const Site& site, const cluster::NodeId& node,
                                const std::string& name);
// Returns the one on this node. Throws base::ApiError.
User dumpSourceOf(const Site& site, const Volume& dump);
// Whether its container has only just started, so that a scheduled dump should wait.
bool isDatabaseStarting(const Site& site, const Volume& dump);
// Waits for the dumps of the containers that a snapshot of these volumes stops, and holds back
// further ones.
base::Task<> holdDumps(Site& site, std::vector<Volume> volumes, base::KeyedLock::Guard& held);
// Throws base::ApiError if a container that members may use would continue a protected series.
base::Task<> requireSameProtection(Site& site, Volume dump, std::string container);

class Dumps {
 public:
  explicit Dumps(Site& site);

  // On the home. It saves no snapshot unless the command has succeeded and all output has arrived.
  base::Task<> save(Volume volume, Snapshot snapshot, Progress progress);
  // On any node. Returns what the last dump wrote to stderr if it failed. That can hold secrets.
  base::Task<std::string> lastErrorOutput(Volume volume);

 private:
  base::Task<> awaitDatabase(Volume volume);
  base::Task<> followProtection(Volume volume, User source);
  base::Task<std::string> errorOutputHere(std::string request);

  Site& site_;
  std::map<std::string, std::string> errorOutputs_;  // by ID
};

}  // namespace storage
