#pragma once

// Services and their tasks, as swarm mode's managers have them: every node is one.

#include <vector>

#include "ingress/balancer.h"
#include "overlay/model/network_directory.h"
#include "proxy/api/api_context.h"
#include "proxy/api/kept_log_calls.h"
#include "workloads/orchestrator/images/image_trust.h"
#include "workloads/orchestrator/move/draining.h"
#include "workloads/services/store/service_directory.h"
#include "workloads/services/store/service_edits.h"
#include "workloads/services/store/shown.h"

namespace proxy {

class ServiceCalls {
 public:
  struct Parts : ApiContext {
    const overlay::NetworkDirectory& networks;
    const services::ServiceDirectory& directory;
    services::ServiceEdits& edits;
    const orchestrator::Draining& draining;
    const ingress::Balancer& balancer;
    orchestrator::ImageTrust& images;
    KeptLogCalls& keptLogs;
  };
  // All must outlive it.
  explicit ServiceCalls(Parts parts) : parts_(parts) {}

  base::Task<> list(Exchange& exchange, RouteMatch match);
  base::Task<> create(Exchange& exchange, RouteMatch match);
  base::Task<> inspect(Exchange& exchange, RouteMatch match);
  base::Task<> update(Exchange& exchange, RouteMatch match);
  // The body: what is to be different (workloads/services/store/clone.h).
  base::Task<> clone(Exchange& exchange, RouteMatch match);
  base::Task<> remove(Exchange& exchange, RouteMatch match);
  base::Task<> logs(Exchange& exchange, RouteMatch match);

  base::Task<> taskList(Exchange& exchange, RouteMatch match);
  base::Task<> inspectTask(Exchange& exchange, RouteMatch match);
  base::Task<> taskLogs(Exchange& exchange, RouteMatch match);

 private:
  base::Task<std::vector<std::string>> warningsFor(const services::ServiceSpec& spec,
                                                   services::Rights rights);
  const services::Task& task(std::string_view reference) const;
  std::vector<services::Task> remainingOn(const std::string& node) const;
  std::map<std::string, std::string> whyTasksStay(const std::vector<std::string>& nodes) const;
  std::string shownTask(const services::Task& task, uint64_t pid = 0) const;
  base::Task<uint64_t> pidOf(std::string container, std::string node) const;
  std::vector<services::Attachment> attachmentsOf(const services::Task& task) const;
  std::string idOf(std::string_view kind, const std::string& reference) const;
  base::Task<> sendLogs(Exchange& exchange, RouteMatch match, std::string service,
                        std::string task);

  void rememberRemoved(const KeptSource& kept);

  Parts parts_;
  // The CLI inspects the task of each line of a service's logs, and fails if there is none. The
  // removed tasks whose logs this node has sent therefore stay visible for a while.
  std::map<std::string, std::pair<services::Task, base::Time>> removedTasks_;
};

}  // namespace proxy
