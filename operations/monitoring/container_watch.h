#pragma once

// The running containers of this host, in a cluster or not. The engine is asked only about
// containers that its events name, and for all of them after it reconnects.

#include <map>
#include <set>
#include <string>

#include "cluster/catalog/node_client.h"
#include "docker/engine_state.h"
#include "operations/monitoring/running_container.h"

namespace monitoring {

class ContainerWatch {
 public:
  explicit ContainerWatch(catalog::NodeClient client) : client_(client) {}

  // Must outlive the last event of `state`.
  void follow(docker::EngineState& state);

  // Applies the changes since the last call. What fails or takes too long is left for the next.
  base::Task<> refresh();

  using Containers = std::map<std::string, RunningContainer>;  // by ID
  const Containers& containers() const { return containers_; }
  // The engine's data directory; empty until the engine has responded.
  const std::string& engineDirectory() const { return engineDirectory_; }

 private:
  void noteEvent(std::string_view event);
  base::Task<bool> listAll();

  catalog::NodeClient client_;
  Containers containers_;
  std::set<std::string> changed_;
  std::string inspecting_;  // cleared if that container dies before the response arrives
  std::string engineDirectory_;
  bool needsList_ = true;
};

}  // namespace monitoring
