#pragma once

// The scheduled jobs of the cluster, as this node knows them. A job keeps its ID when its
// containers are recreated. References are valid until the next await.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "labels/cron.h"
#include "workloads/services/store/service_directory.h"

namespace cron {

struct Job {
  std::string id, name;
  labels::CronJob asked;
  int64_t since = 0;                         // when it got its schedule, in seconds since 1970
  std::string service = {};                  // the ID of its service, if it has one
  std::string group = {};                    // its stack or Compose project
  std::vector<std::string> containers = {};  // their IDs, unless it has a service
  bool isStopped = false;                    // with `docker drover stack stop`

  bool isCommand() const { return !asked.command.empty(); }
};

class Jobs {
 public:
  Jobs(catalog::Context& context, services::ServiceDirectory& services);

  const std::map<std::string, Job>& all();  // by ID
  const Job* find(const std::string& id);
  // Takes a name or an ID. Throws base::ApiError.
  const Job& get(const std::string& reference);
  // Returns the containers that can run its command now, the best first.
  std::vector<const catalog::ContainerIndex::Entry*> containersOf(const Job& job) const;
  // Returns what decides whether members may use the job.
  std::vector<allowlist::Reference> ownersOf(const Job& job) const;
  // Throws base::ApiError if the container is protected, but members can edit the job's service.
  base::Task<> requireTrustedCommand(std::string id, std::string container);
  // Returns the value of Run::environment.
  base::Task<std::string> memberEnvironmentOf(std::string id);

  void onChange(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

 private:
  void forgetOtherSchedules(const services::Service* service);
  void changed();
  void add(Job owner, const std::string& identity, const std::vector<labels::CronJob>& asked,
           const std::map<std::string, Job>& before);
  void addServices(const std::map<std::string, Job>& before);
  void addContainers(const std::map<std::string, Job>& before);

  catalog::Context& context_;
  const services::ServiceDirectory& services_;
  struct Owner {
    std::vector<labels::CronJob> jobs;
    std::string name;
    int64_t renamedAt = 0;
  };
  std::map<std::string, Owner> containers_;  // those that have jobs
  std::map<std::string, Job> jobs_;
  bool isCurrent_ = false;
  std::vector<std::function<void()>> listeners_;
};

}  // namespace cron
