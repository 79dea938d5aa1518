#pragma once

// To know what other nodes have done by now, and not only what they have told: each is asked to
// publish what its engine has done through it, and which version of its records has all of that;
// then we catch up to it (cluster/causality.h). For who is about to say no, or waits for a record.

#include <functional>
#include <vector>

#include "cluster/catalog/controller.h"
#include "cluster/causality.h"

namespace orchestrator {

class CatchUp {
 public:
  // What it is made of; all must outlive it.
  struct Parts : catalog::Runtime {
    cluster::Causality& causality;
    // The same of ourselves: waits until what our engine has done is published.
    std::function<base::Task<>()> publish;
    std::function<base::Task<>()> publishImages;
  };
  explicit CatchUp(Parts parts) : parts_(std::move(parts)) {}

  // Of these, all at once; those that are down are not asked. Ends when all is known here, after
  // cluster::catchUpLimit at the latest.
  base::Task<> with(std::vector<cluster::Node> nodes);
  base::Task<> withAll();
  // Waits until this node's records have the images that were just built, pulled or tagged here.
  base::Task<> withOwnImages() { return parts_.publishImages(); }

 private:
  base::Task<> withOne(cluster::Node node);

  Parts parts_;
};

}  // namespace orchestrator
