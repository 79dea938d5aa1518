#pragma once

// /swarm, /nodes and what belongs to them: Docker's own commands form, show and change the cluster.
// There are no managers, every node answers as one.

#include <string>

#include "cluster/agent/agent.h"
#include "proxy/api/api_context.h"
#include "proxy/api/node_moves.h"
#include "storage/views.h"
#include "workloads/orchestrator/move/draining.h"

namespace proxy {

class SwarmApi {
 public:
  // All must outlive it. `shown`: clients see an active swarm (setting swarm_api).
  struct Parts : ApiContext {
    cluster::Agent& agent;
    const orchestrator::Draining& draining;
    bool shown;
    const storage::Site& storage;
  };
  explicit SwarmApi(Parts parts) : parts_(parts), moves_(parts.storage) {}

  struct Reply {
    int status = 200;
    std::string body;
  };
  struct Call {
    RouteMatch match;
    std::string body;
    bool isAdmin = false;
  };
  // What is done upon a call. Throws base::ApiError.
  using Action = base::Task<Reply> (SwarmApi::*)(Call call);
  // Of which hosts a call is not its engine's to answer.
  enum class When {
    always,
    member,  // of those in a cluster, or that are to be in one
    shown,   // the same, if clients see an active swarm
  };
  // Answers the request whose head `client` holds. Throws when either side breaks off.
  base::Task<> answer(Exchange& exchange, RouteMatch match, When when, Action action);

  // Actions.
  base::Task<Reply> init(Call call);
  base::Task<Reply> join(Call call);
  base::Task<Reply> leave(Call call);
  base::Task<Reply> update(Call call);
  base::Task<Reply> inspect(Call call);
  base::Task<Reply> unlockKey(Call call);
  base::Task<Reply> nodeList(Call call);
  base::Task<Reply> inspectNode(Call call);
  base::Task<Reply> removeNode(Call call);
  base::Task<Reply> updateNode(Call call);
  base::Task<Reply> unlock(Call call);

  bool isShown() const { return parts_.shown; }
  // Whether we are to be in a cluster as soon as the state directory can be written.
  bool isWaiting() const { return !parts_.agent.waitsForStore().empty(); }
  // GET /info of a host in no cluster or environment: the engine's, and what is missing.
  base::Task<> hostInfo(Exchange& exchange, RouteMatch match);

  // The member Swarm of GET /info, JSON.
  std::string infoSection(bool isAdmin) const;

  // Joins as `docker swarm join` does; for set-up without a client. Throws base::ApiError.
  base::Task<> join(std::string listen, std::string advertise, std::vector<std::string> remotes,
                    std::string token);

 private:
  base::Task<> refuseSwarmEngine();
  // Admins see the nodes of all environments.
  const cluster::Nodes& nodesFor(const Call& call) const;
  cluster::NodeView findNode(const Call& call) const;

  Parts parts_;
  NodeMoves moves_;
};

}  // namespace proxy
