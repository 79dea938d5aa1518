#pragma once

// Tells a network's containers on this host which MAC an address has now. They keep what they heard
// before, and the requests of a container elsewhere, from which they would learn, end at its own
// host's device.

#include <string>
#include <vector>

#include "overlay/kernel/tunnel.h"
#include "overlay/model/address.h"

namespace overlay {

// The Ethernet frame for it: a gratuitous ARP reply (RFC 5227, section 3), or an unsolicited
// neighbour advertisement (RFC 4861, section 7.2.6). Pure.
std::string announcementFrame(const Address& address, const Mac& mac);

// Sends one for each of these answers to all ports of its bridge. Throws std::system_error.
void announce(const std::vector<TunnelChanges::Entry>& answers, const Tunnels& tunnels);

}  // namespace overlay
