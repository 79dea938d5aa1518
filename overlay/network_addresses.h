#pragma once

// The addresses that this host's containers have on the cluster's networks: of its blocks, of which
// it decides alone, and those that were asked for by name wherever they lie. What containers have
// their records tell; remembered is only what was given to those that are just being made.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "cluster/catalog/container_index.h"
#include "cluster/catalog/controller.h"
#include "cluster/causality.h"
#include "overlay/kernel/tunnel.h"
#include "overlay/model/network_directory.h"

namespace overlay {

class NetworkAddresses {
 public:
  struct Parts : catalog::Runtime {
    const cluster::Causality& causality;
    const catalog::ContainerIndex& index;
    NetworkDirectory& directory;
  };
  // All must outlive it.
  explicit NetworkAddresses(Parts parts) : parts_(parts) {}
  NetworkAddresses(const NetworkAddresses&) = delete;
  NetworkAddresses& operator=(const NetworkAddresses&) = delete;

  // A container's record stands for its addresses from now on. Must outlive the feed, or the feed
  // be closed before.
  void follow(catalog::RecordFeed& feed);

  // For a container that is about to be made here: this address, also if the one that it replaces
  // has it. Of a node that is lost it is taken; one that is up hands it over before this one starts
  // (lend). What is not of the network is for the engine to refuse.
  base::Task<base::Status> take(std::string network, Address asked, std::string replaced = {});
  // Takes the IPv6 address that is at the place of `v4`, which take() has granted.
  base::Task<base::Status> takeBeside(std::string network, Address v4, Address v6,
                                      std::string replaced);
  // The same of the first of `wanted` that is free, else of any: its place in the subnets.
  // `inherited` comes first, although the container of this node that is being recreated has it.
  base::Task<base::Result<uint64_t>> takeAny(std::string network, std::vector<std::string> wanted,
                                             std::optional<Address> inherited);
  // The address at such a place, in another subnet of the network.
  void hold(const Network& network, const Address& address);
  // {"network":<id or name>,"address":...}: notes for another node that one of its containers has
  // asked for this address, of which we decide. With "container" one of ours gives it up, which
  // does not run, and with "to" it is for that node, not for who asks. Throws ApiError if it is
  // taken.
  base::Task<> lend(cluster::NodeId asking, std::string request);

  // By containers of ours but this one, and those that we are making.
  std::set<Address> takenOf(const Network& network, std::string_view except = {});
  // The addresses of containers that are being made, with their MACs.
  std::map<Address, Mac> beingMade() const;
  // Nothing is being made on this network any more.
  void forget(const std::string& network) { held_.erase(network); }

 private:
  base::Task<base::Result<uint64_t>> freePlaceOf(std::string id);
  // Notes this address as ours, if it is that of `from`; of nobody without one.
  base::Task<base::Status> note(std::string id, Address asked, std::optional<cluster::NodeId> from);
  void release(const catalog::ContainerFacts& facts);

  Parts parts_;
  // Addresses that were given to containers of which there is no record yet, by network, and until
  // when they are kept.
  std::map<std::string, std::map<Address, base::Time>> held_;
};

}  // namespace overlay
