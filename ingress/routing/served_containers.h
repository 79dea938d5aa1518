#pragma once

// The containers of all nodes that ask for requests, or can take them, as their records tell.

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/record_feed.h"
#include "cluster/nodes.h"
#include "ingress/ports/service_ports.h"
#include "ingress/routing/balance_plan.h"
#include "ingress/routing/weights.h"

namespace ingress {

// What services ask for by labels of their own, which their containers do not have; by their ids.
using ServiceLabels = std::map<std::string, labels::Labels>;

using ServicesByPort = std::map<uint16_t, std::string>;  // their IDs

class ServedContainers {
 public:
  using IsPrivileged = std::function<bool(const std::string& container)>;

  // All must outlive it. `changed` is called whenever all() or published() may tell something else.
  ServedContainers(const cluster::Nodes& nodes, const catalog::ContainerIndex& index,
                   std::function<void()> changed)
      : nodes_(nodes), index_(index), changed_(std::move(changed)) {}

  // The index must follow the feed before, and it be closed before this goes.
  void follow(catalog::RecordFeed& feed);
  // `shares`: of requests that several services answer, per cent.
  void setServices(ServiceLabels services, Answerers shares);
  // Also before its record tells of them.
  void publishes(const std::string& container, const std::vector<catalog::HostPort>& ports);

  // The TCP ports that services publish on every node.
  void setServicePorts(ServicesByPort ports) {
    if (std::exchange(servicePorts_, ports) != ports) changed_();
  }

  // As they stand now; valid until the index changes. `addressOf`: of a node, in the mesh.
  const AllServed& all(const Weights& weights,
                       const std::function<std::string(const cluster::NodeId&)>& addressOf,
                       const IsPrivileged& isPrivileged);
  // The same with only the members that labels determine.
  const AllServed& known() const { return all_; }
  // Returns whether a service's labels, or a container, have changed since the all() before the
  // last markApplied(). It takes the ID of either.
  bool isApplyingLabels(const std::string& service) const {
    return relabeled_.contains(service) || applying_.contains(service);
  }
  void markApplied() { applying_.clear(); }
  // Returns whether the container's node has yet to open a port that its routes name.
  bool awaitsPort(const std::string& container) const;
  // Whether requests may be sent to this one.
  bool serves(const std::string& container) const;
  const ServicesByPort& servicePorts() const { return servicePorts_; }
  // TCP ports of hosts that services or containers publish, or will again when they are started.
  std::set<uint16_t> published() const;

 private:
  void learn(const std::string& id, const catalog::ContainerFacts& facts);
  void readRoutes(const std::string& id);
  void forget(const std::string& id);

  const cluster::Nodes& nodes_;
  const catalog::ContainerIndex& index_;
  std::function<void()> changed_;
  AllServed all_;
  std::map<std::string, labels::RouteSource> sources_;   // by container, of their own specs
  std::map<std::string, std::set<uint16_t>> published_;  // by container
  ServicesByPort servicePorts_;
  ServiceLabels services_;
  std::set<std::string> relabeled_;  // the services and containers that changed since all()
  std::set<std::string> applying_;   // and those before it
  Answerers shares_;
};

}  // namespace ingress
