#pragma once

// Publishes which hooks fail on this node, so that every node can report them.

#include <map>
#include <string>
#include <utility>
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

  // Returns the names of the nodes on which the hook fails.
  std::vector<std::string> nodesOf(const std::string& hook) const;

 private:
  using ByName = std::map<std::string, std::string>;

  void publish();
  std::vector<std::pair<std::string, ByName>> ofEachNode() const;
  std::vector<std::string> warnings() const;

  catalog::Context& c_;
  const Runner& runner_;
  ByName published_;
};

}  // namespace hooks
