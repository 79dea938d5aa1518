#pragma once

// What the kernel of one host has to have for a network to span: a VXLAN device at the network's
// bridge, and for each container elsewhere where its frames go and what answers for its address.
// Everything is written in advance and nothing is learnt, so it works on while droverd is away.
// Values; pure.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "overlay/model/address.h"

namespace overlay {

using Mac = std::array<uint8_t, 6>;

// The one that engines before 28 give to a container with this IPv4 address, and later ones if they
// are asked to: 02:42 and the address. So who has the address knows the MAC.
Mac macOf(const Address& address);
std::string textOf(const Mac& mac);
// Of one station, not of a group; nothing for what is none.
std::optional<Mac> parseMac(const std::string& text);

struct TunnelDevice {
  std::string bridge;  // device of the engine's network
  uint32_t vni = 0;
  uint16_t port = 0;  // UDP
  uint32_t mtu = 0;
  Address local;  // of this host, to which the others send
  Mac mac{};      // by which others send to the host itself
  bool operator==(const TunnelDevice&) const = default;
};

// A network's part in the routed path (routed_path.h).
struct RoutedNetwork {
  std::vector<Subnet> subnets;                 // empty if the network does not use the path
  std::map<Address, std::set<Subnet>> blocks;  // of each other node, by its mesh address
  std::map<Address, Mac> targets;              // the containers that this host reaches by the path
};

struct Tunnel : TunnelDevice {
  std::map<Mac, Address> hosts;    // by container, the host that has it
  std::map<Address, Mac> answers;  // to who asks for the container's address
  // Those of `hosts` that are containers', if nothing is to stand between them and ours.
  std::set<Mac> containers;
  std::set<Address> ownIps;  // that this host has for the network's services
  bool hasIpv6 = false;
  RoutedNetwork routed;
  bool hasPolicy = false;  // new connections must pass the firewall
};

// Returns the index of a device, or 0 if it does not exist. Rules that forward to a device name it
// by its index, so that their text changes when the device is recreated.
using DeviceIndex = unsigned (*)(const char* name);

// By device.
using Tunnels = std::map<std::string, Tunnel>;

// What leads from one to the other, in this order.
struct TunnelChanges {
  std::vector<std::string> removed;          // devices; also those that must be made anew
  std::map<std::string, TunnelDevice> made;  // by name
  struct Entry {
    std::string device;
    Mac mac{};
    Address address;  // of the host, or of the container
  };
  std::vector<Entry> lostHosts, lostAnswers, hosts, answers;
  bool none() const;
};
TunnelChanges changesBetween(const Tunnels& present, const Tunnels& wanted);
// But for those that take something away; a device that is not as it should be is made anew later.
TunnelChanges withoutLosses(TunnelChanges changes);

}  // namespace overlay
