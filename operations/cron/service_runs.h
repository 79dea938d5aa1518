#pragma once

// The runs of job services. A service's object has its active run, so any node can start one, and
// whichever node leads the services ends it.

#include <map>
#include <optional>
#include <set>
#include <string>

#include "operations/cron/history.h"
#include "operations/cron/jobs.h"

namespace cron {

class ServiceRuns {
 public:
  ServiceRuns(catalog::Context& context, services::ServiceDirectory& services, Jobs& jobs,
              History& history, LostNodes lost);

  // Does nothing if the run has been started before. Returns it as started, or as skipped.
  base::Task<Run> start(Job job, Run run);
  std::optional<Run> activeRunOf(const Job& job) const;
  // Returns the end of the logs of the service's current tasks.
  base::Task<std::string> outputOf(std::string service);

 private:
  void reconcile();
  bool isUnderWay(const services::Task* task) const;
  std::optional<Run> displacedBy(const Job& job, const Run& next) const;
  bool hasTimedOut(const Job& job, const services::ScheduledRun& run) const;
  bool mayFindTasks(const std::string& run);
  base::Task<> notePlaced(std::string service, std::string run, uint64_t slots);
  base::Task<> finish(std::string service, Run run);
  std::vector<const services::Task*> currentTasks(const services::Service& service) const;
  Run placed(Run run, const services::Task* task) const;

  catalog::Context& context_;
  const services::ServiceDirectory& services_;
  Jobs& jobs_;
  History& history_;
  const LostNodes lost_;
  std::set<std::string> storing_;  // the IDs of the runs whose state is being stored
  std::map<std::string, base::Time> unknownSince_;  // by run, counted while all nodes report
  int64_t leadsSince_ = 0;                          // milliseconds since 1970
  catalog::Controller controller_;
};

}  // namespace cron
