#pragma once

// The single-host networks of all nodes, according to their records. Hosts often join with networks
// of the same name, such as "proxy". Clients see one network for each name, because Compose rejects
// an ambiguous one.

#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "cluster/catalog/record_feed.h"
#include "cluster/nodes.h"
#include "cluster/records.h"
#include "docker/create_request.h"
#include "overlay/model/listed_ids.h"
#include "overlay/model/network_directory.h"

namespace overlay {

class HostNetworks {
 public:
  // All must outlive it.
  HostNetworks(const cluster::Nodes& nodes, const cluster::Records& records,
               const NetworkDirectory& overlays)
      : nodes_(nodes), records_(records), overlays_(overlays) {}
  HostNetworks(const HostNetworks&) = delete;
  HostNetworks& operator=(const HostNetworks&) = delete;

  // The feed must be closed before this is destroyed.
  void follow(catalog::RecordFeed& feed);

  // Returns whether this node's engine has one with this name.
  bool isOnThisNode(std::string_view name) const;
  // Returns whether one has this ID, or had it recently.
  bool knows(std::string_view id) const;
  // Returns the networks that the list of networks omits in favor of another of the same name.
  ListedIds listedIds() const;
  // Returns the request's body with the name in place of each listed ID that stands for several
  // networks.
  std::string withSharedNames(const docker::CreateRequest& request) const;

 private:
  using Owners = std::map<std::string, cluster::NodeId>;  // by network ID

  void erase(const std::string& id);
  void addListedIds(const std::string& name, const Owners& owners, ListedIds& ids) const;

  const cluster::Nodes& nodes_;
  const cluster::Records& records_;
  const NetworkDirectory& overlays_;
  std::map<std::string, Owners, std::less<>> byName_;
  std::map<std::string, std::string, std::less<>> names_;  // by network ID
  std::deque<std::string> removed_;                        // the latest IDs
};

}  // namespace overlay
