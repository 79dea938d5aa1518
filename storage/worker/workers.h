#pragma once

// The containers in which all work on files runs, so that droverd itself needs no access to them.
//
// Each node that keeps something of a volume has a worker for it, without a network. It mounts the
// hidden volume of the same name at /data/store, and on the home the volume itself, read-only, at
// /data/volume. A job that needs more gets a worker of its own.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/keyed_lock.h"
#include "storage/model/settings.h"
#include "storage/worker/directory.h"
#include "storage/worker/exec.h"
#include "storage/worker/host_programs.h"
#include "storage/worker/peers.h"
#include "storage/worker/waiting.h"

namespace storage {

inline constexpr const char* storePath = "/data/store";
inline constexpr const char* livePath = "/data/volume";
inline constexpr const char* targetPath = "/data/target";
inline constexpr const char* engineVolumesPath = "/data/volumes";

// Returns the name of the worker, and of its hidden volume.
std::string workerName(const std::string& volumeId);

struct JobNeeds {
  std::string store = {};      // a volume's ID
  std::string volume = {};     // the name of a volume to write to, or a directory of the host
  std::string directory = {};  // of the host, at targetPath
  bool isDirectoryReadOnly = false;
  bool hasNetwork = false;
  bool hasEngineVolumes = false;  // the directory of all volumes, to rename files between two
};
// Returns JobNeeds::volume for it.
const std::string& liveSourceOf(const Volume& volume);

class Workers {
 public:
  Workers(catalog::Context& context, const Directory& volumes, Peers& peers, base::KeyedLock& locks,
          const StorageSettings& settings, const HostPrograms& programs);

  // Starts the volume's worker on that node, unless it is running.
  base::Task<Worker> ensure(std::string node, std::string volumeId);

  // The worker is removed with the last copy of the pointer, or else after a minute without use.
  using JobWorker = std::shared_ptr<const Worker>;
  base::Task<JobWorker> startJob(std::string node, JobNeeds needs);

  // ---- on this node
  base::Task<> remove(std::string container);
  // Removes the worker and everything that this node keeps of the volume.
  base::Task<> removeStore(std::string volumeId);
  // Keeps the worker from mounting the volume itself, for as long as the guard exists.
  base::Task<base::KeyedLock::Guard> unmountVolume(std::string volumeId);
  // Returns the engine's description, or nothing if it has no such volume.
  base::Task<std::optional<std::string>> inspectVolume(std::string name);
  // The mark is lost when the worker starts again, or droverd does.
  void markChecked(const std::string& volumeId) { checked_.insert(volumeId); }
  bool isChecked(const std::string& volumeId) const { return checked_.contains(volumeId); }
  void clearCheck(const std::string& volumeId) { checked_.erase(volumeId); }
  // Calls `listener` with the name of each volume that a job's worker mounts.
  void onJobVolume(std::function<void(const std::string&)> listener) {
    onJobVolume_ = std::move(listener);
  }
  base::Task<catalog::NodeReply> callEngine(base::HttpCall call);
  // Returns a path below engineVolumesPath.
  base::Task<std::string> pathOfVolume(std::string name);

  // Returns the argument of drover-volume for the setting storage_min_free.
  std::string minFree() const { return "minFree=" + std::to_string(settings_.minFree); }

 private:
  base::Task<std::string> ensureHere(std::string request);
  base::Task<std::string> startJobHere(std::string request);
  base::Task<std::string> ensureImage();
  base::Task<> removeOtherImages(std::string current);
  base::Task<> createAndStart(std::string name, std::string body);
  base::Task<std::string> mountpointOf(std::string name);
  base::Task<> removeOn(cluster::Node node, std::string container);

  catalog::Context& context_;
  const Directory& volumes_;
  Peers& peers_;
  base::KeyedLock& locks_;
  const StorageSettings& settings_;
  const HostPrograms& programs_;
  std::string image_;
  std::set<std::string> checked_;
  std::map<std::string, std::string> startedAt_;  // of each volume's worker, as last seen
  std::function<void(const std::string&)> onJobVolume_;
  base::Scope removals_;
};

}  // namespace storage
