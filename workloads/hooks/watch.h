#pragma once

// Finds out what hooks are told of. Each node tells of its own containers and disks; of nodes, and
// of containers whose node was lost, one node tells for all.

#include <functional>
#include <map>
#include <set>
#include <string>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/object_store.h"
#include "docker/engine_state.h"
#include "workloads/hooks/event.h"
#include "workloads/hooks/runner.h"

namespace hooks {

class Watch {
 public:
  // What it is made of; all must outlive it.
  struct Parts : catalog::Runtime {
    docker::EngineState& state;
    catalog::ObjectStore& store;
    const catalog::ContainerIndex& index;
    Runner& runner;
    std::string directory;  // on the disk that is watched
    // The certificates to warn of, by name, with their expiry in seconds since 1970.
    std::function<std::map<std::string, int64_t>()> certificateEnds;
  };
  explicit Watch(Parts parts);

  // Call it after the runner's hooks have changed. The disk is watched only while there are any.
  void hooksChanged();

  // An event of this node that says that nothing has happened.
  Event test() const;
  // An event of this node that has just happened.
  Event made(std::string name, std::string text) const;

 private:
  std::string here() const;
  void engineEvent(std::string_view json);
  void containerChanged(const std::string& id);
  void healed(const std::string& key);
  bool tellsOf(const cluster::NodeId& node) const;
  void reset();
  void checkNodes();
  void checkDisk();
  void lookAtCertificates();
  void sendHeartbeat();
  void tellOf(Event event, std::string name, std::string id);

  Parts parts_;
  std::set<std::string> killed_;               // containers that were told to end
  std::map<std::string, std::string> health_;  // of our containers, by id
  std::set<std::string> healed_;               // keys of objects that are known
  std::map<cluster::NodeId, bool> up_;
  bool isFull_ = false;
  std::set<std::string> ending_;  // certificates that were told of
  catalog::Controller nodeWatch_, diskWatch_, heartbeat_;
};

}  // namespace hooks
