#pragma once

// Calls about networks: those of the cluster, which all nodes have a part in (overlay), and those
// of single engines.

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "docker/filtered_query.h"
#include "overlay/network_parts.h"
#include "overlay/network_service.h"
#include "proxy/api/all_nodes.h"
#include "proxy/api/api_context.h"
#include "proxy/api/object_calls.h"
#include "storage/worker/site.h"
#include "workloads/services/store/service_directory.h"
#include "workloads/services/store/swarm_networks.h"

namespace proxy {

class NetworkCalls {
 public:
  // What it is made of; all must outlive it.
  struct Parts : ApiContext {
    overlay::NetworkParts& here;
    overlay::NetworkService& networks;
    ObjectCalls& objects;
    AllNodes& all;
    const services::ServiceDirectory& services;
    services::SwarmNetworks& swarmNetworks;
    const storage::Site& storage;
    bool span;  // new networks are the cluster's
  };
  explicit NetworkCalls(Parts parts) : parts_(std::move(parts)) {}

  // GET /networks
  base::Task<> list(Exchange& exchange, RouteMatch match);
  // POST /networks/create
  base::Task<> create(Exchange& exchange, RouteMatch match);
  // GET /networks/{id}
  base::Task<> inspect(Exchange& exchange, RouteMatch match);
  // DELETE /networks/{id}
  base::Task<> remove(Exchange& exchange, RouteMatch match);
  // POST /networks/{id}/connect and disconnect
  base::Task<> join(Exchange& exchange, RouteMatch match);
  // The same for another node, whose client's container is here.
  base::Task<> joinHere(Exchange& exchange, RouteMatch match);
  // POST /networks/prune
  base::Task<> prune(Exchange& exchange, RouteMatch match);

 private:
  const overlay::Network* find(std::string_view object) const;
  // The same for a container of this node; see overlay::NetworkParts::find().
  const overlay::Network* findHere(std::string_view object) const;
  std::optional<overlay::Network> findSwarmNetwork(std::string_view object,
                                                   std::string_view scope) const;
  base::Task<> sendCreated(Exchange& exchange, std::string id, std::string warning);
  base::Task<> createOfEngine(Exchange& exchange, RouteMatch match, std::string body,
                              std::string warning);
  std::set<overlay::Address> addressesOn(const overlay::Network& network) const;
  base::Task<catalog::NodeReply> joinOn(cluster::Node node, RouteMatch match, base::HttpCall call);
  base::Task<catalog::NodeReply> joinOurs(std::string network, RouteMatch match,
                                          base::HttpCall call);
  bool isUsed(const overlay::Network& network) const;
  base::Task<> untilTasksLeft(std::string id);
  bool hasLeavingTask(const overlay::Network& network) const;
  struct Members {
    std::string containers, peers;  // JSON
  };
  base::Task<Members> membersOf(const overlay::Network& network);
  std::string withPruned(const std::string& engines, std::vector<std::string> names) const;
  std::string withOurs(const std::string& engines, docker::FilteredQuery query) const;

  Parts parts_;
};

}  // namespace proxy
