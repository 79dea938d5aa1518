#include "overlay/kernel/netlink.h"

#include <linux/if_bridge.h>
#include <linux/ip.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netlink/route/addr.h>
#include <netlink/route/link/bridge.h>
#include <netlink/route/link/inet.h>
#include <netlink/route/link/vxlan.h>
#include <netlink/route/neighbour.h>
#include <netlink/route/route.h>

#include <algorithm>
#include <functional>
#include <initializer_list>
#include <optional>
#include <utility>

#include "overlay/kernel/libnl.h"
#include "overlay/kernel/mesh.h"
#include "overlay/model/engine_part.h"

namespace overlay {

std::optional<Address> addressOf(nl_addr* given) {
  size_t size = given ? nl_addr_get_len(given) : 0;
  if (size != 4 && size != 16) return std::nullopt;
  Address address{static_cast<int>(size * 8)};
  const auto* bytes = static_cast<const uint8_t*>(nl_addr_get_binary_addr(given));
  for (size_t i = 0; i < size; i++) address.number = address.number << 8 | bytes[i];
  return address;
}

namespace {

using libnl::addressFor;
using libnl::Cache;
using libnl::check;
using libnl::each;
using libnl::indexOf;
using libnl::LibAddress;
using libnl::Link;
using libnl::Message;
using libnl::nameOf;
using libnl::Owned;
using Neighbor = Owned<rtnl_neigh, rtnl_neigh_put>;

LibAddress addressFor(const Mac& mac) {
  return LibAddress(nl_addr_build(AF_LLC, mac.data(), mac.size()));
}

std::optional<Mac> macIn(nl_addr* given) {
  Mac mac{};
  if (!given || nl_addr_get_len(given) != mac.size()) return std::nullopt;
  std::copy_n(static_cast<const uint8_t*>(nl_addr_get_binary_addr(given)), mac.size(), mac.begin());
  return mac;
}

// These VXLAN devices lead to hosts, and are at no bridge.
bool isHostTunnel(const std::string& device) {
  return device == meshDevice || device == clientDevice;
}

// ---- entries

enum class Table {
  hosts,    // of a VXLAN device: the host behind a MAC
  ports,    // of its bridge: MACs that are behind the device
  answers,  // of a VXLAN device: the MAC of an address
};

Neighbor neighborFor(Table table, int device, const Mac& mac, const Address& address) {
  Neighbor entry(rtnl_neigh_alloc());
  rtnl_neigh_set_ifindex(entry.get(), device);
  rtnl_neigh_set_lladdr(entry.get(), addressFor(mac).get());
  if (table != Table::ports) rtnl_neigh_set_dst(entry.get(), addressFor(address).get());
  if (table != Table::answers) rtnl_neigh_set_family(entry.get(), AF_BRIDGE);
  if (table != Table::answers)
    rtnl_neigh_set_flags(entry.get(), table == Table::hosts ? NTF_SELF : NTF_MASTER);
  // For a bridge a permanent address is one of its own.
  rtnl_neigh_set_state(entry.get(), table == Table::ports ? NUD_NOARP : NUD_PERMANENT);
  return entry;
}

void put(nl_sock* socket, Table table, const TunnelChanges::Entry& entry) {
  Neighbor neighbor = neighborFor(table, indexOf(entry.device), entry.mac, entry.address);
  check(rtnl_neigh_add(socket, neighbor.get(), NLM_F_CREATE | NLM_F_REPLACE),
        "entry for " + textOf(entry.mac) + " at " + entry.device);
}

void drop(nl_sock* socket, Table table, const TunnelChanges::Entry& entry) {
  Neighbor neighbor = neighborFor(table, indexOf(entry.device), entry.mac, entry.address);
  int result = rtnl_neigh_delete(socket, neighbor.get(), 0);
  if (result != -NLE_OBJ_NOTFOUND)
    check(result, "removal of the entry for " + textOf(entry.mac) + " at " + entry.device);
}

// Every neighbour of a family, as the kernel lists them.
void eachNeighbor(nl_sock* socket, int family, std::function<void(rtnl_neigh*)> visit) {
  ndmsg question{};
  question.ndm_family = static_cast<uint8_t>(family);
  check(nl_send_simple(socket, RTM_GETNEIGH, NLM_F_DUMP, &question, sizeof question),
        "list of neighbours");
  eachAnswer(socket, "list of neighbours", [&visit](nl_msg* message) {
    rtnl_neigh* parsed = nullptr;
    if (rtnl_neigh_parse(nlmsg_hdr(message), &parsed) < 0) return;
    Neighbor neighbor(parsed);
    visit(parsed);
  });
}

// ---- devices

// Of a device at a bridge.
void setPort(nl_sock* socket, int device, std::initializer_list<std::pair<int, uint8_t>> settings) {
  Message message(nlmsg_alloc_simple(RTM_SETLINK, 0));
  ifinfomsg head{};
  head.ifi_family = AF_BRIDGE;
  head.ifi_index = device;
  nlmsg_append(message.get(), &head, sizeof head, NLMSG_ALIGNTO);
  nlattr* port = nla_nest_start(message.get(), IFLA_PROTINFO);
  for (const auto& [setting, value] : settings) nla_put_u8(message.get(), setting, value);
  nla_nest_end(message.get(), port);
  check(nl_send_sync(socket, message.release()), "settings of a bridge's port");
}

void makeTunnel(nl_sock* socket, const std::string& name, const TunnelDevice& device) {
  Link link(rtnl_link_vxlan_alloc());
  rtnl_link_set_name(link.get(), name.c_str());
  rtnl_link_set_mtu(link.get(), device.mtu);
  rtnl_link_vxlan_set_id(link.get(), device.vni);
  rtnl_link_vxlan_set_port(link.get(), device.port);
  rtnl_link_vxlan_set_local(link.get(), addressFor(device.local).get());
  rtnl_link_set_addr(link.get(), addressFor(device.mac).get());
  rtnl_link_vxlan_disable_learning(link.get());
  rtnl_link_vxlan_enable_proxy(link.get());
  // What is inside has sums of its own, and WireGuard's.
  rtnl_link_vxlan_set_udp_csum(link.get(), 0);
  rtnl_link_vxlan_set_udp_zero_csum6_tx(link.get(), 1);
  rtnl_link_vxlan_set_udp_zero_csum6_rx(link.get(), 1);
  check(rtnl_link_add(socket, link.get(), NLM_F_CREATE | NLM_F_EXCL), "VXLAN device " + name);
  int index = indexOf(name);
  if (!device.bridge.empty()) {
    check(rtnl_link_enslave_ifindex(socket, indexOf(device.bridge), index),
          "device " + name + " at bridge " + device.bridge);
    // Frames to containers that nobody knows go nowhere, and nothing is learnt from what comes in.
    setPort(socket, index, {{IFLA_BRPORT_LEARNING, 0}, {IFLA_BRPORT_UNICAST_FLOOD, 0}});
  }
  Link up(rtnl_link_alloc());
  rtnl_link_set_flags(up.get(), IFF_UP);
  rtnl_link_set_ifindex(link.get(), index);
  check(rtnl_link_change(socket, link.get(), up.get(), 0), "device " + name + " up");
}

// Of a cluster that this host was in before.
void dropOtherAddresses(nl_sock* socket, int device, const std::vector<Subnet>& kept) {
  nl_cache* addresses = nullptr;
  check(rtnl_addr_alloc_cache(socket, &addresses), "list of addresses");
  Cache owned(addresses);
  each<rtnl_addr>(owned, [&](rtnl_addr* each) {
    std::optional<Address> address = addressOf(rtnl_addr_get_local(each));
    bool isOurs = rtnl_addr_get_ifindex(each) == device && address &&
                  rtnl_addr_get_scope(each) == RT_SCOPE_UNIVERSE;
    bool isKept = std::any_of(kept.begin(), kept.end(),
                              [&](const Subnet& one) { return one.first == address; });
    if (isOurs && !isKept) rtnl_addr_delete(socket, each, 0);
  });
}

// With these addresses, too, each with its prefix. An MTU of 0 leaves it as it is.
void setUp(nl_sock* socket, const std::string& name, const std::vector<Subnet>& addresses,
           uint32_t mtu) {
  int index = indexOf(name);
  for (const Subnet& each : addresses) {
    Owned<rtnl_addr, rtnl_addr_put> given(rtnl_addr_alloc());
    LibAddress local = addressFor(each.first);
    nl_addr_set_prefixlen(local.get(), each.prefix);
    rtnl_addr_set_ifindex(given.get(), index);
    rtnl_addr_set_local(given.get(), local.get());
    if (each.first.bits == 128)
      rtnl_addr_set_flags(given.get(), IFA_F_NODAD);  // nobody else has it
    // Replacing an address would be reported as a change, which starts another pass.
    int added = rtnl_addr_add(socket, given.get(), NLM_F_EXCL);
    if (added != -NLE_EXIST) check(added, "address of " + name);
  }
  Link device(rtnl_link_alloc()), up(rtnl_link_alloc());
  rtnl_link_set_ifindex(device.get(), index);
  rtnl_link_set_flags(up.get(), IFF_UP);
  if (mtu) rtnl_link_set_mtu(up.get(), mtu);
  check(rtnl_link_change(socket, device.get(), up.get(), 0), "device " + name + " up");
}

// What it is like; entries are for others to fill in.
Tunnel tunnelOf(nl_cache* links, rtnl_link* link) {
  Tunnel tunnel;
  uint32_t port = 0;
  nl_addr* local = nullptr;
  rtnl_link_vxlan_get_id(link, &tunnel.vni);
  rtnl_link_vxlan_get_port(link, &port);
  tunnel.port = static_cast<uint16_t>(port);
  tunnel.mtu = rtnl_link_get_mtu(link);
  if (rtnl_link_vxlan_get_local(link, &local) == 0) {
    LibAddress owned(local);
    tunnel.local = addressOf(local).value_or(Address());
  }
  tunnel.mac = macIn(rtnl_link_get_addr(link)).value_or(Mac());
  if (rtnl_link_get_flags(link) & IFF_UP) tunnel.bridge = nameOf(links, rtnl_link_get_master(link));
  return tunnel;
}

// Turns on an IPv4 setting of a device. A setting that is on is not set again, because the kernel
// would report a change.
void turnOn(nl_sock* socket, const std::string& device, unsigned setting) {
  rtnl_link* found = nullptr;
  check(rtnl_link_get_kernel(socket, 0, device.c_str(), &found), "device " + device);
  Link known(found), change(rtnl_link_alloc());
  uint32_t isOn = 0;
  if (rtnl_link_inet_get_conf(found, setting, &isOn) == 0 && isOn) return;
  rtnl_link_inet_set_conf(change.get(), setting, 1);
  check(rtnl_link_change(socket, known.get(), change.get(), 0), "settings of " + device);
}

}  // namespace

void eachAnswer(nl_sock* socket, const char* what, std::function<void(nl_msg*)> visit) {
  auto take = [](nl_msg* message, void* given) -> int {
    (*static_cast<std::function<void(nl_msg*)>*>(given))(message);
    return NL_OK;
  };
  nl_cb* callbacks = nl_cb_alloc(NL_CB_DEFAULT);
  nl_cb_set(callbacks, NL_CB_VALID, NL_CB_CUSTOM, take, &visit);
  int result = nl_recvmsgs(socket, callbacks);
  nl_cb_put(callbacks);
  check(result, what);
}

void Netlink::Close::operator()(nl_sock* socket) const {
  nl_socket_free(socket);
}

Netlink::Netlink() : socket_(libnl::connected().release()) {}

Netlink::~Netlink() = default;

const Netlink::Links& Netlink::links() {
  if (!links_) links_ = {libnl::linksOf(socket_.get()).release(), nl_cache_free};
  return links_;
}

std::set<std::string> Netlink::devices() {
  std::set<std::string> names;
  each<rtnl_link>(links(), [&](rtnl_link* link) { names.insert(rtnl_link_get_name(link)); });
  return names;
}

Tunnels Netlink::tunnels() {
  Tunnels tunnels;
  std::map<int, Tunnel*> byIndex;
  each<rtnl_link>(links(), [&](rtnl_link* link) {
    const char* type = rtnl_link_get_type(link);
    std::string name = rtnl_link_get_name(link);
    if (!type || std::string_view(type) != "vxlan" || (!isTunnelName(name) && !isHostTunnel(name)))
      return;
    byIndex[rtnl_link_get_ifindex(link)] = &(tunnels[name] = tunnelOf(links_.get(), link));
  });
  if (tunnels.empty()) return tunnels;
  std::map<int, std::vector<Mac>> bridged;
  eachNeighbor(socket_.get(), AF_BRIDGE, [&](rtnl_neigh* entry) {
    auto tunnel = byIndex.find(rtnl_neigh_get_ifindex(entry));
    std::optional<Mac> mac = macIn(rtnl_neigh_get_lladdr(entry));
    if (tunnel == byIndex.end() || !mac) return;
    std::optional<Address> host = addressOf(rtnl_neigh_get_dst(entry));
    if (host) tunnel->second->hosts[*mac] = *host;
    if (!host) bridged[tunnel->first].push_back(*mac);
  });
  // One that the bridge does not know is as good as none.
  for (auto& [index, tunnel] : byIndex) {
    if (tunnel->bridge.empty()) continue;
    const std::vector<Mac>& known = bridged[index];
    std::erase_if(tunnel->hosts, [&](const auto& each) {
      return std::find(known.begin(), known.end(), each.first) == known.end();
    });
  }
  eachNeighbor(socket_.get(), AF_UNSPEC, [&](rtnl_neigh* entry) {
    auto tunnel = byIndex.find(rtnl_neigh_get_ifindex(entry));
    std::optional<Mac> mac = macIn(rtnl_neigh_get_lladdr(entry));
    std::optional<Address> address = addressOf(rtnl_neigh_get_dst(entry));
    bool isOurs =
        tunnel != byIndex.end() && mac && address && (rtnl_neigh_get_state(entry) & NUD_PERMANENT);
    if (isOurs) tunnel->second->answers[*address] = *mac;
  });
  return tunnels;
}

std::vector<std::string> Netlink::change(const TunnelChanges& changes) {
  nl_sock* socket = socket_.get();
  links_.reset();
  std::vector<std::string> faults;
  auto attempt = [&faults](auto step) {
    try {
      step();
    } catch (const KernelError& failed) {
      faults.push_back(failed.what());
    }
  };
  for (const std::string& each : changes.removed) attempt([&] { removeDevice(each); });
  for (const auto& made : changes.made)
    attempt([&] { makeTunnel(socket, made.first, made.second); });
  for (const TunnelChanges::Entry& each : changes.lostAnswers)
    attempt([&] { drop(socket, Table::answers, each); });
  for (const TunnelChanges::Entry& each : changes.lostHosts) {
    if (!isHostTunnel(each.device)) attempt([&] { drop(socket, Table::ports, each); });
    attempt([&] { drop(socket, Table::hosts, each); });
  }
  for (const TunnelChanges::Entry& each : changes.hosts) {
    attempt([&] { put(socket, Table::hosts, each); });
    if (!isHostTunnel(each.device)) attempt([&] { put(socket, Table::ports, each); });
  }
  for (const TunnelChanges::Entry& each : changes.answers)
    attempt([&] { put(socket, Table::answers, each); });
  return faults;
}

Netlink::Interface Netlink::interfaceOf(const Address& address) {
  nl_cache* addresses = nullptr;
  check(rtnl_addr_alloc_cache(socket_.get(), &addresses), "list of addresses");
  Cache owned(addresses);
  Interface found;
  each<rtnl_addr>(owned, [&](rtnl_addr* each) {
    if (addressOf(rtnl_addr_get_local(each)) != address) return;
    rtnl_link* link = rtnl_link_get(links().get(), rtnl_addr_get_ifindex(each));
    if (!link) return;
    Link kept(link);
    found = {rtnl_link_get_name(link), rtnl_link_get_mtu(link)};
  });
  return found;
}

std::set<Address> Netlink::addresses() {
  nl_cache* addresses = nullptr;
  check(rtnl_addr_alloc_cache(socket_.get(), &addresses), "list of addresses");
  Cache owned(addresses);
  std::set<Address> found;
  each<rtnl_addr>(owned, [&](rtnl_addr* each) {
    if (std::optional<Address> address = addressOf(rtnl_addr_get_local(each)))
      found.insert(*address);
  });
  return found;
}

std::multimap<std::string, Subnet> Netlink::addressesByDevice() {
  nl_cache* addresses = nullptr;
  check(rtnl_addr_alloc_cache(socket_.get(), &addresses), "list of addresses");
  std::multimap<std::string, Subnet> found;
  each<rtnl_addr>(Cache(addresses), [&](rtnl_addr* each) {
    const std::optional<Address> address = addressOf(rtnl_addr_get_local(each));
    if (address && rtnl_addr_get_scope(each) == RT_SCOPE_UNIVERSE)
      found.emplace(nameOf(links().get(), rtnl_addr_get_ifindex(each)),
                    Subnet{*address, rtnl_addr_get_prefixlen(each)});
  });
  return found;
}

// False if the kernel has no such devices.
bool Netlink::makeDevice(const std::string& name, const char* type) {
  if (::if_nametoindex(name.c_str()) != 0) return true;
  links_.reset();
  Link link(rtnl_link_alloc());
  rtnl_link_set_name(link.get(), name.c_str());
  rtnl_link_set_type(link.get(), type);
  int result = rtnl_link_add(socket_.get(), link.get(), NLM_F_CREATE | NLM_F_EXCL);
  if (result == -NLE_OPNOTSUPP) return false;
  check(result, "device " + name);
  return true;
}

bool Netlink::makeWireguard(const std::string& name) {
  return makeDevice(name, "wireguard");
}

bool Netlink::isTun(const std::string& name) {
  const Link link(rtnl_link_get_by_name(links().get(), name.c_str()));
  const char* type = link ? rtnl_link_get_type(link.get()) : nullptr;
  return type && std::string_view(type) == "tun";
}

void Netlink::setUpMesh(const std::string& name, const std::vector<Subnet>& addresses,
                        uint32_t mtu) {
  dropOtherAddresses(socket_.get(), indexOf(name), addresses);
  setUp(socket_.get(), name, addresses, mtu);
  turnOn(socket_.get(), name, IPV4_DEVCONF_ROUTE_LOCALNET);
  // The reverse-path filter then looks the client up in the table of its entry node.
  if (name == clientDevice) turnOn(socket_.get(), name, IPV4_DEVCONF_SRC_VMARK);
}

void Netlink::routeLocal(const std::set<Address>& addresses) {
  std::set<std::string> devices;
  for (const MeshFacts::Route& route : routes()) {
    for (const Address& each : addresses) {
      if (route.to.contains(each)) devices.insert(route.interface);
    }
  }
  for (const std::string& each : devices) turnOn(socket_.get(), each, IPV4_DEVCONF_ROUTE_LOCALNET);
}

void Netlink::makeLocal(const std::string& name, const std::set<Address>& addresses,
                        bool keepsOthers) {
  // Where there are engines there are bridges, and this one has no ports.
  if (!makeDevice(name, "bridge"))
    throw KernelError("device " + name + ": the kernel has no bridges");
  std::vector<Subnet> wanted;
  for (const Address& each : addresses) wanted.push_back({each, each.bits});
  if (!keepsOthers) dropOtherAddresses(socket_.get(), indexOf(name), wanted);
  setUp(socket_.get(), name, wanted, 0);
}

// They are deprecated from the beginning (RFC 4862, section 5.5.4), by which they are known again.
void Netlink::keepVirtualV6(const std::map<std::string, std::set<Address>>& addresses) {
  std::map<int, std::set<Address>> missing;
  for (const auto& [device, all] : addresses) missing[indexOf(device)] = all;
  nl_cache* present = nullptr;
  check(rtnl_addr_alloc_cache(socket_.get(), &present), "list of addresses");
  Cache owned(present);
  each<rtnl_addr>(owned, [&](rtnl_addr* one) {
    auto wanted = missing.find(rtnl_addr_get_ifindex(one));
    std::optional<Address> address = addressOf(rtnl_addr_get_local(one));
    bool isOurs = wanted != missing.end() && address && rtnl_addr_get_prefixlen(one) == 128 &&
                  rtnl_addr_get_preferred_lifetime(one) == 0;
    if (isOurs && wanted->second.erase(*address) == 0) rtnl_addr_delete(socket_.get(), one, 0);
  });
  for (const auto& [device, all] : missing) {
    for (const Address& address : all) {
      Owned<rtnl_addr, rtnl_addr_put> given(rtnl_addr_alloc());
      rtnl_addr_set_ifindex(given.get(), device);
      rtnl_addr_set_local(given.get(), addressFor(address).get());
      rtnl_addr_set_flags(given.get(), IFA_F_NODAD);
      rtnl_addr_set_valid_lifetime(given.get(), UINT32_MAX);
      rtnl_addr_set_preferred_lifetime(given.get(), 0);
      check(rtnl_addr_add(socket_.get(), given.get(), NLM_F_REPLACE), "address " + address.text());
    }
  }
}

void Netlink::reflect(const std::set<std::string>& bridges) {
  std::set<int> masters;
  for (const std::string& each : bridges) masters.insert(indexOf(each));
  nl_cache* ports = nullptr;
  check(rtnl_link_alloc_cache(socket_.get(), AF_BRIDGE, &ports), "list of bridges' ports");
  Cache owned(ports);
  each<rtnl_link>(owned, [&](rtnl_link* port) {
    // A bridge is in the list as if it was a port of its own.
    bool isContainers = masters.contains(rtnl_link_get_master(port)) &&
                        !masters.contains(rtnl_link_get_ifindex(port)) &&
                        !isTunnelName(rtnl_link_get_name(port));
    int flags = isContainers ? rtnl_link_bridge_get_flags(port) : 0;
    if (isContainers && flags >= 0 && !(flags & RTNL_BRIDGE_HAIRPIN_MODE))
      setPort(socket_.get(), rtnl_link_get_ifindex(port), {{IFLA_BRPORT_MODE, 1}});
  });
}

void Netlink::filterBridge(const std::string& bridge) {
  Message message(nlmsg_alloc_simple(RTM_NEWLINK, 0));
  ifinfomsg head{};
  head.ifi_index = indexOf(bridge);
  nlmsg_append(message.get(), &head, sizeof head, NLMSG_ALIGNTO);
  nlattr* info = nla_nest_start(message.get(), IFLA_LINKINFO);
  nla_put_string(message.get(), IFLA_INFO_KIND, "bridge");
  nlattr* data = nla_nest_start(message.get(), IFLA_INFO_DATA);
  nla_put_u8(message.get(), IFLA_BR_NF_CALL_IPTABLES, 1);
  nla_put_u8(message.get(), IFLA_BR_NF_CALL_IP6TABLES, 1);
  nla_nest_end(message.get(), data);
  nla_nest_end(message.get(), info);
  check(nl_send_sync(socket_.get(), message.release()), "settings of bridge " + bridge);
}

void Netlink::removeDevice(const std::string& name) {
  int index = static_cast<int>(::if_nametoindex(name.c_str()));
  if (index == 0) return;
  links_.reset();
  Link link(rtnl_link_alloc());
  rtnl_link_set_ifindex(link.get(), index);
  int result = rtnl_link_delete(socket_.get(), link.get());
  if (result != -NLE_NODEV && result != -NLE_OBJ_NOTFOUND)
    check(result, "removal of device " + name);
}

}  // namespace overlay
