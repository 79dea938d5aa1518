#pragma once

// Services that are reached at one address on each of their networks (Docker's mode "vip"): every
// host passes on what its containers ask there to a task, wherever that runs. Which address a
// service has the network tells (overlay/model/network.h). Pure.

#include <map>
#include <set>
#include <string>

#include "cluster/types.h"
#include "ingress/ports/flows.h"
#include "ingress/ports/port_rules.h"
#include "ingress/ports/service_ports.h"
#include "overlay/model/address.h"
#include "overlay/model/network_directory.h"

namespace ingress {

struct VirtualService {
  std::map<overlay::Address, uint32_t> tasks;  // that are sent new connections, and how often each
  std::set<overlay::Address> standing;         // and others that may go on with theirs
  bool isChosenBySource = false;               // each client always meets the same one
  bool operator==(const VirtualService&) const = default;
};
using VirtualServices = std::map<overlay::Address, VirtualService>;  // by virtual address

struct VirtualNetwork {
  overlay::Subnet subnet;
  overlay::Address host;  // from which this host passes on what it is asked
  VirtualServices services;
  bool operator==(const VirtualNetwork&) const = default;
};
// By the network's id; one that has IPv6 is there twice.
using VirtualNetworks = std::multimap<std::string, VirtualNetwork>;

// For the host `self`; `up` are the nodes that are there.
VirtualNetworks virtualNetworks(const overlay::NetworkDirectory::All& networks,
                                const ServiceTasks& tasks, const cluster::NodeId& self,
                                const std::set<cluster::NodeId>& up,
                                const ServiceAnswerers& answerers = {});

// The service that has this address; nullptr if none does.
const VirtualService* find(const VirtualNetworks& networks, const overlay::Address& address);

// Whether some that had connections are there no more.
bool hasLostTasks(const VirtualNetworks& before, const VirtualNetworks& now);
// Whether this connection to the service is to be passed on anew.
bool isStale(const Flow& flow, const VirtualService& service);

// For the table of IPv4, or with 128 of IPv6.
VirtualRules rulesOf(const VirtualNetworks& networks, int bits = 32);

}  // namespace ingress
