#pragma once

// Runs on the leader. It adds the runs that are due to the clock, starts them, and removes
// them from it. A new leader starts those again that it finds there, which has no effect on a run
// that has started.

#include <map>
#include <set>
#include <string>

#include "operations/cron/clock.h"
#include "operations/cron/command_runs.h"
#include "operations/cron/service_runs.h"

namespace cron {

class Dispatcher {
 public:
  Dispatcher(catalog::Context& context, Jobs& jobs, History& history, CommandRuns& commands,
             ServiceRuns& services);

 private:
  base::Task<> reconcile();
  // Returns the clock as it should be, and adds the runs that will never start to `missed`.
  bool awaitsContainer(const Job& job, int64_t time, int64_t now) const;
  Clock advance(Clock clock, int64_t now, std::vector<Run>& missed);
  std::map<std::string, int64_t> absentNodes(const Clock& clock) const;
  std::optional<int64_t> absentSince(const Job& job,
                                     const std::map<std::string, int64_t>& absent) const;
  void settle(std::vector<DueRun>& due);
  void dispatch(const Clock& clock);
  base::Task<> startCommands(std::string node, std::vector<Run> runs, bool areFresh);
  base::Task<> startService(Job job, Run run);
  void wakeForNext(int64_t after);

  // What this leader knows of a run in the clock.
  enum class Attempt {
    starting,
    started,
    declined,  // its node has not started it, and will not
    unknown,
  };
  struct Tried {
    Attempt attempt = Attempt::starting;
    base::Time at;
    std::string error = {};
    std::string node = {};  // that was asked to run the command
  };

  catalog::Context& context_;
  Jobs& jobs_;
  History& history_;
  CommandRuns& commands_;
  ServiceRuns& services_;
  std::map<std::string, Tried> tried_;  // by the ID of the run
  std::set<std::string> fresh_;         // the runs whose node this leader has just chosen
  catalog::Controller controller_;
};

}  // namespace cron
