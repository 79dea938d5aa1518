#include "proxy/api/node_address.h"

#include <algorithm>

#include "base/json.h"
#include "base/offload.h"
#include "base/poll.h"
#include "overlay/kernel/kernel_notices.h"
#include "proxy/api/swarm_addresses.h"

namespace proxy {
namespace {

// A network manager removes and adds the addresses of an interface one by one.
constexpr base::milliseconds addressesSettleIn(1'000);
constexpr base::milliseconds nodesReturnWithin(10'000), checkNodesEvery(100);
constexpr size_t maxAddressRequest = 16 * 1024;
constexpr base::milliseconds checkOriginalEvery(10'000);

bool hasAddress(const std::vector<cluster::HostAddress>& host, const std::string& ip) {
  return std::ranges::any_of(host, [&ip](const auto& each) { return each.ip.host() == ip; });
}

}  // namespace

NodeAddress::NodeAddress(catalog::Context& context, catalog::Daemon& daemon,
                         const overlay::Kernel& kernel)
    : context_(context),
      daemon_(daemon),
      kernel_(kernel),
      controller_(
          context.whole,
          {.name = "node-address",
           .runsOn = kernel.addresses ? catalog::RunsOn::everyNode : catalog::RunsOn::demand,
           .resync = std::chrono::minutes(5),
           .wakesOnNodes = false},
          [this] { return reconcile(); }) {
  context.routes.addClusterWide({"POST", "/drover/node/address", "cluster.update",
                                 "Changes the address of the node that receives the request. Body: "
                                 "`Address`, `DataPathAddr`, "
                                 "`Peers` (addresses of nodes that have moved too), `Force`.",
                                 maxAddressRequest},
                                [this](const auto& request) { return set(request.body); });
  context.routes.declareMembers("Address:text DataPathAddr:text Peers:list Force:flag");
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

base::Task<> NodeAddress::reconcile() {
  if (!controller_.hasTasks()) controller_.spawn(watch());
  const std::vector<cluster::HostAddress> host = co_await hostAddresses();
  const cluster::FollowedAddresses followed = followInterfaces(context_.agent.addresses(), host);
  const cluster::Endpoint old = context_.agent.addresses().advertise;
  if (followed.addresses.advertise != old && !hasAddress(host, old.host())) {
    const bool isCopy = co_await isOriginalAt(old);
    if (isCopy) {
      context_.agent.setAddressError(
          "another host uses this node's ID at " + old.host() +
          ", so this one has a copy of its "
          "state directory; run \"docker swarm leave --force\" here, and join again");
      co_return controller_.wakeAfter(checkOriginalEvery);
    }
    if (context_.agent.addresses().advertise != old) co_return;  // a user has set one meanwhile
  }
  apply(followed.addresses);
  context_.agent.setAddressError(followed.error);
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

// Only the listener moves before the check, and it returns if the check fails.
base::Task<> NodeAddress::moveTo(cluster::NodeAddresses wanted, bool isChecked) {
  const cluster::NodeAddresses before = context_.agent.addresses();
  if (isChecked && wanted.advertise != before.advertise) {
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
    } listener{daemon_, context_.log, before.listen};
    if (wanted.listen != before.listen) {
      daemon_.servePeers(wanted.listen);
      listener.moved = true;
    }
    co_await context_.agent.requireReachableAt(wanted.advertise);
  }
  apply(wanted);
  controller_.wake();
}

base::Task<> NodeAddress::awaitNodes(std::vector<cluster::NodeId> nodes) {
  for (const base::Time until = context_.loop.now() + nodesReturnWithin;;) {
    const std::vector<cluster::Node> all = context_.agent.nodes();
    const auto away = std::ranges::find_if(all, [&nodes](const cluster::Node& each) {
      return (!each.up || each.isSuspect) && std::ranges::count(nodes, each.id) > 0;
    });
    if (away == all.end()) co_return;
    if (context_.loop.now() >= until)
      throw base::ApiError(503, "node " + away->name +
                                    " was found, but is still down; run \"docker "
                                    "drover doctor\" on it to check its own address");
    co_await base::sleepFor(context_.loop, checkNodesEvery);
  }
}

base::Task<std::string> NodeAddress::set(std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  const std::string address(base::text(json, "Address")), dataPath = dataPathAddressOf(json);
  const std::vector<std::string> peers = base::texts(json, "Peers");
  if (address.empty() && dataPath.empty() && peers.empty())
    throw base::ApiError(400, "name an address, an interface, or a peer");
  const std::vector<cluster::HostAddress> host = co_await hostAddresses();
  cluster::NodeAddresses wanted = context_.agent.addresses();
  const bool isForced = base::isTrue(json, "Force");
  const std::vector<cluster::Node> nodes = context_.agent.nodes();
  if (!address.empty()) {
    const cluster::Endpoint next = parseAddress(address, wanted.advertise.port, "address");
    if (isUnspecified(next)) throw base::ApiError(400, "the address must not be " + next.host());
    const bool hasWitness = std::ranges::count(nodes, true, &cluster::Node::up) > 1;
    if (!hasAddress(host, next.host()) && !hasWitness && !isForced)
      throw base::ApiError(409, next.host() +
                                    " is not an address of this host, and no other node "
                                    "is up to test it; if a router forwards it here, pass --force");
    if (!isUnspecified(wanted.listen) && hasAddress(host, next.host())) wanted.listen.ip = next.ip;
    wanted.advertise = next;
  }
  if (!dataPath.empty() && !hasAddress(host, dataPath) && !isForced)
    throw base::ApiError(409,
                         "--data-path-addr: " + dataPath +
                             " is not an address of this host; to use it anyway, pass --force");
  if (!dataPath.empty()) wanted.dataPath = dataPath;
  co_await moveTo(wanted, !isForced);

  std::vector<cluster::NodeId> found;
  for (const std::string& each : peers) {
    const cluster::NodeId id = co_await context_.agent.findNodeAt(each);
    found.push_back(id);
  }
  co_await awaitNodes(std::move(found));
  base::JsonWriter response;
  co_return response.object().member("Address", wanted.advertise.text()).endObject().text();
}

}  // namespace proxy
