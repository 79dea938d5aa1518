#pragma once

// The labels of scheduled jobs: io.drover.cron.OPTION, io.drover.cron.NAME.OPTION for further jobs,
// and swarm.cronjob.*.

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "labels/policy.h"
#include "labels/problem.h"
#include "labels/schedule.h"

namespace labels {

inline constexpr std::string_view cronPrefix = "io.drover.cron.",
                                  swarmCronjobPrefix = "swarm.cronjob.";

struct CronJob {
  std::string name;  // empty for the labels without one
  std::string scheduleText;
  Schedule schedule;                 // off for a job that runs only on request
  std::vector<std::string> command;  // empty if the job is the service itself
  std::chrono::milliseconds timeout = std::chrono::hours(24);
  std::chrono::milliseconds catchUp = std::chrono::hours(1);
  bool replaces = false;  // a run that is still active
  // The number of tasks if swarm.cronjob.* makes a job of a service, whatever its mode.
  uint64_t swarmReplicas = 0;
};

struct CronJobs {
  std::vector<CronJob> jobs;
  std::optional<Problem> problem;  // there are no jobs then

  // Returns the one without a command, or nullptr.
  const CronJob* ofService() const;
};
CronJobs cronJobsOf(const Labels& labels);

inline bool isCronLabel(std::string_view key) {
  return key.starts_with(cronPrefix) || key.starts_with(swarmCronjobPrefix);
}

}  // namespace labels
