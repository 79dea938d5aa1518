#pragma once

// The Engine API versions that the nodes of the cluster serve. A request keeps its version when it
// is forwarded, so clients must negotiate one that every engine serves.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/nodes.h"

namespace catalog {

class ApiVersions {
 public:
  // `nodes` must outlive it.
  explicit ApiVersions(const cluster::Nodes& nodes) : nodes_(nodes) {}

  struct Range {
    std::string min, max;
  };
  // Returns the versions that all engines serve, including those of nodes that are down. The result
  // is empty if there is no such version, or if this host is in no cluster.
  std::optional<Range> shared();
  // Names two nodes whose engines share no version, or returns an empty string.
  std::string conflict();
  // Returns the error for a request with `version` that needs all living nodes, or an empty string
  // if they serve it. `only` limits the check to one node.
  std::string whyNotServed(std::string_view version, const cluster::NodeId* only = nullptr);

 private:
  struct Engine {
    cluster::NodeId node;
    std::string name;
    Range range;
    bool isUp = false;
  };
  void refresh();

  const cluster::Nodes& nodes_;
  std::optional<uint64_t> revision_;
  std::vector<Engine> engines_;
  size_t oldest_ = 0, newest_ = 0;  // the engines with the lowest max and the highest min
};

}  // namespace catalog
