#include "overlay/datapath/data_path.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <utility>

#include "base/fault.h"
#include "base/offload.h"
#include "base/poll.h"
#include "base/private_file.h"
#include "cluster/wall_clock.h"
#include "docker/joined_ports.h"
#include "labels/preview_label.h"
#include "overlay/datapath/narrow_path.h"
#include "overlay/datapath/wanted_tunnels.h"
#include "overlay/kernel/exceptions.h"
#include "overlay/kernel/firewall.h"
#include "overlay/kernel/sources.h"
#include "overlay/model/engine_part.h"
#include "overlay/model/service_address.h"

namespace overlay {
namespace {

// Records come in groups.
constexpr base::milliseconds together(5);
// After devices were changed, by whomever: containers that start change some each. With thousands
// of devices a look at them takes long, and the next one waits so many times longer; not for long,
// since a container's first packets may wait for it.
constexpr base::milliseconds afterChange(100), longestAfterChange(400);
constexpr int restAfter = 3;
constexpr base::milliseconds checkEvery(30'000);
// The fast path is changed once for many changes, unless a container has moved to this host.
constexpr base::milliseconds calm(1'000);
// So does little of a network that is on other hosts alone.
constexpr base::milliseconds elsewhereTogether(1'000);
// After a start records come within a second, as far as their nodes are there.
constexpr base::milliseconds learnWithin(10'000), learnEvery(500);
// The engine creates and removes bridges while a pass runs, which fails that pass. A fault is
// reported only if every pass has failed for `faultLasts`.
constexpr base::milliseconds faultLasts(2'000), retryFaultAfter(250);

bool isV6(const std::string& address) {
  return address.find(':') != address.npos;
}

// A node with a new ID needs a new key: if its host is a clone, the original has the old one.
void dropKeyOfOtherNode(const std::string& keyFile, const cluster::NodeId& self) {
  const std::string ownerFile = keyFile + ".owner";
  std::string owner;
  std::ifstream(ownerFile) >> owner;
  if (owner == self.text()) return;
  // An earlier release has not written the owner.
  if (!owner.empty()) std::filesystem::remove(keyFile);
  base::writePrivateFile(ownerFile, self.text());
}

}  // namespace

DataPath::DataPath(Parts parts)
    : parts_(std::move(parts)),
      probes_(
          parts_,
          [this] {
            lookAtWays();
            tellWarnings();
            rotateKeys();
          },
          [this] {
            for (const auto& each : cutOffListeners_) each();
          }),
      work_(parts_,
            {.name = "overlay",
             .runsOn = parts_.settings.spanningNetworks ? catalog::RunsOn::everyHost
                                                        : catalog::RunsOn::demand,
             .delay = together,
             .resync = checkEvery},
            [this] { return reconcile(); }),
      speedUp_(parts_,
               {.name = "overlay-fast-path", .runsOn = catalog::RunsOn::demand, .delay = calm},
               [this] { return speedUp(); }),
      watches_(base::tellFaults(parts_.log, "watching the kernel")) {}

void DataPath::follow(catalog::RecordFeed& feed) {
  if (!parts_.settings.spanningNetworks) return;
  feed.onMembership(
      {[this](const cluster::Endpoint& listen) { entered(listen); }, [this] { exited(); }});
  feed.on(meshKind, {[this](const catalog::FedRecord<MeshFacts>& record) {
                       hosts_[record.owner] = record.value;
                       work_.wake();
                     },
                     [this](const cluster::NodeId& owner, const std::string&) {
                       hosts_.erase(owner);
                       work_.wake();
                     }});
  feed.on(catalog::containerKind,
          {[this](const auto& record) {
             bool isOwn = record.owner == parts_.nodes.self();
             if (isOwn ? !record.value.ports.empty() : !record.value.endpoints.empty())
               work_.wake();
           },
           [this](const cluster::NodeId&, const std::string&) { work_.wake(); }});
  parts_.directory.onChange([this](const Network& network, bool isGone) {
    if (isGone && isActive_) {
      for (const Pool& each : network.pools)
        deletedRoutes_.push_back({each.subnet, bridgeName(network)});
    }
    if (bridged_.contains(tunnelName(network))) work_.wake();
    work_.wakeAfter(elsewhereTogether);
  });
}

void DataPath::entered(const cluster::Endpoint& listen) {
  const std::string keyFile = parts_.stateDir + "/wireguard.key";
  dropKeyOfOtherNode(keyFile, parts_.nodes.self());
  keys_.emplace(keyFile, issuer(), cluster::wallNow());
  clusterPort_ = listen.port;
  isActive_ = true;
  tellFacts();
  watches_.spawn(watchKernel(NoticesAbout::devices));
  watches_.spawn(watchKernel(NoticesAbout::ruleTables));
  watches_.spawn(watchKernel(NoticesAbout::hostFirewalls));
}

void DataPath::exited() {
  isActive_ = false;
  watches_.cancelAll();
  hosts_.clear();
  peers_.clear();
  ways_.clear();
  measuredMtu_ = 0;
  done_ = {};
  fastPath_.clear();
  deletedRoutes_.clear();
  probes_.ask({}, {}, 0);
}

base::Task<> DataPath::settled() {
  if (isActive_) co_await work_.settled();
}

base::Task<> DataPath::reconcile() {
  std::function<KernelReport()> job = parts_.kernel.removeAll;
  bool isPartial = false;
  if (isActive_) {
    if (own_.addressV4 != addressV4() || own_.dataPath != Address::parse(parts_.dataPathAddress()))
      tellFacts();
    KernelPlan wanted = plan();
    isPartial = wanted.isPartial;
    probe(wanted);
    const auto hasMovedHere = [this](const auto& own) { return tunneled_.contains(own.second); };
    if (std::ranges::any_of(wanted.own, hasMovedHere)) speedUp_.wakeAt(parts_.loop.now());
    job = [carryOut = parts_.kernel.carryOut, wanted = std::move(wanted), done = done_] {
      return carryOut(wanted, done);
    };
  }
  doubtsFirewall_ = doubtsHostFirewalls_ = false;
  base::Time began = parts_.loop.now();
  KernelReport report = co_await base::offload(parts_.loop, std::move(job));
  lastTook_ = std::chrono::duration_cast<base::milliseconds>(parts_.loop.now() - began);
  if (!isActive_) co_return;
  tell(report);
  if (isPartial) work_.wakeAfter(learnEvery);
  if (failingSince_ && fault_.empty()) work_.wakeAfter(retryFaultAfter);
  speedUp_.wake();
}

base::Task<> DataPath::speedUp() {
  if (!isActive_ || !isSynced()) co_return;
  KernelPlan wanted = plan();
  std::set<std::string> policed = networksWithPolicy();
  for (const std::string& each : policed)
    wanted.tunnels.at(tunnelName(parts_.directory.all().at(each))).hasPolicy = true;
  std::erase_if(policed_, [&policed](const std::string& each) { return !policed.contains(each); });
  tunneled_.clear();
  for (const auto& [name, tunnel] : wanted.tunnels)
    tunneled_.insert(tunnel.containers.begin(), tunnel.containers.end());
  std::function<std::string()> job = [speedUp = parts_.kernel.speedUp, wanted = std::move(wanted),
                                      before = fastPath_] { return speedUp(wanted, before); };
  std::string done = co_await base::offload(parts_.loop, std::move(job));
  if (isActive_) fastPath_ = std::move(done);
  policed_ = std::move(policed);
}

std::set<std::string> DataPath::networksWithPolicy() const {
  std::set<std::string> ids;
  for (const auto& [id, network] : parts_.directory.all()) {
    if (hasPolicy_(network)) ids.insert(id);
  }
  return ids;
}

base::Task<> DataPath::fastPathSettled() {
  while (isActive_ && !isSynced()) co_await base::sleepFor(parts_.loop, afterChange);
  if (!isActive_ || std::ranges::includes(policed_, networksWithPolicy())) co_return;
  speedUp_.wake();
  speedUp_.wakeAt(parts_.loop.now());
  co_await speedUp_.settled();
}

std::string DataPath::whyNoPolicy() const {
  if (const std::string why = parts_.waitsForStore(); !why.empty())
    return "this node cannot open the state of its cluster: " + why;
  if (!parts_.nodes.clustered()) return "this host is in no cluster; run \"docker swarm init\"";
  if (!parts_.settings.spanningNetworks) return "the setting overlay_networks is off";
  return {};
}

// The hosts that the mesh should reach.
void DataPath::probe(const KernelPlan& plan) {
  std::set<Address> peers, down;
  std::string clusterId = parts_.nodes.clusterId();
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    auto facts = hosts_.find(each.id);
    if (!each.self && facts != hosts_.end())
      (each.up ? peers : down).insert(meshAddress(clusterId, each.id));
  }
  meshOverhead_ = pathMtu() - plan.meshMtu;
  meshPort_ = plan.isEncrypted ? parts_.settings.wireguardPort : parts_.settings.vxlanPort + 1;
  probes_.ask(peers, down, plan.meshMtu);
}

std::set<cluster::NodeId> DataPath::cutOff() const {
  std::set<cluster::NodeId> nodes;
  const std::set<Address> silent = probes_.table().cutOff();
  for (const auto& [id, facts] : hosts_) {
    if (!silent.empty() && silent.contains(meshAddress(parts_.nodes.clusterId(), id)))
      nodes.insert(id);
  }
  return nodes;
}

void DataPath::tell(const KernelReport& report) {
  done_ = report.done;
  bridged_ = report.bridged;
  tellParts(bridged_);
  // A VPN's interface can appear after droverd has started, and the node can move to another one.
  if (report.interfaceMtu != 0 && report.interfaceMtu != interfaceMtu_) {
    measuredMtu_ = 0;
    tellFacts();
  }
  if (report.clients && std::exchange(own_.clients, *report.clients) != *report.clients)
    parts_.records.put(meshRecord, encode(own_));
  if (report.routes && updateRoutes(*report.routes)) parts_.records.put(meshRecord, encode(own_));
  if (std::exchange(own_.acceptsRouted, report.acceptsRouted) != report.acceptsRouted)
    parts_.records.put(meshRecord, encode(own_));
  if (report.wasFlushed) {
    fastPath_.clear();
    for (const auto& each : flushed_) each();
  }
  if (asksPeers_) peers_ = report.peers;
  std::string fault;
  for (const std::string& each : report.faults)
    fault.append(fault.empty() ? "" : "; ").append(each);
  if (fault.empty()) failingSince_.reset();
  if (!fault.empty() && !failingSince_) failingSince_ = parts_.loop.now();
  if (failingSince_ && parts_.loop.now() < *failingSince_ + faultLasts) {
    parts_.log.debug("failed to update the kernel's network configuration, retrying",
                     {{"reason", fault}});
    return;
  }
  if (fault != fault_ && !fault.empty())
    parts_.log.warn("failed to configure overlay networks", {{"reason", fault}});
  if (fault.empty() && !fault_.empty()) parts_.log.info("overlay networks recovered");
  fault_ = std::move(fault);
}

base::Task<> DataPath::watchKernel(NoticesAbout about) {
  base::Fd socket = openNotices(about);
  if (!socket) co_return;  // then we only look now and then
  base::Poll poll(parts_.loop, socket.get());
  for (;;) {
    co_await poll.readable();
    if (!takeNotices(socket.get(), about)) continue;
    if (about == NoticesAbout::ruleTables) doubtsFirewall_ = true;
    if (about == NoticesAbout::ruleTables) tableListener_();
    if (about == NoticesAbout::hostFirewalls) doubtsHostFirewalls_ = true;
    base::milliseconds rest =
        std::clamp<base::milliseconds>(restAfter * lastTook_, afterChange, longestAfterChange);
    co_await base::sleepFor(parts_.loop, rest);
    work_.wake();
  }
}

// Also of those whose droverd is away just now: their containers run, and we may have heard of them
// by half.
bool DataPath::isSynced() const {
  return parts_.leadership.isSynced(syncDeadline(), [this](const cluster::Node& node) {
    return node.complete && hosts_.contains(node.id);
  });
}

base::Time DataPath::syncDeadline() const {
  return parts_.leadership.enteredAt() + learnWithin;
}

// Other hosts are let through to them by what they are asked for, if they are asked at all.
PublishedPorts DataPath::published() const {
  PublishedPorts published;
  for (const auto& [id, entry] : parts_.index.of(parts_.nodes.self())) {
    if (!entry->second.running || entry->second.isOnHostNetwork) continue;
    for (const catalog::HostPort& each : entry->second.ports) {
      bool isOnAll = each.ip.empty() || each.ip == "0.0.0.0" || each.ip == "::";
      if (isOnAll && each.protocol == "tcp") published.tcp.insert(each.port);
      if (isOnAll && each.protocol == "udp") published.udp.insert(each.port);
      // droverd relays the IPv6 connections of such a port.
      const std::optional<uint16_t> joined = docker::joinedPortOf(each.ip);
      if (joined && each.protocol == "tcp") published.tcp.insert(*joined);
    }
  }
  return published;
}

KernelPlan DataPath::plan() const {
  const NetworkSettings& settings = parts_.settings;
  auto port = [](int number) { return static_cast<uint16_t>(number); };
  TunnelPorts ports{port(settings.vxlanPort), port(settings.vxlanPort + 1)};
  std::string clusterId = parts_.nodes.clusterId();
  KernelPlan plan;
  TunnelHost self;
  std::vector<TunnelHost> others;
  std::vector<MeshPeer> peers;
  std::set<Address> addresses;
  bool overV6 = false;
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    std::optional<Address> advertised = Address::parse(node.address), address = dataAddressOf(node);
    if (!advertised || !address) continue;
    addresses.insert({*advertised, *address});
    overV6 = overV6 || isV6(address->text());
    TunnelHost host{node.id, meshAddress(clusterId, node.id), *address, &parts_.index.of(node.id)};
    if (node.self) {
      self = host;
      self.meshV4 = own_.addressV4;
      self.acceptsRouted = own_.acceptsRouted;
      continue;
    }
    auto facts = hosts_.find(node.id);
    if (facts != hosts_.end()) host.parts = facts->second.parts;
    if (facts != hosts_.end()) host.meshV4 = facts->second.addressV4;
    host.acceptsRouted = node.up && facts != hosts_.end() && facts->second.acceptsRouted;
    others.push_back(std::move(host));
    if (facts == hosts_.end() || facts->second.publicKey.empty() || isCopy_) continue;
    std::optional<cluster::Endpoint> endpoint =
        cluster::Endpoint::parse(address->text(), facts->second.port);
    if (!endpoint) continue;
    std::set<Subnet> inMesh{Subnet{host.mesh, 128}};
    if (facts->second.addressV4) inMesh.insert(Subnet{*facts->second.addressV4, 32});
    peers.push_back({facts->second.publicKey, endpoint->text(), std::move(inMesh)});
    const std::string& next = facts->second.nextPublicKey;
    if (!next.empty()) peers.push_back({next, endpoint->text(), {}});
  }
  const NetworkDirectory::All& networks = parts_.directory.all();
  FirewallPlan firewall{
      {clusterPort_, parts_.gossipPort, port(settings.wireguardPort), ports.encrypted, ports.plain},
      addresses,
      published(),
      serviceAddresses(parts_.directory),
      {}};
  std::set<std::string> previewBridges;
  for (const auto& [id, network] : networks) {
    std::string bridge = bridgeName(network);
    if (network.labels.contains(labels::previewLabel)) previewBridges.insert(bridge);
    if (!allowsDirectRouting(network, 32)) firewall.closedV4.insert(bridge);
    if (!allowsDirectRouting(network, 128)) firewall.closedV6.insert(bridge);
    firewall.bridges.insert(std::move(bridge));
  }
  firewall.subnets = subnetsOf(networks);
  plan.firewall = firewallRules(firewall);
  std::set<Address> foreign;
  for (const cluster::Node& node : parts_.nodes.wholeCluster().nodes()) {
    const std::optional<Address> address = Address::parse(node.address);
    if (address && !addresses.contains(*address)) foreign.insert(*address);
  }
  plan.firewall.rules += foreignHostRules(firewall.ports, foreign);
  plan.firewall.rules += previewRules(previewBridges, buildBridge_);
  plan.doubtsFirewall = doubtsFirewall_;
  plan.doubtsHostFirewalls = doubtsHostFirewalls_;
  if (settings.firewallExceptions) plan.exceptions = namedBridges(firewall.bridges);
  plan.isPartial = !isSynced();
  plan.isEncrypted = settings.networkEncryption ||
                     std::any_of(networks.begin(), networks.end(),
                                 [](const auto& each) { return each.second.encrypted; });
  plan.routes = hostRoutes(networks, self.id);
  plan.serviceAddress = serviceAddress;
  plan.dataAddress = self.plain;
  plan.meshAddresses = {{self.mesh, meshPrefix}};
  if (own_.addressV4) plan.meshAddresses.push_back({*own_.addressV4, meshSubnetV4.prefix});
  plan.meshMtu =
      plan.isEncrypted ? meshMtu(pathMtu(), overV6) : containerMtu(pathMtu(), false, overV6);
  sizeMesh(plan, networks);
  if (plan.meshDeviceMtu > plan.meshMtu) plan.firewall.rules += segmentRules(plan.meshMtu);
  plan.mesh = {std::string(keys_->current().reveal()), port(settings.wireguardPort),
               std::move(peers)};
  plan.asksPeers = asksPeers_;
  plan.tunnels = wantedTunnels(networks, self, others, ports);
  if (!plan.isEncrypted)
    plan.tunnels[meshDevice] = openMesh(self, others, ports.plain, plan.meshMtu);
  addClientTunnel(plan, self, others, ports);
  addRoutedPath(plan, networks, self, others);
  std::map<Address, Mac> sources = ownSources(networks, *self.containers);
  if (parts_.beingMade) sources.merge(parts_.beingMade());
  if (parts_.sandboxes) plan.sandboxes = parts_.sandboxes();
  plan.sources = sourceRules(networks, sources);
  clampWideNetworks(plan, networks, containerMtu(pathMtu(), false, overV6));
  plan.own = std::move(sources);
  return plan;
}

}  // namespace overlay
