#include "proxy/api/node_address.h"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "base/json.h"
#include "base/offload.h"
#include "base/poll.h"
#include "base/private_file.h"
#include "base/status.h"
#include "overlay/kernel/kernel_notices.h"
#include "proxy/api/swarm_addresses.h"

namespace proxy {
namespace {

// A network manager removes and adds the addresses of an interface one by one. A node that listens
// on one address cannot send meanwhile, so this is much shorter than the detection of a failure.
constexpr base::milliseconds addressesSettleIn(250);
constexpr base::milliseconds nodesReturnWithin(10'000), checkNodesEvery(100);
constexpr size_t maxAddressRequest = 16 * 1024;
// Until then, the node goes back to its former address if that returns.
constexpr base::milliseconds moveIsFinalAfter(10 * 60'000), checkMoveEvery(5'000);
constexpr const char* copyError =
    "this host has a copy of another node's state directory; run \"docker swarm leave --force\" "
    "here, and join again. If it replaces that host, run \"docker drover node set-address --force "
    "ADDRESS\" instead";

bool hasAddress(const std::vector<cluster::HostAddress>& host, const std::string& ip) {
  return std::ranges::any_of(host, [&ip](const auto& each) { return each.ip.host() == ip; });
}

// `address` is one of this host. Throws unless the listener has it, or can move to it.
cluster::Endpoint listenerFor(const cluster::Endpoint& address, const cluster::Endpoint& listen) {
  const auto isIpv6 = [](const cluster::Endpoint& each) { return each.host().contains(':'); };
  if (address.port != listen.port || (listen.host() != "::" && isIpv6(address) != isIpv6(listen)))
    throw base::ApiError(409, "this node listens on " + listen.text() +
                                  "; to change the port or the address family, leave the cluster "
                                  "and join it again with --listen-addr");
  return isUnspecified(listen) ? listen : address;
}

}  // namespace

NodeAddress::NodeAddress(catalog::Context& context, catalog::Daemon& daemon,
                         const overlay::Kernel& kernel, overlay::DataPath& dataPath,
                         const std::string& stateDir)
    : context_(context),
      daemon_(daemon),
      kernel_(kernel),
      dataPath_(dataPath),
      copyFile_(stateDir + "/copy-of"),
      movedAt_(context.loop.now()),
      controller_(
          context.whole,
          {.name = "node-address",
           .runsOn = kernel.addresses ? catalog::RunsOn::everyNode : catalog::RunsOn::demand,
           .resync = std::chrono::minutes(5),
           .wakesOnNodes = false},
          [this] { return reconcile(); }) {
  context.routes.addClusterWide<api::AddressChange>(
      {"POST", "/drover/node/address", "cluster.update", catalog::Target::none,
       "Changes the address of the node that receives the request.", maxAddressRequest},
      [this](const auto&, const auto& body) { return set(body); });
  context.routes.addForAllNodes(
      "POST", "/drover/v1/node/connect-back", [&context](const catalog::ApiRequest& request) {
        const std::optional<cluster::NodeId> sender =
            cluster::NodeId::parse(request.principal.name);
        return context.agent.connectBack(sender.value_or(cluster::NodeId()), request.body);
      });
}

base::Task<> NodeAddress::watch() {
  const base::Fd socket = overlay::openNotices(overlay::NoticesAbout::addresses);
  if (!socket) co_return;
  base::Poll poll(context_.loop, socket.get());
  for (;;) {
    co_await poll.readable();
    co_await base::sleepFor(context_.loop, addressesSettleIn);
    overlay::takeNotices(socket.get(), overlay::NoticesAbout::addresses);
    controller_.wake();
  }
}

base::Task<std::vector<cluster::HostAddress>> NodeAddress::hostAddresses() {
  if (!kernel_.addresses) co_return std::vector<cluster::HostAddress>();
  co_return co_await base::offload(context_.loop, kernel_.addresses);
}

// A clone of a virtual machine has a new address too, and must not take the original's traffic.
base::Task<bool> NodeAddress::isOriginalAt(cluster::Endpoint address) {
  try {
    const cluster::NodeId found = co_await context_.agent.findNodeAt(address.text());
    co_return found == context_.agent.self();
  } catch (const base::ApiError&) {
    co_return false;
  }
}

void NodeAddress::recordCopy() {
  context_.agent.setAddressError(copyError);
  dataPath_.setCopy(true);
  base::writePrivateFile(copyFile_, context_.agent.self().text());
}

bool NodeAddress::isKnownCopy() const {
  std::string id;
  return std::ifstream(copyFile_) >> id && id == context_.agent.self().text();
}

void NodeAddress::forgetCopy() const {
  std::filesystem::remove(copyFile_);
  dataPath_.setCopy(false);
}

base::Task<> NodeAddress::reconcile() {
  if (!controller_.hasTasks()) controller_.spawn(watch());
  dataPath_.setCopy(isKnownCopy());
  const std::vector<cluster::HostAddress> host = co_await hostAddresses();
  const cluster::FollowedAddresses followed = followInterfaces(context_.agent.addresses(), host);
  const cluster::Endpoint old = context_.agent.addresses().advertise;
  if (hasAddress(host, old.host())) {
    if (std::exchange(heldAddress_, old.host()) != old.host()) forgetCopy();
  } else if (isKnownCopy()) {
    co_return context_.agent.setAddressError(copyError);
  } else if (followed.addresses.advertise != old && heldAddress_ != old.host()) {
    const bool isCopy = co_await isOriginalAt(old);
    if (isCopy) co_return recordCopy();
    if (context_.agent.addresses().advertise != old) co_return;  // a user has set one meanwhile
  }
  apply(followed.addresses);
  if (followed.addresses.advertise != old) {
    heldAddress_ = followed.addresses.advertise.host();
    movedAt_ = context_.loop.now();
    isOriginalRuledOut_ = false;
    controller_.wakeAfter(checkMoveEvery);
  }
  context_.agent.setAddressError(followed.error);
  if (followed.addresses.advertise == old) co_await confirmMove();
}

// A clone may have got its new address while it ran, or while it was unplugged.
base::Task<> NodeAddress::confirmMove() {
  const cluster::NodeAddresses moved = context_.agent.addresses();
  const auto replaced = moved.replaced.find(moved.advertise.host());
  const std::optional<cluster::Endpoint> former =
      replaced == moved.replaced.end()
          ? std::nullopt
          : cluster::Endpoint::parse(replaced->second, moved.advertise.port);
  if (!former) co_return;
  if (std::ranges::count(context_.agent.nodes(), true, &cluster::Node::up) < 2) {
    isOriginalRuledOut_ = false;
    co_return controller_.wakeAfter(checkMoveEvery);
  }
  cluster::NodeAddresses settled = moved;
  settled.replaced.clear();
  // An original that starts later causes the error that two hosts use this ID.
  if (!isOriginalRuledOut_ || !context_.agent.error().empty()) {
    // A deprecated IPv6 address stays on this host, and this node then responds there itself.
    const std::vector<cluster::HostAddress> host = co_await hostAddresses();
    bool isCopy = false;
    if (!hasAddress(host, former->host())) isCopy = co_await isOriginalAt(*former);
    if (context_.agent.addresses() != moved) co_return;
    if (isCopy) {
      recordCopy();
      settled.advertise = *former;  // the other nodes return to the original
      co_return apply(settled);
    }
    isOriginalRuledOut_ = true;
  }
  if (context_.loop.now() < movedAt_ + moveIsFinalAfter)
    co_return controller_.wakeAfter(checkMoveEvery);
  const base::Status reached =
      co_await base::statusOf(context_.agent.requireReachableAt(moved.advertise));
  if (reached.ok() && context_.agent.addresses() == moved) apply(settled);
}

void NodeAddress::apply(const cluster::NodeAddresses& addresses) {
  const cluster::NodeAddresses before = context_.agent.addresses();
  if (addresses == before) return;
  const bool movesListener = addresses.listen != before.listen;
  if (movesListener) daemon_.servePeers(addresses.listen);
  try {
    context_.agent.setAddresses(addresses);
  } catch (const std::exception&) {
    if (movesListener) daemon_.servePeers(before.listen);
    throw;
  }
}

// The listener moves to `listen` for the time of the test.
base::Task<> NodeAddress::requireReachableAt(cluster::Endpoint address, cluster::Endpoint listen) {
  struct Listener {
    ~Listener() {
      try {
        if (moved) daemon.servePeers(old);
      } catch (const std::exception& error) {
        log.error("cannot listen for other nodes", {{"reason", error.what()}});
      }
    }
    catalog::Daemon& daemon;
    base::Log& log;
    cluster::Endpoint old;
    bool moved = false;
  } listener{daemon_, context_.log, context_.agent.addresses().listen};
  if (listen != listener.old) {
    daemon_.servePeers(listen);
    listener.moved = true;
  }
  co_await context_.agent.requireReachableAt(address);
}

base::Task<> NodeAddress::requireReachable(cluster::NodeAddresses wanted) {
  const cluster::NodeAddresses before = context_.agent.addresses();
  if (wanted.advertise != before.advertise)
    co_await requireReachableAt(wanted.advertise, wanted.listen);
  const std::optional<cluster::Endpoint> dataPath =
      cluster::Endpoint::parse(wanted.dataPath, wanted.listen.port);
  if (!dataPath || wanted.dataPath == before.dataPath || dataPath->ip == wanted.advertise.ip)
    co_return;
  const cluster::Endpoint listen = isUnspecified(wanted.listen) ? wanted.listen : *dataPath;
  const base::Status tested = co_await base::statusOf(requireReachableAt(*dataPath, listen));
  if (!tested.ok())
    throw base::ApiError(tested.code(),
                         "--data-path-addr: " + tested.why() + ", or skip this test with --force");
}

base::Task<> NodeAddress::awaitNodes(std::vector<cluster::NodeId> nodes) {
  for (const base::Time until = context_.loop.now() + nodesReturnWithin;;) {
    const std::vector<cluster::Node> all = context_.agent.nodes();
    const auto away = std::ranges::find_if(all, [&nodes](const cluster::Node& each) {
      return (!each.up || each.isSuspect) && std::ranges::contains(nodes, each.id);
    });
    if (away == all.end()) co_return;
    if (context_.loop.now() >= until)
      throw base::ApiError(503, "node " + away->name +
                                    " was found, but is still down; run \"docker "
                                    "drover doctor\" on it to check its own address");
    co_await base::sleepFor(context_.loop, checkNodesEvery);
  }
}

base::Task<api::NodeAddresses> NodeAddress::set(api::AddressChange request) {
  const std::string &address = request.address, dataPath = dataPathAddressOf(request.dataPath);
  const std::vector<std::string>& peers = request.peers;
  if (address.empty() && dataPath.empty() && peers.empty())
    throw base::ApiError(400, "name an address, an interface, or a peer");
  const std::vector<cluster::HostAddress> host = co_await hostAddresses();
  cluster::NodeAddresses wanted = context_.agent.addresses();
  const bool isForced = request.isForced;
  if (isKnownCopy() && (!isForced || address.empty())) throw base::ApiError(409, copyError);
  const std::vector<cluster::Node> nodes = context_.agent.nodes();
  if (!address.empty()) {
    const cluster::Endpoint next = parseAddress(address, wanted.advertise.port, "address");
    if (isUnspecified(next)) throw base::ApiError(400, "the address must not be " + next.host());
    const bool hasWitness = std::ranges::count(nodes, true, &cluster::Node::up) > 1;
    if (!hasAddress(host, next.host()) && !hasWitness && !isForced)
      throw base::ApiError(409, next.host() +
                                    " is not an address of this host, and no other node "
                                    "is up to test it; if a router forwards it here, pass --force");
    if (hasAddress(host, next.host())) wanted.listen = listenerFor(next, wanted.listen);
    wanted.advertise = next;
  }
  if (!dataPath.empty() && !hasAddress(host, dataPath) && !isForced)
    throw base::ApiError(409,
                         "--data-path-addr: " + dataPath +
                             " is not an address of this host; to use it anyway, pass --force");
  if (!dataPath.empty()) wanted.dataPath = dataPath;
  if (!isForced) co_await requireReachable(wanted);
  if (!address.empty() || !dataPath.empty()) wanted.replaced.clear();
  apply(wanted);
  forgetCopy();
  controller_.wake();

  std::vector<cluster::NodeId> found;
  for (const std::string& each : peers) {
    const cluster::NodeId id = co_await context_.agent.findNodeAt(each);
    found.push_back(id);
  }
  co_await awaitNodes(std::move(found));
  api::NodeAddresses response{wanted.advertise.text(), wanted.dataPath};
  co_return response;
}

}  // namespace proxy
