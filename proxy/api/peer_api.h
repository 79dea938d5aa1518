#pragma once

// What nodes ask of each other beside the Docker API: to be let in, messages of the cluster's
// protocols, what a node has published, changes of its settings, an image, moves of containers and
// volumes, parts of networks, the last probes of a container.

#include <string>

#include "catalog/object_store.h"
#include "catalog/publisher.h"
#include "cluster/agent/agent.h"
#include "health/observer.h"
#include "ingress/balancer.h"
#include "ingress/ports/port_service.h"
#include "orchestrator/images/image_transfer.h"
#include "orchestrator/move/rebalancing.h"
#include "overlay/network_addresses.h"
#include "overlay/network_service.h"
#include "proxy/http/exchange.h"
#include "proxy/http/route.h"
#include "services/node/file_keeper.h"
#include "volumes/volume_move.h"

namespace proxy {

class PeerApi {
 public:
  // All must outlive it.
  PeerApi(cluster::Agent& agent, orchestrator::ImageTransfer& images,
          orchestrator::Rebalancing& rebalancing, volumes::VolumeMove& volumes,
          overlay::NetworkService& networks, overlay::NetworkAddresses& addresses,
          ingress::PortService& ports, ingress::Balancer& balancer, catalog::Publisher& publisher,
          catalog::ObjectStore& spread, services::FileKeeper& files,
          const health::Observer& observer)
      : agent_(agent),
        images_(images),
        rebalancing_(rebalancing),
        volumes_(volumes),
        networks_(networks),
        addresses_(addresses),
        ports_(ports),
        balancer_(balancer),
        publisher_(publisher),
        spread_(spread),
        files_(files),
        observer_(observer) {}

  // What is done for a node that asks, with the body it sent; gives the answer, JSON, or nothing.
  using Action = base::Task<std::string> (PeerApi::*)(cluster::NodeId from, std::string body);
  // Answers a node of the cluster.
  base::Task<> answerNode(Exchange& exchange, Action action);

  // For who wants to join: what is to be known of the cluster, and being let in.
  base::Task<> describe(Exchange& exchange, RouteMatch match);
  base::Task<> admit(Exchange& exchange, RouteMatch match);
  // Lets the installer test a token by its hash before it changes the host.
  base::Task<> checkJoinToken(Exchange& exchange, RouteMatch match);

  // Actions.
  base::Task<std::string> takeMessages(cluster::NodeId from, std::string body);
  base::Task<std::string> published(cluster::NodeId from, std::string body);
  base::Task<std::string> updateNode(cluster::NodeId from, std::string body);
  base::Task<std::string> rebalance(cluster::NodeId from, std::string body);
  base::Task<std::string> takeName(cluster::NodeId from, std::string body);
  base::Task<std::string> moveVolume(cluster::NodeId from, std::string body);
  base::Task<std::string> takeVolume(cluster::NodeId from, std::string body);
  base::Task<std::string> fetchImage(cluster::NodeId from, std::string body);
  base::Task<std::string> settle(cluster::NodeId from, std::string body);
  base::Task<std::string> knowObject(cluster::NodeId from, std::string body);
  base::Task<std::string> lackObject(cluster::NodeId from, std::string body);
  base::Task<std::string> removeNetworkPart(cluster::NodeId from, std::string body);
  base::Task<std::string> lendAddress(cluster::NodeId from, std::string body);
  base::Task<std::string> keepFiles(cluster::NodeId from, std::string body);
  base::Task<std::string> observation(cluster::NodeId from, std::string body);

 private:
  cluster::Agent& agent_;
  orchestrator::ImageTransfer& images_;
  orchestrator::Rebalancing& rebalancing_;
  volumes::VolumeMove& volumes_;
  overlay::NetworkService& networks_;
  overlay::NetworkAddresses& addresses_;
  ingress::PortService& ports_;
  ingress::Balancer& balancer_;
  catalog::Publisher& publisher_;
  catalog::ObjectStore& spread_;
  services::FileKeeper& files_;
  const health::Observer& observer_;
};

}  // namespace proxy
