#pragma once

// Connections that the kernel has noted (conntrack). It passes on what comes of them as it did at
// their beginning, also to a host that does not answer any more, or past those who answer by now.
// Without the note what comes next is passed on anew.

#include <functional>
#include <optional>

#include "ingress/ports/port_rules.h"
#include "ingress/ports/published_ports.h"
#include "overlay/model/address.h"

namespace ingress {

// A connection to a port of this host.
struct Flow {
  Port port;
  overlay::Address answers;     // who does, or the host that does
  bool isAnswered = true;       // false for TCP that is not established yet, or closed
  overlay::Address asked = {};  // which of this host's
  uint16_t answersAt = 0;       // the port there
};

// Whether no new one would go there. Those to containers that are merely not well may go on. Pure.
bool isStale(const Flow& flow, const SharedPorts& ports, const PortHolders& holders,
             const MeshHosts& hosts);

// Removes the notes of those of which `isStale` says so. Blocks. Throws overlay::KernelError.
void dropFlows(const std::function<bool(const Flow& flow)>& isStale);

// Removes the entries other than TCP's that involve one of `addresses`, or that have gone to one of
// the UDP `ports` of this host. Blocks. Throws overlay::KernelError.
void dropDatagramFlows(const std::set<overlay::Address>& addresses,
                       const std::set<uint16_t>& ports);

// Ends the TCP connections that this host has opened or forwarded to a server for which `isGone`
// returns true. Blocks. Throws overlay::KernelError.
void endConnections(const std::function<bool(const overlay::Address& server)>& isGone);

// Returns the source address with which the client's packets to the server have left this host, or
// nothing if none has. Blocks. Throws overlay::KernelError.
std::optional<overlay::Address> translatedSource(const overlay::Address& client,
                                                 const MeshTarget& server);

}  // namespace ingress
