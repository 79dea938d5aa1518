#pragma once

// Keeps this host's kernel as the cluster's networks need it: the firewall, the encrypted mesh, the
// tunnels and their entries (kernel_plan.h). It follows the records, and looks again when somebody
// else has changed devices or rules. What stands goes on working while we are away.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/records.h"
#include "overlay/datapath/probes.h"
#include "overlay/kernel/environment_rules.h"
#include "overlay/kernel/firewall.h"
#include "overlay/kernel/kernel_notices.h"
#include "overlay/kernel/kernel_plan.h"
#include "overlay/kernel/mesh_keys.h"
#include "overlay/model/network_directory.h"
#include "overlay/model/settings.h"

namespace overlay {

class DataPath {
 public:
  struct Parts : catalog::Runtime {
    cluster::Records& records;
    const catalog::ContainerIndex& index;
    NetworkDirectory& directory;
    NetworkSettings settings;
    std::string stateDir;     // where the private key is
    uint16_t gossipPort = 0;  // from which containers are kept away
    Kernel kernel;
    // Addresses of containers that are being made here.
    std::function<std::map<Address, Mac>()> beingMade;
    std::function<MacsBySandbox()> sandboxes;      // of containers that run here
    std::function<std::string()> dataPathAddress;  // empty: the advertised address
    std::function<std::string()> waitsForStore;    // see cluster::Agent
  };
  // All must outlive it.
  explicit DataPath(Parts parts);

  // Does nothing at all unless networks are to span. The feed must be closed before this goes.
  void follow(catalog::RecordFeed& feed);
  // Waits until all that has changed by now is in the kernel, or could not be put there.
  base::Task<> settled();
  // Whether all nodes have told of what they have since we came, we among them, or have had the
  // time to.
  bool isSynced() const;
  // From this time on, isSynced() is true in any case.
  base::Time syncDeadline() const;
  // Called when another node is reached in another way than before, in the words of
  // GET /drover/network.
  using WayListener =
      std::function<void(const cluster::Node& node, const char* before, const char* now)>;
  void onWay(WayListener listener) { wayListeners_.push_back(std::move(listener)); }
  // Something that the kernel is to know of has changed outside.
  void changed() { work_.wake(); }
  // A copy of another node's host has that node's WireGuard key, and would attract its traffic.
  void setCopy(bool isCopy) {
    if (std::exchange(isCopy_, isCopy) != isCopy) changed();
  }
  // While a preview is being built; see preview_builds.h.
  void setBuildBridge(BuildBridge bridge) {
    if (bridge == buildBridge_) return;
    buildBridge_ = std::move(bridge);
    changed();
  }
  // Called when somebody has removed our rules from the kernel, and probably not ours alone.
  void onFlush(std::function<void()> listener) { flushed_.push_back(std::move(listener)); }
  // Called as soon as any program has created or deleted a table.
  void onTableChange(std::function<void()> listener) { tableListener_ = std::move(listener); }
  // `hasPolicy` says whether a network's new connections must pass the firewall.
  void setPolicyTest(std::function<bool(const Network&)> hasPolicy) {
    hasPolicy_ = std::move(hasPolicy);
  }
  // Waits until the fast path follows that test, which takes until isSynced().
  base::Task<> fastPathSettled();
  // Returns why network policy cannot be enforced in this cluster, or an empty string.
  std::string whyNoPolicy() const;
  // Returns the nodes that are down and whose host does not respond through the mesh either.
  std::set<cluster::NodeId> cutOff() const;
  void onCutOff(std::function<void()> listener) { cutOffListeners_.push_back(std::move(listener)); }
  // The smallest packet that all hosts can send to each other, as far as they have told.
  uint32_t pathMtu() const;
  // What each node tells of its way to the others, by node.
  const std::map<cluster::NodeId, MeshFacts>& hosts() const { return hosts_; }
  // What could not be put into the kernel, and why; empty if all is there.
  const std::string& fault() const { return fault_; }
  // Whether another program has deleted the engine's firewall rules.
  bool hasLostEngineRules() const { return done_.hostFirewalls.lostEngineRules; }
  // Returns how the mesh reaches this node, according to the latest probes.
  ProbeTable::Way wayTo(const cluster::NodeId& node) const {
    return probes_.table().wayTo(meshAddress(parts_.nodes.clusterId(), node), parts_.loop.now());
  }
  // The UDP port of the mesh; 0 without overlay networks.
  int meshPort() const { return isActive_ ? meshPort_ : 0; }
  // The size to which this node has lowered its packets after losing larger ones, or 0.
  uint32_t loweredMtu() const { return measuredMtu_; }
  // Nodes that are not reached as they should be, each with the reason.
  std::vector<std::string> closedWays() const;
  // These, the fault, and what has to be settled by hand, for `docker info`.
  std::vector<std::string> warnings() const;
  // For GET /drover/network: every other node with how the mesh reaches it, JSON.
  base::Task<std::string> report();

 private:
  void entered(const cluster::Endpoint& listen);
  void exited();
  void tellFacts();
  bool updateRoutes(std::vector<MeshFacts::Route> routes);
  Address addressV4() const;
  std::optional<Address> dataAddressOf(const cluster::Node& node) const;
  std::string issuer() const;
  void rotateKeys();
  base::Task<> reconcile();
  base::Task<> speedUp();
  base::Task<> watchKernel(NoticesAbout about);
  PublishedPorts published() const;
  KernelPlan plan() const;
  std::set<std::string> networksWithPolicy() const;
  void tell(const KernelReport& report);
  void tellParts(const std::set<std::string>& tunnels);
  void lookAtWays();
  void tellWarnings();
  std::vector<std::string> sharedNames() const;
  void probe(const KernelPlan& plan);

  Parts parts_;
  bool isActive_ = false;
  uint16_t clusterPort_ = 0;
  std::optional<MeshKeys> keys_;  // since we came into a cluster
  MeshFacts own_;
  std::map<cluster::NodeId, MeshFacts> hosts_;
  KernelDone done_;
  base::milliseconds lastTook_{0};  // to look at the kernel, and to change it
  std::vector<std::function<void()>> flushed_, cutOffListeners_;
  std::function<void()> tableListener_ = [] {};
  std::function<bool(const Network&)> hasPolicy_ = [](const Network&) { return false; };
  std::set<std::string> policed_;  // the IDs of such networks, as the fast path has them
  std::vector<WayListener> wayListeners_;
  std::map<cluster::NodeId, ProbeTable::Way> ways_;  // as they were told of
  int meshPort_ = 0;                                 // UDP, by which its packets go
  uint32_t meshOverhead_ = 0;                        // bytes that a packet grows by
  uint32_t measuredMtu_ = 0;                         // less than the interfaces say; 0: it is not
  uint32_t interfaceMtu_ = 0;                        // when the facts were published
  std::map<std::string, MeshPeerState> peers_;
  std::string fault_;                       // that was logged last
  std::optional<base::Time> failingSince_;  // every pass has failed since then
  std::set<std::string> warned_;
  bool doubtsFirewall_ = false, doubtsHostFirewalls_ = false;
  bool asksPeers_ = false;
  bool isCopy_ = false;
  BuildBridge buildBridge_;
  Probes probes_;
  std::string fastPath_;           // as Kernel::speedUp told
  std::set<Mac> tunneled_;         // the containers whose frames the fast path sends to other hosts
  std::set<std::string> bridged_;  // tunnels of networks that this host has a part of
  std::vector<MeshFacts::Route> deletedRoutes_;  // of deleted networks, while the host has them
  catalog::Controller work_, speedUp_;
  base::Scope watches_;
};

// Returns a host's routes without those on the bridges of overlay networks, which can have any
// name.
std::vector<MeshFacts::Route> foreignRoutes(std::vector<MeshFacts::Route> routes,
                                            const NetworkDirectory& networks);

}  // namespace overlay
