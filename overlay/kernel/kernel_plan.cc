#include "overlay/kernel/kernel_plan.h"

#include <net/if.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <functional>
#include <set>
#include <system_error>
#include <thread>

#include "base/carried_program.h"
#include "base/command.h"
#include "overlay/kernel/announcement.h"
#include "overlay/kernel/fast_path.h"
#include "overlay/kernel/firewall.h"
#include "overlay/kernel/netlink.h"
#include "overlay/kernel/routed_path.h"
#include "overlay/kernel/sources.h"
#include "overlay/model/engine_part.h"
#include "overlay/model/service_address.h"

namespace overlay {
namespace {

constexpr std::string_view devicePrefix = "drv-";  // of all that is ours
constexpr size_t maxRoutes = 200;                  // that others are told of
// wireguard-go makes its device after it has gone into the background.
constexpr std::chrono::milliseconds deviceWait(3'000), deviceLookEvery(5);

bool hasDevice(const std::string& name) {
  return ::if_nametoindex(name.c_str()) != 0;
}

// Every processor takes packets that come out of the mesh. Else the one that decrypts them does
// that, too, and a connection has a quarter less. A bit for each, in words of 32 (the kernel's
// Documentation/networking/scaling.rst, on RPS).
void useAllProcessors() {
  std::string mask;
  for (unsigned left = std::thread::hardware_concurrency(); left > 0; left -= std::min(left, 32u)) {
    char word[10];
    std::snprintf(word, sizeof word, "%08x", UINT32_MAX >> (32 - std::min(left, 32u)));
    mask = mask.empty() ? word : mask + "," + word;
  }
  std::ofstream(std::string("/sys/class/net/") + meshDevice + "/queues/rx-0/rps_cpus") << mask;
}

// Where the kernel has no WireGuard, wireguard-go does its work; it goes on when we end.
// A release carries one with segmentation offload, which some distributions' builds lack.
void startUserSpaceMesh() {
  base::runOrThrow({base::carriedProgram("wireguard-go").value_or("wireguard-go"), meshDevice}, {});
  for (auto waited = deviceLookEvery; !hasDevice(meshDevice) && waited < deviceWait;
       waited += deviceLookEvery)
    std::this_thread::sleep_for(deviceLookEvery);
  useAllProcessors();
}

void removeFastPath() {
  base::runCommand({"nft", "-f", "-"}, fastPathRules({}, {}, {}, ::if_nametoindex));
}

MeshState meshState() {
  return readMeshDump(base::runCommand({"wg", "show", meshDevice, "dump"}).out);
}

void configureMesh(const MeshConfig& wanted, bool keepsOthers) {
  MeshChange change = changeBetween(meshState(), wanted);
  if (keepsOthers) change.lost.clear();
  std::vector<std::string> removal{"wg", "set", meshDevice};
  for (const std::string& each : change.lost)
    removal.insert(removal.end(), {"peer", each, "remove"});
  if (!change.lost.empty()) base::runOrThrow(removal);
  if (!change.config.empty())
    base::runOrThrow({"wg", "addconf", meshDevice, "/dev/stdin"}, change.config);
}

// Returns whether wireguard-go provides the mesh.
bool makeMesh(Netlink& netlink, const KernelPlan& plan, const Tunnels& bridged, KernelDone& done) {
  bool isNew = !hasDevice(meshDevice);
  if (isNew && plan.isPartial) removeFastPath();  // of an earlier run; it names the old device
  if (!netlink.makeWireguard(meshDevice)) startUserSpaceMesh();
  netlink.setUpMesh(meshDevice, plan.meshAddresses, std::max(plan.meshMtu, plan.meshDeviceMtu));
  const bool isUserSpace = netlink.isTun(meshDevice);
  const MeshConfig wanted = isUserSpace ? withRoutedBlocks(plan.mesh, bridged) : plan.mesh;
  if (done.mesh == wanted && !isNew) return isUserSpace;
  configureMesh(wanted, plan.isPartial);
  done.mesh = plan.isPartial ? MeshConfig() : wanted;
  return isUserSpace;
}

// Returns false if the kernel has no such rules. The other nodes then keep to the tunnels.
bool putRoutedRules(const Tunnels& bridged, RuleTables& tables) {
  try {
    putTables({routedRules(bridged, ::if_nametoindex)}, tables);
    return true;
  } catch (const std::runtime_error&) {
    return false;
  }
}

std::vector<RuleTable> wantedTables(const KernelPlan& plan, const BridgePorts& ports) {
  std::set<Mac> given;
  for (const auto& [address, mac] : plan.own) given.insert(mac);
  std::vector<RuleTable> tables{plan.firewall, portRules(ports, given)};
  // Whom it does not know yet it would keep from sending.
  if (!plan.isPartial) tables.push_back(plan.sources);
  return tables;
}

// The default bridge, and those that an engine names after a network's ID.
bool isEngineBridge(const std::string& device) {
  constexpr size_t nameSize = 15;
  return device == "docker0" || (device.starts_with("br-") && device.size() == nameSize &&
                                 device.find_first_not_of("0123456789abcdef", 3) == device.npos);
}

ClientFacts clientFacts(Netlink& netlink, bool hasTunnel) {
  ClientFacts facts{hasTunnel};
  for (const auto& [device, address] : netlink.addressesByDevice()) {
    if (isEngineBridge(device)) {
      if (facts.bridges.size() < maxRoutes) facts.bridges.push_back(*Subnet::parse(address.text()));
    } else if (!device.starts_with(devicePrefix) && facts.addresses.size() < maxRoutes) {
      facts.addresses.insert(address.first);
    }
  }
  return facts;
}

// Returns the routes that can conflict with a network. The bridges of networks are among their
// devices, because the host can keep some from a previous cluster.
std::vector<MeshFacts::Route> routesOf(Netlink& netlink) {
  // A VPN overrides the default route with wide ones, such as 0.0.0.0/1 and 128.0.0.0/1.
  constexpr int shortestPrefix = 8;
  const Subnet linkLocal = *Subnet::parse("fe80::/10");  // each container adds such a route
  std::vector<MeshFacts::Route> routes = netlink.routes();
  std::erase_if(routes, [&](const auto& each) {
    return each.to.prefix < shortestPrefix || linkLocal.contains(each.to) ||
           (each.interface.starts_with(devicePrefix) && !isBridgeName(each.interface));
  });
  std::ranges::stable_partition(routes, std::not_fn(isBridgeName), &MeshFacts::Route::interface);
  if (routes.size() > maxRoutes) routes.resize(maxRoutes);
  return routes;
}

// An engine that fails to create a network can leave its bridge behind, whose route would take the
// traffic of the next network with that subnet. The engine has no two networks that overlap.
void removeLeftoverBridges(Netlink& netlink, const Tunnels& tunnels) {
  std::set<std::string> known;
  for (const auto& [name, tunnel] : tunnels) known.insert(tunnel.bridge);
  const auto isUnknown = [&known](const std::string& device) {
    return isBridgeName(device) && !known.contains(device);
  };
  if (std::ranges::none_of(netlink.devices(), isUnknown)) return;
  const std::multimap<std::string, Subnet> addresses = netlink.addressesByDevice();
  for (const auto& leftover : addresses) {
    const auto overlaps = [&](const auto& each) {
      return known.contains(each.first) &&
             Subnet::parse(each.second.text())->overlaps(*Subnet::parse(leftover.second.text()));
    };
    if (isUnknown(leftover.first) && std::ranges::any_of(addresses, overlaps))
      netlink.removeDevice(leftover.first);
  }
}

// Returns whether this host can route replies to the other nodes.
bool setUpClientTunnel(Netlink& netlink, const KernelPlan& plan, RuleTables& tables) {
  const auto tunnel = plan.tunnels.find(clientDevice);
  if (tunnel != plan.tunnels.end()) {
    std::vector<Subnet> addresses = plan.meshAddresses;
    for (Subnet& each : addresses) each.first = clientTunnelAddress(each.first);
    netlink.setUpMesh(clientDevice, addresses, tunnel->second.mtu);
  }
  netlink.keepReturnPaths(plan.returnPaths);
  putTables({returnRules(plan.returnPaths)}, tables);
  return tunnel != plan.tunnels.end();
}

KernelReport carryOut(const KernelPlan& plan, KernelDone before) {
  KernelReport report;
  report.done = std::move(before);
  auto attempt = [&](const std::function<void()>& step) {
    try {
      step();
      return true;
    } catch (const std::exception& failed) {
      report.faults.push_back(failed.what());
      return false;
    }
  };
  BridgePorts ports;
  attempt([&] { ports = portsOf(plan.sandboxes); });
  std::set<std::string> tableNames;  // if they are in doubt
  bool isSafe = attempt([&] {
    if (plan.doubtsFirewall) tableNames = presentTables();
    // Somebody may have flushed all rules, as `systemctl restart nftables` does.
    RuleTables& tables = report.done.tables;
    auto isGone = [&](const auto& each) {
      return !each.second.rules.empty() && !tableNames.contains(each.first);
    };
    report.wasFlushed = plan.doubtsFirewall && std::any_of(tables.begin(), tables.end(), isGone);
    if (report.wasFlushed) tables.clear();
    putTables(wantedTables(plan, ports), tables);
  });
  if (!isSafe) return report;  // nothing goes out before that stands
  HostFirewalls& firewalls = report.done.hostFirewalls;
  attempt([&] { updateHostFirewalls(firewalls, plan.exceptions, plan.doubtsHostFirewalls); });
  report.faults.insert(report.faults.end(), firewalls.faults.begin(), firewalls.faults.end());
  Netlink netlink;
  if (!plan.isPartial) attempt([&] { removeLeftoverBridges(netlink, plan.tunnels); });
  const std::set<std::string> devices = netlink.devices();
  std::set<Address> own{plan.serviceAddress};
  // Neighbor discovery, unlike ARP, answers only for addresses of the device that is asked.
  std::map<std::string, std::set<Address>> onBridges;
  std::set<std::string> reflecting;  // bridges
  for (const auto& [name, tunnel] : plan.tunnels) {
    if (tunnel.ownIps.empty() || !devices.contains(tunnel.bridge)) continue;
    for (const Address& each : tunnel.ownIps)
      (each.bits == 32 ? own : onBridges[tunnel.bridge]).insert(each);
    if (tunnel.ownIps.size() > 1) reflecting.insert(tunnel.bridge);  // there are services
  }
  attempt([&] { netlink.makeLocal(serviceDevice, own, plan.isPartial); });
  for (const auto& [name, tunnel] : plan.tunnels) {
    if (tunnel.hasIpv6 && devices.contains(tunnel.bridge)) onBridges.try_emplace(tunnel.bridge);
  }
  if (!onBridges.empty()) attempt([&] { netlink.keepVirtualV6(onBridges); });
  attempt([&] {
    HostRoutes routes = plan.routes;
    std::erase_if(routes, [&](const auto& each) { return !devices.contains(each.second.device); });
    netlink.keepRoutes(routes, plan.isPartial);
  });
  if (!reflecting.empty()) attempt([&] { netlink.reflect(reflecting); });
  attempt([&] {
    Tunnels present = netlink.tunnels();
    // It is of the other kind, since networks are now encrypted, or are no longer.
    bool isOther = hasDevice(meshDevice) && present.contains(meshDevice) == plan.isEncrypted;
    if (isOther && plan.isPartial) return;
    if (isOther) netlink.removeDevice(meshDevice);
    if (isOther) present.erase(meshDevice);
    Tunnels wanted;
    for (const auto& [name, tunnel] : plan.tunnels) {
      if (tunnel.bridge.empty() || devices.contains(tunnel.bridge)) wanted.emplace(name, tunnel);
    }
    const bool isUserSpace = plan.isEncrypted && makeMesh(netlink, plan, wanted, report.done);
    if (!isUserSpace) putRoutedRules({}, report.done.tables);
    report.acceptsRouted = isUserSpace && putRoutedRules(wanted, report.done.tables);
    for (const auto& [name, tunnel] : wanted) report.bridged.insert(name);
    TunnelChanges changes = changesBetween(present, wanted);
    if (plan.isPartial) changes = withoutLosses(std::move(changes));
    report.changes = changes.hosts.size() + changes.lostHosts.size() + changes.made.size();
    if (!changes.none()) {
      for (std::string& each : netlink.change(changes)) report.faults.push_back(std::move(each));
    }
    if (wanted.contains(meshDevice))
      netlink.setUpMesh(meshDevice, plan.meshAddresses, wanted.at(meshDevice).mtu);
    announce(changes.answers, wanted);
  });
  // The rules of an earlier run know the nodes that this one has not heard from yet.
  if (!plan.isPartial) {
    bool hasTunnel = false;
    attempt([&] { hasTunnel = setUpClientTunnel(netlink, plan, report.done.tables); });
    attempt([&] { report.clients = clientFacts(netlink, hasTunnel); });
    attempt([&] { report.routes = routesOf(netlink); });
  }
  attempt([&] { report.interfaceMtu = netlink.interfaceOf(plan.dataAddress).mtu; });
  if (plan.isEncrypted && plan.asksPeers) attempt([&] { report.peers = meshState().peers; });
  return report;
}

std::string speedUp(const KernelPlan& plan, std::string before) {
  try {
    std::string rules =
        fastPathRules(plan.tunnels, portsOf(plan.sandboxes), plan.own, ::if_nametoindex);
    if (rules != before) base::runOrThrow({"nft", "-f", "-"}, rules);
    return rules;
  } catch (const std::exception&) {
    // A container that they name has ended just now, or the kernel has no such rules.
    removeFastPath();
    return {};
  }
}

KernelReport removeAll() {
  KernelReport report;
  try {
    Netlink netlink;
    for (const auto& [name, tunnel] : netlink.tunnels()) netlink.removeDevice(name);
    netlink.keepRoutes({});
    netlink.keepReturnPaths({});
    netlink.removeDevice(meshDevice);  // which ends wireguard-go
    netlink.removeDevice(serviceDevice);
    std::vector<RuleTable> none{portRules({}, {}), returnRules({}),
                                routedRules({}, ::if_nametoindex)};
    for (const char* family : {"inet ", "bridge ", "netdev "})
      none.push_back({std::string(family) + firewallTable, {}, {}});
    RuleTables standing;
    putTables(none, standing);
    report.faults = removeExceptions();
  } catch (const std::exception& failed) {
    report.faults.push_back(failed.what());
  }
  return report;
}

MeshFacts describe(const Address& address) {
  Netlink netlink;
  MeshFacts facts;
  facts.mtu = netlink.interfaceOf(address).mtu;
  facts.routes = routesOf(netlink);
  // It has its address once a pass has set it up, and keeps it while droverd is stopped.
  facts.clients = clientFacts(netlink, netlink.addressesByDevice().contains(clientDevice));
  return facts;
}

void putTable(const RuleTable& table) {
  RuleTables standing;
  putTables({table}, standing);
}

}  // namespace

Kernel hostKernel() {
  return {carryOut, speedUp, removeAll, describe, putTable, hostAddresses};
}

}  // namespace overlay
