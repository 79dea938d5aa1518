#pragma once

// This host's parts of the cluster's networks: made on its engine when a container first needs one,
// and removed when the network is. What there is the engine tells. Containers get there what the
// cluster adds: addresses (network_addresses.h), name servers, links.

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/status.h"
#include "cluster/catalog/controller.h"
#include "cluster/catalog/node_client.h"
#include "docker/create_request.h"
#include "docker/local_engine.h"
#include "overlay/datapath/data_path.h"
#include "overlay/host_networks.h"
#include "overlay/model/network_directory.h"
#include "overlay/model/policy_admission.h"
#include "overlay/network_addresses.h"

namespace overlay {

class NetworkParts {
 public:
  struct Parts : catalog::Runtime {
    const docker::LocalEngine& engine;
    catalog::NodeClient nodeClient;
    const catalog::ContainerIndex& index;
    NetworkDirectory& directory;
    const HostNetworks& hostNetworks;
    NetworkAddresses& addresses;
    DataPath& dataPath;
    // Which name servers containers may ask when droverd is away; nothing if it does not serve
    // names at this host's service address.
    std::function<std::optional<std::vector<std::string>>()> nameServers;
    // Waits until other nodes were told of the containers that were made here.
    std::function<base::Task<>()> published;
  };
  // All must outlive it.
  explicit NetworkParts(Parts parts);

  const NetworkDirectory& directory() const { return parts_.directory; }
  // Returns the overlay network that a container of this node means, or nullptr. The name of a
  // single-host network that the node had before it joined continues to mean that network.
  const Network* find(std::string_view reference) const;
  // Whether a container that is made so is to be on one of the cluster's networks.
  bool concern(const docker::CreateRequest& request) const;
  // Whether the request asks for a fixed address that `other` has on a network of the cluster.
  bool sharesAddress(const docker::CreateRequest& request,
                     const catalog::ContainerFacts& other) const;
  // Takes the links out of one that is concerned: names are found wherever their containers run. No
  // engine has to look for them, and clients see them all the same.
  void keepLinks(docker::CreateRequest& request) const;
  // Has our engine's part of the network there. The refusal is our engine's, in its words, or why
  // not.
  base::Task<base::Status> make(std::string id);
  // The same for all networks of the cluster that a container is to be on which is about to be made
  // here; `request` is changed so that it gets an address of the cluster's on each: on its first
  // network the first of `wanted` that is free, if there are any. One that the request asks for is
  // its own also if `replaced` has it, a container whose node is lost. Names are ours to answer
  // then. The container's `name` shows whether Compose recreates one (model/recreation.h).
  base::Task<base::Status> prepare(docker::CreateRequest& request, std::string name,
                                   std::vector<std::string> wanted, std::string replaced);
  // That container is made. When this returns it may start: it can send at once, and other hosts
  // know where the answers go.
  base::Task<> made();
  // As prepare() does, for a container that joins one; `endpoint` is the EndpointConfig of the
  // request, JSON, and is changed.
  base::Task<base::Status> join(std::string id, std::string container, std::string& endpoint);
  // Awaited at the end of join(), with the container's ID and its addresses. It can refuse.
  using BeforeJoin = std::function<base::Task<>(std::string container, catalog::Endpoint endpoint)>;
  void beforeJoins(BeforeJoin work) { beforeJoin_ = std::move(work); }
  // Returns why the labels of network policy cannot be enforced on this node, or an empty string.
  std::string whyPolicyCannotApply(const docker::CreateRequest& request) const;
  // Returns the message that rejects `label` if the cluster cannot enforce any.
  std::string whyNoPolicy(const std::string& label) const {
    return label.empty() ? "" : policyRefusal(label, parts_.dataPath.whyNoPolicy());
  }
  // Before a container leaves one: what is kept with its endpoint is remembered for the next.
  base::Task<> leave(std::string container);
  // Our engine's part goes. The refusal is our engine's, such as when a container is on it.
  base::Task<base::Status> remove(const Network& network);

 private:
  docker::CreateRequest::Endpoints endpointsOf(const docker::CreateRequest& request) const;
  // What decides the address of an endpoint that specifies none, and which ones it may specify.
  struct AddressHints {
    std::vector<std::string> wanted = {};
    std::string replaced = {};
    std::string inherited = {};  // NetworkSettings.Networks of the container that it recreates
  };
  base::Task<base::Status> prepare(std::string id, std::string& endpoint, AddressHints hints);
  base::Task<std::string> networksOfPredecessor(std::string name) const;
  struct Joined {
    std::string id;        // of the container; empty if there is none
    std::string networks;  // NetworkSettings.Networks, JSON
    bool isRunning = false;
    std::string name = {};
    bool startsFirst = false;  // it runs beside its predecessor, and needs another address
  };
  base::Task<base::Status> disconnect(std::string name, std::string container) const;
  base::Task<Joined> joinedBy(std::string container) const;
  void takeNames(docker::CreateRequest& request, docker::CreateRequest::Endpoints& endpoints) const;
  base::Task<base::Status> makePart(std::string id);
  base::Task<base::Status> withOverlap(base::Status refusal, std::string id) const;
  base::Task<base::Status> takeBlock(std::string id);
  base::Task<base::Status> address(std::string id, std::string& endpoint, AddressHints hints);
  base::Task<> tidy();
  base::Task<> tidy(Network network);
  base::Task<> removeLeft(Network network);
  bool takesMacs() const;

  Parts parts_;
  std::map<std::string, std::string> left_;  // by container, the networks that it was on
  BeforeJoin beforeJoin_;
  std::set<std::string> making_;
  base::Event made_;
  std::map<std::string, base::Time> unused_;  // by network, since when; max(): its part is removed
  catalog::Controller tidying_;
  base::Scope tasks_;  // continue after the node has left its cluster
};

}  // namespace overlay
