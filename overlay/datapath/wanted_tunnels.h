#pragma once

// Which tunnels and entries the records of all nodes ask for. Pure.

#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/types.h"
#include "overlay/kernel/kernel_plan.h"
#include "overlay/model/network_directory.h"

namespace overlay {

// A node, and where frames for its containers go.
struct TunnelHost {
  cluster::NodeId id;
  Address mesh;   // of encrypted networks
  Address plain;  // of the others
  const catalog::ContainerIndex::Owned* containers = nullptr;
  std::vector<std::string> parts = {};  // MeshFacts::parts
  std::optional<Address> meshV4 = {};   // its other address there
  bool acceptsRouted = false;           // and its droverd runs, so that it restores lost rules
};

struct TunnelPorts {
  uint16_t encrypted = 0;
  uint16_t plain = 0;
};

// For the host `self`. An endpoint counts until its container ends, if its node may give it this
// address: what a node says of others' addresses is not believed.
Tunnels wantedTunnels(const NetworkDirectory::All& networks, const TunnelHost& self,
                      const std::vector<TunnelHost>& others, TunnelPorts ports);

// The mesh where nothing is encrypted: at no bridge, it leads to the hosts themselves.
Tunnel openMesh(const TunnelHost& self, const std::vector<TunnelHost>& others, uint16_t port,
                uint32_t mtu);

// Adds the client tunnel and its return paths to a plan that has the mesh. A path that is too
// narrow for IPv6 in the tunnel gets none.
void addClientTunnel(KernelPlan& plan, const TunnelHost& self,
                     const std::vector<TunnelHost>& others, TunnelPorts ports);

// Adds the routed path to the tunnels of the plan.
void addRoutedPath(KernelPlan& plan, const NetworkDirectory::All& networks, const TunnelHost& self,
                   const std::vector<TunnelHost>& others);

}  // namespace overlay
