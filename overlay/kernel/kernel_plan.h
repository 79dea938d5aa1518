#pragma once

// All that the kernel of this host is to have for the cluster's networks, and how it gets there.
// The calls block: for base::offload.

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "overlay/kernel/bridge_ports.h"
#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/host_addresses.h"
#include "overlay/kernel/host_firewalls.h"
#include "overlay/kernel/host_routes.h"
#include "overlay/kernel/mesh.h"
#include "overlay/kernel/nftables.h"
#include "overlay/kernel/tunnel.h"

namespace overlay {

struct KernelPlan {
  // Not all is known yet, as after a start: what is there already stays, and more may come.
  bool isPartial = false;
  RuleTable firewall;           // stands before anything else does
  RuleTable sources;            // likewise: who may send from which address
  bool doubtsFirewall = false;  // somebody has changed tables of rules, and maybe ours
  ExceptionPlan exceptions;
  bool doubtsHostFirewalls = false;  // another program has changed its rules
  // Of this host's containers, for bridge_ports.h and fast_path.h.
  std::map<Address, Mac> own;
  MacsBySandbox sandboxes;
  HostRoutes routes;                  // of networks whose bridge is here
  Address serviceAddress;             // at which this host serves its containers
  Address dataAddress;                // at which this host receives container traffic
  bool isEncrypted = false;           // the mesh; else it is one of `tunnels`
  std::vector<Subnet> meshAddresses;  // of this host, each with the prefix of the mesh
  uint32_t meshMtu = 0;               // of the packets that pass without fragments
  uint32_t meshDeviceMtu = 0;         // of WireGuard; larger on a narrow path
  MeshConfig mesh;
  bool asksPeers = false;  // how the mesh's peers are
  // Of every network; of one whose bridge is not here there is no tunnel.
  Tunnels tunnels;
  std::vector<ReturnPath> returnPaths;  // if the client tunnel is among them
};

// What was done last, so that it is not done again.
struct KernelDone {
  RuleTables tables;
  MeshConfig mesh;
  HostFirewalls hostFirewalls = {};
};

struct KernelReport {
  KernelDone done;
  std::vector<std::string> faults;  // what could not be done, and why
  std::map<std::string, MeshPeerState> peers;
  size_t changes = 0;
  bool wasFlushed = false;             // rules of ours were gone
  std::set<std::string> bridged;       // tunnels whose bridge is here
  std::optional<ClientFacts> clients;  // empty if the pass did not find out
  bool acceptsRouted = false;          // see routed_path.h
  uint32_t interfaceMtu = 0;           // of the plan's dataAddress; 0 if no interface has it
  std::optional<std::vector<MeshFacts::Route>> routes;  // empty if the pass did not find out
};

// What is done in the kernel; tests have another one.
struct Kernel {
  // Makes it so. Adopts what is there already, so that traffic goes on over a restart of ours.
  std::function<KernelReport(const KernelPlan& plan, KernelDone before)> carryOut;
  // Has packets take the fast path (fast_path.h) as far as the plan allows. `before` is what this
  // gave the last time, or empty. Where it cannot be done, packets take the usual way.
  std::function<std::string(const KernelPlan& plan, std::string before)> speedUp;
  // Removes all that is ours.
  std::function<KernelReport()> removeAll;
  // What it tells others of the interface with this address, and of its routes. Throws KernelError.
  std::function<MeshFacts(const Address& address)> describe;
  // Puts a table of its own in the place of the one of this name.
  std::function<void(const RuleTable& table)> putTable;
  // See host_addresses.h. Without it, the node does not follow its interface.
  std::function<std::vector<cluster::HostAddress>()> addresses = nullptr;
};
Kernel hostKernel();

}  // namespace overlay
