#pragma once

// Publishes which hooks fail on this node, so that `docker info` warns of them on every node.

#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "workloads/hooks/runner.h"

namespace hooks {

class Failures {
 public:
  // Both must outlive it.
  Failures(catalog::Context& c, Runner& runner);
  Failures(const Failures&) = delete;
  Failures& operator=(const Failures&) = delete;

 private:
  void publish();
  std::vector<std::string> warnings() const;

  catalog::Context& c_;
  const Runner& runner_;
  std::vector<std::string> published_;
};

}  // namespace hooks
