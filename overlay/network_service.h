#pragma once

// Networks of the cluster, made and removed for clients: their names given once, their subnets
// apart from each other and from what hosts reach otherwise. When a call returns, every living node
// knows.

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "cluster/ca/cluster_config.h"
#include "cluster/catalog/node_client.h"
#include "cluster/catalog/object_index.h"
#include "cluster/catalog/object_store.h"
#include "cluster/claim_service.h"
#include "docker/create_request.h"
#include "overlay/datapath/data_path.h"
#include "overlay/model/network_directory.h"
#include "overlay/model/settings.h"
#include "overlay/network_parts.h"

namespace overlay {

class NetworkService {
 public:
  struct Parts : catalog::Runtime {
    catalog::NodeClient nodeClient;
    cluster::ClaimService& claims;
    catalog::ObjectStore& store;
    const catalog::ObjectIndex& held;  // networks of single engines
    const NetworkDirectory& directory;
    NetworkParts& here;
    const DataPath& dataPath;
    NetworkSettings settings;
    std::function<cluster::ClusterOptions()> clusterOptions;  // of `docker swarm init`
  };
  // All must outlive it.
  explicit NetworkService(Parts parts) : parts_(std::move(parts)) {}

  // Whether networks and published ports span hosts.
  bool isOn() const { return parts_.settings.spanningNetworks; }

  struct Created {
    base::Status refusal;
    std::string id;
    std::string warning = {};
  };
  // Puts a container that asks for no network on the cluster's default one, which is made if it is
  // missing: if `isWanted` says so or, where that says nothing, the settings.
  base::Task<base::Status> joinDefault(docker::CreateRequest& request,
                                       std::optional<bool> isWanted);
  // As askedNetwork() gives it.
  base::Task<Created> create(Network network);
  // Returns why create() rejects its labels of network policy, or an empty string.
  std::string whyPolicyIsRefused(const Network& network) const;
  // The refusal is an engine's on which a container uses it.
  base::Task<base::Status> remove(std::string id);
  // Removes it without asking the engines whether containers use it.
  base::Task<base::Status> discard(Network network);

  // ---- what nodes ask of each other; throw ApiError
  // {"network":<id>}: removes our engine's part.
  base::Task<> removePart(std::string request);

 private:
  bool isUsed(const std::string& name) const;
  base::Status choosePools(Network& network, const std::vector<Subnet>& claimed) const;
  base::Task<base::Status> claimPools(Network& network, std::string holder, std::string& key);
  std::optional<Subnet> freeDefaultSubnet(const std::vector<Subnet>& claimed) const;
  std::string overlapOf(const Subnet& subnet) const;
  std::string routeOverlapOf(const Subnet& subnet) const;
  base::Task<> awaitRemovedRoutes(std::vector<Pool> pools) const;
  std::vector<Subnet> taken(std::vector<Subnet> claimed) const;
  void chooseWay(Network& network) const;
  base::Task<Created> createNamed(Network network);
  base::Task<std::vector<catalog::NodeReply>> askOthers(std::string target, std::string body,
                                                        base::milliseconds timeout);

  Parts parts_;
};

}  // namespace overlay
