#pragma once

// The devices and entries of this host's kernel, by netlink (libnl). Each call blocks until the
// kernel has answered, and may be made by any thread: see base/offload.h.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "overlay/kernel/client_tunnel.h"
#include "overlay/kernel/host_routes.h"
#include "overlay/kernel/mesh.h"
#include "overlay/kernel/tunnel.h"

struct nl_addr;
struct nl_cache;
struct nl_msg;
struct nl_sock;

namespace overlay {

// What the kernel refuses, and why.
class KernelError : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

// The kernel's objects changed while it listed them. The caller may repeat the request.
class DumpInterrupted : public KernelError {
 public:
  using KernelError::KernelError;
};

// Of libnl's; nothing for what is no IP address, or for nullptr.
std::optional<Address> addressOf(nl_addr* given);

// Has `visit` see each message of the answer to a dump that was asked for, one at a time, however
// many there are. Throws KernelError, with `what` was asked for.
void eachAnswer(nl_sock* socket, const char* what, std::function<void(nl_msg*)> visit);

// It lists the devices once, and again after it has made or removed some. What others have changed
// meanwhile the next one sees.
class Netlink {
 public:
  // Throws KernelError, as all of these do.
  Netlink();
  Netlink(const Netlink&) = delete;
  Netlink& operator=(const Netlink&) = delete;
  ~Netlink();

  // The names of all devices.
  std::set<std::string> devices();
  // Our VXLAN devices (engine_part.h) with their entries. Of one that is not as we make them, such
  // as one that is down or at no bridge, `bridge` is empty.
  Tunnels tunnels();
  // Makes these changes one by one; those that could not be made, and why. Entries that are there,
  // or gone, already are no error.
  std::vector<std::string> change(const TunnelChanges& changes);

  struct Interface {
    std::string name;
    uint32_t mtu = 0;
  };
  // The one that has this address, without a name if none does.
  Interface interfaceOf(const Address& address);
  // All that this host has, on whichever device.
  std::set<Address> addresses();
  // By device, the global addresses of this host, each with its prefix length.
  std::multimap<std::string, Subnet> addressesByDevice();
  // Of the main table, without the default routes.
  std::vector<MeshFacts::Route> routes();

  // A WireGuard device. False if the kernel has no such devices and there is none of that name.
  bool makeWireguard(const std::string& name);
  // Returns whether a process, such as wireguard-go, provides the device.
  bool isTun(const std::string& name);
  // The mesh's device gets this MTU, is up, and has these addresses alone, each with the prefix of
  // what lies behind it. Processes of this host may ask 127.0.0.1 for what another one answers.
  void setUpMesh(const std::string& name, const std::vector<Subnet>& addresses, uint32_t mtu);
  // On the devices that lead to these addresses, answers may be for 127.0.0.1 of this host.
  void routeLocal(const std::set<Address>& addresses);
  // A device that leads nowhere, up, so that this host has these addresses; others that it has go,
  // unless they are to be kept.
  void makeLocal(const std::string& name, const std::set<Address>& addresses,
                 bool keepsOthers = false);
  // By device, addresses of IPv6 that it answers to and the host does not send from. Others that
  // were given to these devices in this way go.
  void keepVirtualV6(const std::map<std::string, std::set<Address>>& addresses);
  // Has these bridges send frames back to the container that they come from, too: one that asks a
  // service may be the one that answers.
  void reflect(const std::set<std::string>& bridges);
  // Has the bridge pass its frames to the IPv4 and IPv6 firewall, whatever the host's default is.
  void filterBridge(const std::string& bridge);
  // Has these routes, and no others of ours, unless they are to be kept. Each needs its device, and
  // this host its source.
  void keepRoutes(const HostRoutes& wanted, bool keepsOthers = false);
  // Has the routing rules and tables of these paths, and no others of ours.
  void keepReturnPaths(const std::vector<ReturnPath>& paths);
  // Nothing happens if there is no such device.
  void removeDevice(const std::string& name);

 private:
  struct Close {
    void operator()(nl_sock* socket) const;
  };
  using Links = std::unique_ptr<nl_cache, void (*)(nl_cache*)>;
  const Links& links();
  bool makeDevice(const std::string& name, const char* type);

  std::unique_ptr<nl_sock, Close> socket_;
  Links links_{nullptr, nullptr};  // as last listed
};

}  // namespace overlay
