#pragma once

// Finds the holder of a container's or volume's name in another environment. Any node can be a
// granter for any claim, but ClaimHolders knows only this node's environment.

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/agent/environment_view.h"
#include "cluster/catalog/record_feed.h"

namespace catalog {

class ForeignHolders {
 public:
  // `agent` and `view` must outlive it, and `feed`, that of the whole cluster, must be closed
  // first.
  ForeignHolders(const cluster::Agent& agent, const cluster::EnvironmentView& view,
                 RecordFeed& feed);

  // `claim` has no prefix. Only while this node is in a cluster.
  std::optional<cluster::Holding> find(std::string_view environmentId, std::string_view claim);

 private:
  // The containers of one node.
  struct Names {
    std::map<std::string, std::vector<std::string>> byId;
    std::multimap<std::string, std::string, std::less<>> ids;  // by name

    void put(const std::string& id, std::string_view record);
    void erase(const std::string& id);
  };
  // Indexes the node's records unless that is done already.
  Names& namesOf(const cluster::NodeId& node);
  std::optional<cluster::Holding> container(const cluster::NodeId& node, std::string_view name);

  const cluster::Agent& agent_;
  std::map<cluster::NodeId, Names> nodes_;  // empty in a cluster without environments
};

}  // namespace catalog
