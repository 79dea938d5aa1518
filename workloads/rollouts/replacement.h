#pragma once

// The steps that every replacement of a container on its own node shares. The leader runs them.

#include <memory>
#include <string>

#include "workloads/rollouts/rollouts.h"

namespace rollouts {

// Returns the spec that the container's node has published, or an empty object.
std::string specOfContainer(const catalog::Context& c, const catalog::ContainerIndex::Entry& entry);
// Returns false if a client has interrupted the update, or a node or a registry did not respond.
bool isVerdict(const base::Status& status);

class Replacement {
 public:
  // All must outlive it.
  Replacement(catalog::Context& c, scheduler::Scheduler& scheduler,
              orchestrator::Module& orchestrator, Rollouts& rollouts)
      : c_(c), scheduler_(scheduler), orchestrator_(orchestrator), rollouts_(rollouts) {}

  // Returns why the container cannot be replaced by itself, or an empty string.
  std::string whyTied(const catalog::ContainerIndex::Entry& entry) const;
  // Returns whether the placement labels of this spec allow the node.
  bool fitsNode(const std::string& spec, const cluster::Node& node) const;
  // Returns an empty string if the container has the architecture of its node.
  base::Task<std::string> platformOf(cluster::Node node, std::string container);
  // No other container is moved or replaced while the result exists.
  base::Task<std::shared_ptr<void>> awaitTurn();
  base::Task<Predecessor> observe(cluster::Node node, std::string container) {
    return rollouts_.observe(std::move(node), std::move(container));
  }
  base::Task<base::Status> awaitReady(cluster::Node node, Predecessor predecessor,
                                      std::string successor);

 private:
  catalog::Context& c_;
  scheduler::Scheduler& scheduler_;
  orchestrator::Module& orchestrator_;
  Rollouts& rollouts_;
};

}  // namespace rollouts
