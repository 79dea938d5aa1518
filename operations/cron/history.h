#pragma once

// The runs that this node has carried out, in STATE_DIR/cron.db. The node also publishes the record
// cron/JOB with its latest runs, so that every node knows how a job is doing.

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "operations/cron/lost_nodes.h"
#include "operations/cron/run.h"

namespace cluster {
class Database;
}

namespace cron {

// How many runs of a job a node keeps, apart from the skipped ones, and how many of those.
inline constexpr int64_t keptRuns = 20;

struct LatestRuns {
  std::optional<Run> active, last;  // `last` has ended, and was not skipped
};

class History {
 public:
  History(catalog::Context& context, LostNodes lost, std::string path);
  ~History();

  // ---- of this node. A full disk loses the history, but does not fail a run.
  void save(const std::vector<Run>& runs, std::string_view output = {});
  std::vector<Run> runsOf(const std::string& job);
  std::optional<std::string> outputOf(const std::string& job, const std::string& run);
  bool has(const Run& run);
  std::vector<Run> activeRuns() const;
  // Deletes the runs of the jobs that `isGone` names, once the last of them is a week old.
  void forget(const std::function<bool(const std::string& job)>& isGone);

  // ---- of all nodes
  LatestRuns latestOf(const std::string& job) const;
  // Returns the ID of a node that may be running the job's command, or an empty string.
  std::string activeNodeOf(const std::string& job) const;

 private:
  cluster::Database* database(bool creates);
  void load();
  void note(const Run& run);
  void publish(const std::string& job);
  bool mayBeRunning(const cluster::NodeId& owner, const Run& run) const;

  catalog::Context& context_;
  const LostNodes lost_;
  const std::string path_;
  std::unique_ptr<cluster::Database> database_;
  std::map<std::string, LatestRuns> own_;
  std::set<std::string> underWay_;  // the IDs of the runs that this process has saved as active
  std::map<std::string, std::map<cluster::NodeId, LatestRuns>> published_;
};

}  // namespace cron
