#pragma once

// Calls the providers for the instances that the leader has assigned to this node. Every step can
// be interrupted, and repeated by another node.

#include <memory>

#include "operations/pools/lifecycle.h"
#include "operations/pools/site.h"

namespace pools {

class Worker {
 public:
  // `site` must outlive it.
  explicit Worker(Site& site);

  // Starts the calls that are due, and cancels those that are no longer this node's.
  void reconcile();
  void cancelAll() { jobs_.clear(); }

 private:
  struct Job {
    Phase phase;
    base::Time startedAt;
    std::unique_ptr<base::Scope> scope;
  };

  base::Task<> run(Pool pool, Instance instance);
  base::Task<Outcome> create(Pool pool, Instance instance);
  base::Task<std::string> prepareToken(Pool pool, Instance instance);
  base::Task<> storeState(std::string token);
  base::Task<> destroy(Pool pool, Instance instance);
  bool releaseNode(const Pool& pool, const Instance& instance);

  Site& site_;
  std::map<std::string, std::string> states_;  // that are not stored yet, by token
  base::Scope writes_;
  std::map<std::string, Job> jobs_;  // by instance
};

}  // namespace pools
