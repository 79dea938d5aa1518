#pragma once

// What every module is built from: this host's engine, the cluster, and the indexes of what all
// nodes have. A module also registers its metrics, routes and warnings here.

#include <functional>
#include <string>
#include <vector>

#include "cluster/agent/agent.h"
#include "cluster/agent/environment_view.h"
#include "cluster/catalog/api_routes.h"
#include "cluster/catalog/api_versions.h"
#include "cluster/catalog/claim_holders.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/locator.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/object_store.h"
#include "cluster/catalog/publisher.h"
#include "cluster/catalog/restrictions.h"

namespace catalog {

// What the process around the modules provides. The defaults do nothing.
class Daemon {
 public:
  virtual ~Daemon() = default;
  // If this throws, the node does not enter the cluster.
  virtual void servePeers(const cluster::Endpoint& /*listen*/) {}
  virtual void stopPeers() {}
  // As in /proc/loadavg, or empty if the load is not measured.
  virtual std::string loadAverage() { return {}; }
};

// The cluster across its environments, for users, roles and the audit log. Everything else in
// the context shows only this node's environment.
class WholeCluster : public Runtime {
  RecordFeed feed_;
  Leadership leadership_{loop, nodes, feed_};

 public:
  WholeCluster(base::Loop& loop, base::Log& log, base::MetricRegistry& metrics,
               docker::Engine& engine, cluster::Agent& agent)
      : Runtime{loop, log, metrics, agent, feed_, leadership_},
        store({*this, engine, agent, agent, agent}) {}

  ObjectStore store;
};

class Context : public Runtime {
  RecordFeed feed_;

 public:
  // All must outlive it. Close the feed before any module is destroyed.
  Context(base::Loop& loop, base::Log& log, base::MetricRegistry& metrics,
          docker::EngineState& state, docker::ContainerListCache& lists, docker::LocalEngine& local,
          cluster::Agent& agent, Daemon& daemon);

  docker::EngineState& state;
  docker::ContainerListCache& lists;
  docker::LocalEngine& local;
  docker::Engine& engine = local.engine();
  const NodeClient nodeClient{local};

  cluster::Agent& agent;  // for the cluster's configuration; classes take one of its interfaces
  WholeCluster whole{loop, log, metrics, engine, agent};
  cluster::EnvironmentView view{loop, log, agent, whole.feed, feed};

 private:
  Leadership leadership_{loop, view, feed_};

 public:
  cluster::Records& records = view;
  cluster::ClaimService& claims = view;
  cluster::Causality& causality = agent;

  ContainerIndex index;
  ObjectIndex objects;  // the images, networks and volumes of each engine
  ApiVersions apiVersions{nodes};
  ClaimHolders claimHolders{index, objects, records};
  Locator locator{engine, nodes, index, objects};
  ObjectStore store{{*this, engine, view, claims, causality}};
  Publisher publisher;

  Restrictions restrictions;
  ApiRoutes routes{nodes};
  // Each function returns warnings for `docker info`.
  std::vector<std::function<std::vector<std::string>()>> warnings;
};

}  // namespace catalog
