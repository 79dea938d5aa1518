#pragma once

// This node's view of the stacks: their stored revisions, and the objects that have their label.

#include <map>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "workloads/apps/model/convergence.h"
#include "workloads/apps/model/plan.h"
#include "workloads/apps/port_probes.h"
#include "workloads/apps/site.h"

namespace apps {

class Stacks {
 public:
  Stacks(Site site, PortProbes& portProbes);

  // By name. References are valid until the next await.
  const std::map<std::string, Stack>& all() const { return stacks_; }
  const Stack* find(const std::string& name) const;
  // Returns the stack, or one without revisions.
  Stack copyOf(const std::string& name) const;
  // These throw base::ApiError with status 404. Number 0 is the current revision.
  const Stack& get(const std::string& name) const;
  const Revision& revision(const std::string& name, uint64_t number) const;
  Content content(const Revision& revision) const;

  // Returns the specs of all revisions, and of those since the last one that was deployed.
  std::vector<StackSpecs> history(const Stack& stack) const;
  std::vector<StackSpecs> sinceDeployed(const Stack& stack) const;

  // By the name of their stack; of all stacks if `name` is empty.
  std::map<std::string, std::vector<const services::Service*>> services(
      const std::string& name) const;
  LiveStack live(const std::string& name) const;
  using ReadyTimes = std::map<std::string, services::Instant>;  // Observation::lastReady by service
  std::vector<ServiceProgress> progress(const std::string& name,
                                        const std::vector<const services::Service*>& all,
                                        const ReadyTimes& lastReady = {}) const;
  ServiceProgress progressOf(const services::Service& service, const Observation& seen) const;
  // Return the object with exactly this name, or nullptr.
  const services::Service* service(const std::string& name) const;
  const services::DataObject* data(services::DataKind kind, const std::string& name) const;

  // Changes a stored stack, unless it is gone or `change` returns false, and erases the content
  // that it no longer refers to.
  base::Task<> update(std::string id, std::function<bool(Stack&)> change);
  void onChange(std::function<void()> listener) { listeners_.push_back(std::move(listener)); }

 private:
  void changed(const std::string& id, std::optional<Stack> stack);

  Site site_;
  PortProbes& portProbes_;
  std::map<std::string, Stack> stacks_;
  std::vector<std::function<void()>> listeners_;
};

// Returns the state as the API names it.
std::string_view nameOf(Revision::State state);

// Returns whether the service has the spec of an earlier deploy, which may still fail or roll back.
bool isUnfinished(const services::Service* service);

}  // namespace apps
