#pragma once

// The ports that containers publish, and who answers when a host is asked for one of them. Pure.
//
// A port is that of one service, or of one container that is of none: of whose was made first.
// All containers of that service share it, on whichever hosts they run. A host whose own engine has
// the port for somebody else leaves it to that one.

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_record.h"
#include "cluster/types.h"
#include "ingress/ports/mesh_ports.h"

namespace ingress {

struct Port {
  int bits = 32;         // of the address that clients ask: IPv4, or 128 for IPv6
  std::string protocol;  // "tcp" or "udp"
  uint16_t number = 0;
  auto operator<=>(const Port&) const = default;
};

// What a container publishes on all addresses of its host. What it publishes on one of them alone
// stays there.
struct Publication {
  std::set<Port> ports;
  std::string service;       // whose ports they are; of one that is of no service, its short id
  int64_t created = 0;       // seconds since 1970
  bool isWell = false;       // its healthcheck has passed, or it has none
  bool isSuccessor = false;  // of one that is still there: its server may not listen yet
  bool isPaused = false;
  bool onHost = false;        // no other host is to answer
  bool prefersLocal = false;  // a host that has one itself is to ask no other
  bool isChosenBySource = false;
  bool keepsSource = false;
  // Those of `ports` that its engine does not have, with the container's port behind each.
  std::map<Port, uint16_t> joined = {};
  std::set<Port> chosen = {};  // those of `ports` that the engine chose, at random or from a range
  bool operator==(const Publication&) const = default;
};
// Returns the container's ports behind the host ports that it has joined (docker/joined_ports.h).
std::map<Port, uint16_t> joinedPorts(const catalog::ContainerFacts& facts);
// Returns false if the container asks for source NAT.
bool keepsClientAddresses(const catalog::ContainerFacts& facts);
// Without ports if there are none.
Publication publicationOf(std::string_view id, const catalog::ContainerFacts& facts);

// By the container's id.
using Publications = std::map<std::string, std::pair<cluster::NodeId, Publication>>;

// Who answers at a port of this host.
struct Targets {
  bool here = false;                 // a container of its own, as its engine has it
  std::set<cluster::NodeId> others;  // hosts whose containers do
  // Of a service's port: where its tasks are asked for, here or by the mesh, since no engine has
  // it; and how often each is chosen, beside the others.
  std::map<MeshTarget, uint32_t> tasks = {};
  bool isChosenBySource = false;  // each client always meets the same one
  bool keepsSource = false;       // see client_sources.h
  // Replicas that have joined the port. They are reached as tasks are, beside `here` and `others`.
  std::set<MeshTarget> joined = {};
  bool leavesLoopback = false;  // a process of this host listens there, as systemd-resolved does
  // The container that `here` means has joined the port and has no IPv6 address (loopback_relay.h).
  bool isRelayed = false;
  bool operator==(const Targets&) const = default;
};
using SharedPorts = std::map<Port, Targets>;

// Returns where this host reaches a port of a container, if it can.
using FindTarget =
    std::function<std::optional<MeshTarget>(const std::string& container, uint16_t port, int bits)>;

// For the host `self`, the ports at which others answer for it; `up` are the nodes that are there.
// One that is down is asked where no other has the port.
SharedPorts sharedPorts(const Publications& all, const cluster::NodeId& self,
                        const std::set<cluster::NodeId>& up, const FindTarget& find = nullptr);

// By port, the hosts that have it for a container, be it well or not. One that is down counts also
// beside others, but for UDP: connections there may go on, as they do if only its droverd is away,
// or will time out; who sends datagrams would never be sent elsewhere.
// `self` counts only where its engine has the port.
using PortHolders = std::map<Port, std::set<cluster::NodeId>>;
PortHolders portHolders(const Publications& all, const std::set<cluster::NodeId>& up,
                        const cluster::NodeId& self = {});

}  // namespace ingress
