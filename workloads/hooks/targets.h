#pragma once

// Stores the cluster's notification targets, and serves the routes under /drover/notifications.

#include <functional>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "workloads/hooks/failures.h"
#include "workloads/hooks/target.h"

namespace hooks {

class Targets {
 public:
  using Listener = std::function<void(const std::vector<Hook>& hooks)>;
  // `changed` receives the hooks of all targets after each change. `c` and `failures` must outlive
  // it.
  Targets(catalog::Context& c, const Failures& failures, Listener changed);
  Targets(const Targets&) = delete;
  Targets& operator=(const Targets&) = delete;

 private:
  std::vector<Target> sortedByName() const;
  void publish() const;
  std::vector<api::NotificationTarget> list() const;
  base::Task<api::NotificationTarget> add(api::NewNotificationTarget request);
  base::Task<> create(Target target);
  base::Task<> remove(std::string name);

  catalog::ObjectStore& store_;
  const Failures& failures_;
  const Listener changed_;
};

}  // namespace hooks
