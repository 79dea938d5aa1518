#pragma once

// Which of the ports that others' containers publish are not to be served on this host, since a
// process of its own listens there. Pure.
//
// An engine that starts a container listens on its ports a moment before anyone can know whose they
// are. So who comes to listen on a port that is served gets it only if it then is no container's.

#include <map>
#include <set>

#include "base/loop.h"
#include "cluster/types.h"
#include "ingress/ports/host_ports.h"
#include "ingress/ports/published_ports.h"

namespace ingress {

class TakenPorts {
 public:
  // Looks anew at who listens on those of `ports`, which are all that are to be served now.
  // `holders` are as in PortPlan, and `self` is this host.
  void update(base::Time now, const SharedPorts& ports, const PortHolders& holders,
              const cluster::NodeId& self, const HostPorts& listening);

  const std::set<Port>& get() const { return taken_; }
  // Whether some may be before long.
  bool isDoubtful() const { return !since_.empty(); }

 private:
  std::set<Port> taken_;
  std::set<Port> served_;
  std::map<Port, base::Time> since_;  // somebody listens on one that is served
  PortHolders before_;
};

}  // namespace ingress
