#pragma once

// A restic repository, in a volume's store or on a backup target. Failures throw
// std::runtime_error with restic's explanation.

#include <memory>
#include <optional>
#include <string>

#include "storage/model/snapshot.h"
#include "storage/model/target.h"
#include "storage/worker/transfer.h"
#include "storage/worker/workers.h"

namespace storage {

inline constexpr const char* clusterRepository = "cluster";

class Repository {
 public:
  static base::Task<Repository> onNode(Workers& workers, std::string node, std::string volumeId);
  // `path` is below the target's URL. restic runs on `node`, with what `needs` asks for.
  static base::Task<Repository> onTarget(Workers& workers, std::string node, Target target,
                                         std::string path, JobNeeds needs);
  static base::Task<Repository> onTarget(Workers& workers, std::string node, Target target,
                                         std::string path) {
    return onTarget(workers, std::move(node), std::move(target), std::move(path), {});
  }
  // Returns another repository of the same target.
  Repository sibling(std::string path) const;
  const Worker& worker() const { return *worker_; }

  // For a target, this also fails quickly if it cannot be reached.
  base::Task<bool> exists();
  // `likeLocal` takes the chunk parameters of the store's repository, so that copies deduplicate.
  base::Task<> init(bool likeLocal = false);
  // Returns the output of `restic snapshots --json`, which is empty without a repository.
  base::Task<std::string> list();

  // Saves the directory `volume` in `parent`. The backup has locked the replica when the first
  // step returns.
  base::Task<std::unique_ptr<Exec>> startBackup(std::string parent, const std::string& volumeName,
                                                const Snapshot& snapshot, Progress progress);
  base::Task<> finishBackup(std::unique_ptr<Exec> backup);
  // Saves one file.
  base::Task<> saveFile(std::string name, std::string content);
  base::Task<std::string> loadFile(std::string name);

  // These take restic's IDs.
  base::Task<> restore(std::string id, std::string parent, Progress progress);
  base::Task<> dump(std::string id, std::string path, Exec::Sink sink);
  base::Task<> copyFromLocal(std::string id);
  // `which` are IDs or retention flags.
  base::Task<> forget(Arguments which);
  base::Task<> prune();
  base::Task<> check(std::string dataSubset);
  // Removes the locks of processes that have ended.
  base::Task<> unlock();

 private:
  struct Run {
    Arguments arguments;
    Arguments options = {};    // of `drover-volume run`
    Arguments variables = {};  // see replication/supervisor.h
    Exec::Sink sink = nullptr;
    bool mayBeMissing = false;
    bool isProbe = false;
  };
  Repository(const Workers& workers, Workers::JobWorker worker, bool hasStore)
      : workers_(&workers), worker_(std::move(worker)), hasStore_(hasStore) {}

  base::Task<std::unique_ptr<Exec>> start(Run run);
  // These return false if the repository does not exist, and that is allowed.
  base::Task<bool> finish(Exec& exec, std::string command, bool mayBeMissing);
  base::Task<bool> execute(Run run);
  void addTarget(Run& run) const;
  std::string place() const;

  const Workers* workers_;
  Workers::JobWorker worker_;
  bool hasStore_;
  std::optional<Target> target_;
  std::string path_;
};

}  // namespace storage
