#pragma once

// A restic repository, in a volume's store or on a backup target. Failures throw
// std::runtime_error with restic's explanation.

#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>

#include "storage/model/snapshot.h"
#include "storage/model/target.h"
#include "storage/worker/transfer.h"
#include "storage/worker/workers.h"

namespace storage {

inline constexpr const char* clusterRepository = "cluster";
inline constexpr const char* localRepository = "/data/store/repository";
inline constexpr const char* incomingPath = "/data/store/incoming";
inline constexpr const char* incomingRepository = "/data/store/incoming/volume";

// The key does not open the repository.
class WrongKey : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

class Repository {
 public:
  static base::Task<Repository> onNode(Workers& workers, std::string node, std::string volumeId);
  // The same in a worker of its own. `needs.store` is the volume's ID.
  static base::Task<Repository> inJob(Workers& workers, std::string node, JobNeeds needs);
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
  // On a target, `likeLocal` takes the chunk parameters of the store's repository, so that copies
  // deduplicate.
  base::Task<> init(bool likeLocal = false);
  // Makes incomingRepository the store's repository.
  base::Task<> adoptIncoming();
  // Returns the output of `restic snapshots --json`, which is empty without a repository.
  base::Task<std::string> list() { return listWith({}); }
  // The same after the jobs that use this node's repository have ended, such as one that is saving
  // a snapshot.
  base::Task<std::string> listWhenIdle() { return listWith(words("exclusive=1")); }

  // Saves the directory `volume` in `parent`. The backup has locked the replica when the first
  // step returns.
  base::Task<std::unique_ptr<Exec>> startBackup(std::string parent, const Volume& volume,
                                                const Snapshot& snapshot, Progress progress);
  // Saves the frames that are then written to the process (storage/replication/supervisor.h).
  base::Task<std::unique_ptr<Exec>> startDump(const Snapshot& snapshot);
  base::Task<> finishBackup(std::unique_ptr<Exec> backup);
  // Saves one file.
  base::Task<> saveFile(std::string name, std::string content);

  // These take restic's IDs.
  base::Task<std::string> loadFile(std::string id, std::string name);
  // With a `path` below the volume's root, it restores only that.
  base::Task<> restore(std::string id, std::string parent, Progress progress,
                       std::string path = {});
  base::Task<> dump(std::string id, std::string path, Exec::Sink sink);
  // Reads what startDump() has saved.
  base::Task<> readDump(std::string id, Exec::Sink sink);
  base::Task<bool> hasDirectory(std::string id, std::string path);
  // `from` is the directory of a repository in the store.
  base::Task<> copyFrom(Arguments ids, std::string from = localRepository);
  // `change` is "--add=TAG" or "--remove=TAG". It gives the snapshot a new ID.
  base::Task<> tag(std::string id, std::string change);
  // Returns whether the index has everything that the snapshot refers to.
  base::Task<bool> isWhole(std::string id);
  // `which` are IDs or retention flags.
  base::Task<> forget(Arguments which);
  // Also works on a full disk, as far as whole files are unused.
  base::Task<> prune();

  struct Damage {
    std::string message;
    std::set<std::string> corruptPacks;
  };
  // Checks the structure, and reads a part of the data, such as "10%" or "3/30", unless that is
  // empty. Returns nothing if all is intact.
  base::Task<std::optional<Damage>> check(std::string dataSubset);
  // The same, but it throws for damage too.
  base::Task<> requireIntact(std::string dataSubset);
  // Makes the index describe what can be read, so that the next copy stores the rest again.
  base::Task<> dropUnreadable(Damage damage, std::string dataSubset);

 private:
  struct Run {
    Arguments arguments;
    Arguments options = {};    // of `drover-volume run`
    Arguments operands = {};   // after all flags
    Arguments variables = {};  // see storage/replication/supervisor.h
    Exec::Sink sink = nullptr;
    bool mayBeMissing = false;
    bool isProbe = false;
    bool mayFail = false;       // with status 1
    Damage* failure = nullptr;  // gets what restic has said then
  };
  Repository(const Workers& workers, Workers::JobWorker worker, bool hasStore)
      : workers_(&workers), worker_(std::move(worker)), hasStore_(hasStore) {}

  base::Task<std::unique_ptr<Exec>> start(Run run);
  base::Task<uint64_t> exitStatusOf(Exec& exec);
  base::Task<> initLocal();
  base::Task<std::string> listWith(Arguments options);
  // These return false after a failure that the run allows.
  bool judge(const Exec& exec, uint64_t status, const Run& run) const;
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
