#pragma once

// The sockets that containers get when they mount the engine's socket: one shows the cluster, and
// one shows this node's containers and the cluster's services.
//
// They are opened when the first container needs one, and outlive droverd (socket_holder.h). After
// a reboot the engine starts containers before droverd has bound the sockets again, so droverd
// restarts those containers once.

#include <string>

#include "base/log.h"
#include "base/loop.h"
#include "base/task.h"
#include "cluster/catalog/node_client.h"
#include "docker/create_request.h"
#include "labels/policy.h"
#include "proxy/server.h"
#include "workloads/orchestrator/create/local_create.h"

namespace proxy {

class MountedSockets : public orchestrator::SocketMounts {
 public:
  struct Parts {
    base::Loop& loop;
    Server& server;
    catalog::NodeClient nodeClient;
    base::Log& log;
    std::string stateDir, enginePath;
  };
  // All parts must outlive it.
  explicit MountedSockets(Parts parts);

  // Serves the sockets again if any container has ever mounted one.
  base::Task<> resume();

  // Throws std::runtime_error.
  bool substitute(docker::CreateRequest& request, const labels::Policy& policy) override;

 private:
  bool isEngineSocket(const std::string& path) const;
  std::string pathOf(const std::string& name) const;
  void open();
  base::Task<> restartIfDisconnected(std::string container);

  Parts parts_;
  bool isOpen_ = false;
};

}  // namespace proxy
