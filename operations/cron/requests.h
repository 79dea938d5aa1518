#pragma once

// Clients' requests about scheduled jobs. Any node serves them.

#include <map>
#include <string>
#include <vector>

#include "operations/cron/command_runs.h"
#include "operations/cron/service_runs.h"

namespace cron {

class Requests {
 public:
  Requests(catalog::Context& context, Jobs& jobs, History& history, CommandRuns& commands,
           ServiceRuns& services);

  // Returns why the last run failed, by the name of the job.
  std::map<std::string, std::string> failures();

 private:
  struct Runs {
    std::vector<std::pair<Run, cluster::Node>> all;  // the newest first, with the node that has it
    std::vector<std::string> warnings;
  };
  std::vector<api::CronJob> list();
  base::Task<Runs> runsOf(Job job);
  base::Task<> addRunsOn(cluster::Node node, std::string job, Runs& runs);
  base::Task<api::CronHistory> history(const catalog::ApiRequest& request);
  base::Task<catalog::Content<>> output(const catalog::ApiRequest& request);
  std::string outputHere(const docker::Query& query);
  base::Task<api::CronRun> runNow(const catalog::ApiRequest& request);
  base::Task<Job> awaitJob(std::string reference);
  base::Task<Job> admit(const catalog::ApiRequest& request);

  catalog::Context& context_;
  Jobs& jobs_;
  History& history_;
  CommandRuns& commands_;
  ServiceRuns& services_;
};

}  // namespace cron
