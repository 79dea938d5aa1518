#pragma once

// Stores the cluster's notification targets, and serves the routes under /drover/notifications.

#include <functional>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "workloads/hooks/target.h"

namespace hooks {

class Targets {
 public:
  using Listener = std::function<void(const std::vector<Hook>& hooks)>;
  // `changed` receives the hooks of all targets after each change. `c` must outlive it.
  Targets(catalog::Context& c, Listener changed);
  Targets(const Targets&) = delete;
  Targets& operator=(const Targets&) = delete;

 private:
  std::vector<Target> sortedByName() const;
  void publish() const;
  std::string list() const;
  base::Task<std::string> add(std::string request);
  base::Task<> create(Target target);
  base::Task<std::string> remove(std::string name);

  catalog::ObjectStore& store_;
  const Listener changed_;
};

}  // namespace hooks
