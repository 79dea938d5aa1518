#pragma once

// Keeps the objects in step with this node's volumes and with the labels on them and on their
// containers. A volume gets its object when a container first uses it: until then it can still
// follow a container to another node.

#include <map>
#include <optional>
#include <string>

#include "storage/jobs/restore_sources.h"
#include "storage/jobs/writer_labels.h"

namespace storage {

class Adoption {
 public:
  explicit Adoption(Site& site);

  // Gives a volume of this engine its object, unless it has one, and returns its ID. `from` has the
  // fields that do not come from the engine, which are all for a directory or a dump.
  base::Task<std::string> adopt(std::string name, std::optional<Volume> from = std::nullopt);
  // Lets go of a volume that a client is about to remove. Throws base::ApiError.
  base::Task<> release(std::string id);

  base::Task<> relabel(std::string id, LabelSource source);

 private:
  base::Task<> describe(Volume& volume);
  void followGroup(const Volume& volume);
  void reconcileDirectory(const Volume& volume);
  void reconcile();
  void reconcileVolume(const std::string& name, const labels::Labels& own);
  std::vector<User> recordedWritersOf(const std::string& name, const Volume* volume) const;
  std::optional<LabelSource> containerLabelsOf(const std::string& name, const Volume* volume);
  base::Task<> adoptUnlessStale(std::string name);
  base::Task<> reclaim(Volume volume);
  base::Task<> noteReturnedCopy(Volume volume);
  base::Task<> recordCompanions(std::string id, std::set<std::string> companions);
  base::Task<> checkExists(Volume volume);
  base::Task<> releaseShared(Volume volume);

  Site& site_;
  bool hasSeenLabels_ = false;
  std::map<std::string, base::Time> unusedSince_;
  std::map<std::string, WriterLabels> writerLabels_;  // by the volume's ID
  Chores chores_;
  catalog::Controller controller_;
};

// Creates the volume on this engine as it was first created, unless it exists.
base::Task<> createEngineVolume(Site& site, std::string definition);
// The same for a volume or a directory that a restore is about to write.
base::Task<> provideHome(Site& site, const Volume& volume);

}  // namespace storage
