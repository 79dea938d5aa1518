#include "ingress/ports/port_service.h"

#include <algorithm>
#include <utility>

#include "base/offload.h"
#include "overlay/kernel/mesh.h"
#include "overlay/kernel/sources.h"

namespace ingress {
namespace {

// Records come in groups.
constexpr base::milliseconds together(5), guardEvery(250);
// No event reports which ports other processes listen on, or whether the rules are still in place.
constexpr base::milliseconds listenersEvery(5'000), takersEvery(1'000), rulesEvery(30'000);

}  // namespace

PortService::PortService(Parts parts)
    : parts_(std::move(parts)),
      controller_(parts_,
                  {.name = "routing-mesh",
                   .runsOn = parts_.isOn ? catalog::RunsOn::everyHost : catalog::RunsOn::demand,
                   .delay = together,
                   .resync = std::chrono::minutes(5)},
                  [this] { return reconcile(); }),
      listenerCheck_(parts_, {.name = "host-ports", .runsOn = catalog::RunsOn::demand},
                     [this] { return checkListeners(); }) {}

void PortService::follow(catalog::RecordFeed& feed) {
  if (!parts_.isOn) return;
  feed.on(catalog::containerKind, {[this](const auto& record) {
                                     learn(record);
                                     learnTask(record);
                                   },
                                   [this](const cluster::NodeId& owner, const std::string& id) {
                                     forget(owner, id);
                                     forgetTask(owner, id);
                                   }});
  feed.on(reachKind, {[this](const auto& record) {
                        services_.reach[record.name] = record.value.ports;
                        if (services_.tasks.contains(record.name)) controller_.wake();
                      },
                      [this](const cluster::NodeId&, const std::string& id) {
                        services_.reach.erase(id);
                        if (services_.tasks.contains(id)) controller_.wake();
                      }});
  feed.on(overlay::meshKind, {[this](const auto&) { controller_.wake(); }});
  feed.onMembership({[this](const cluster::Endpoint&) { isActive_ = true; },
                     [this] {
                       isActive_ = false;
                       publications_.clear();
                       meshPorts_.clear();
                       services_ = {};
                     }});
  parts_.networks.onChange([this](const overlay::Network& network, bool) {
    if (!network.virtualIps.empty() || !done_.virtualIps.empty() || !done_.ports.empty())
      controller_.wake();
  });
  parts_.dataPath.onCutOff([this] { controller_.wake(); });
  parts_.dataPath.onFlush([this] {
    rulesSeenAt_ = {};
    controller_.wake();
  });
}

void PortService::learn(const catalog::FedRecord<catalog::ContainerFacts>& record) {
  Publication publication = publicationOf(record.name, record.value);
  if (publication.ports.empty()) {
    forget(record.owner, record.name);
    return;
  }
  std::pair now(record.owner, std::move(publication));
  auto& known = publications_[record.name];
  if (known == now) return;
  known = std::move(now);
  controller_.wake();
}

// One that has moved may be told of as gone when it is known to be elsewhere.
void PortService::forget(const cluster::NodeId& owner, const std::string& id) {
  auto known = publications_.find(id);
  if (known == publications_.end() || known->second.first != owner) return;
  publications_.erase(known);
  controller_.wake();
}

void PortService::learnTask(const catalog::FedRecord<catalog::ContainerFacts>& record) {
  const catalog::ContainerFacts& facts = record.value;
  const std::string* service = catalog::findLabel(facts.labels, overlay::serviceLabel);
  if (facts.state != "running")
    return forgetTask(record.owner, record.name, facts.state != "paused");
  if (!service && joinedPorts(facts).empty()) return;
  ServiceTask task{record.owner, service ? *service : "",
                   facts.health.empty() || facts.health == "healthy"};
  const std::string* balance = catalog::findLabel(facts.labels, "io.drover.publish.balance");
  task.isChosenBySource = balance && *balance == "source";
  task.keepsSource = keepsClientAddresses(facts);
  for (const catalog::Endpoint& each : facts.endpoints) {
    for (const std::string* text : {&each.address, &each.addressV6}) {
      if (std::optional<overlay::Address> address = overlay::Address::parse(*text))
        task.addresses.emplace(each.network, *address);
    }
  }
  ServiceTask& known = services_.tasks[record.name];
  if (known == task) return;
  known = std::move(task);
  if (isServed(known.service)) controller_.wake();
}

void PortService::forgetTask(const cluster::NodeId& owner, const std::string& id, bool hasEnded) {
  auto known = services_.tasks.find(id);
  if (known == services_.tasks.end() || known->second.host != owner) return;
  bool isAskedFor = isServed(known->second.service);
  auto reach = services_.reach.find(id);
  if (isAskedFor && hasEnded && reach != services_.reach.end())
    ended_.merge(
        targetsOf(known->second, reach->second, parts_.nodes.self(), meshHosts(), meshPorts_));
  services_.tasks.erase(known);
  if (isAskedFor) controller_.wake();
}

bool PortService::serves(const std::string& container) const {
  auto task = services_.tasks.find(container);
  return task != services_.tasks.end() && isServed(task->second.service);
}

// Whether it is asked for at a port, or an address of its own.
bool PortService::isServed(const std::string& service) const {
  const overlay::NetworkDirectory::All& networks = parts_.networks.all();
  return service.empty() || services_.ports.contains(service) ||
         std::any_of(networks.begin(), networks.end(),
                     [&](const auto& each) { return each.second.virtualIps.contains(service); }) ||
         std::any_of(services_.answerers.begin(), services_.answerers.end(),
                     [&](const auto& each) { return each.second.contains(service); });
}

void PortService::setServicePorts(ServicePorts ports, ServiceAnswerers answerers) {
  if (ports == services_.ports && answerers == services_.answerers) return;
  services_.ports = std::move(ports);
  services_.answerers = std::move(answerers);
  controller_.wake();
}

void PortService::setRoutedPorts(RoutedPorts ports) {
  if (ports == routedPorts_) return;
  routedPorts_ = std::move(ports);
  controller_.wake();
}

void PortService::setMeshPorts(MeshPorts ports, std::set<overlay::Address> unrouted) {
  if (ports == meshPorts_ && unrouted == unrouted_) return;
  unrouted_ = std::move(unrouted);
  meshPorts_ = std::move(ports);
  controller_.wake();
}

std::set<cluster::NodeId> PortService::nodesUp() const {
  std::set<cluster::NodeId> up;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.up) up.insert(each.id);
  }
  return up;
}

MeshHosts PortService::meshHosts() const {
  MeshHosts hosts;
  for (const auto& [id, facts] : parts_.dataPath.hosts())
    hosts[id] = {facts.addressV4, overlay::meshAddress(parts_.nodes.clusterId(), id)};
  return hosts;
}

std::string PortService::addressOf(const cluster::NodeId& host) const {
  auto known = parts_.dataPath.hosts().find(host);
  bool isThere = known != parts_.dataPath.hosts().end() && known->second.addressV4;
  return isThere ? known->second.addressV4->text() : std::string();
}

std::optional<std::pair<std::string, uint16_t>> PortService::meshPortOf(
    const std::string& container, uint16_t port) const {
  const auto task = services_.tasks.find(container);
  const auto reach = services_.reach.find(container);
  if (task == services_.tasks.end() || reach == services_.reach.end() ||
      !reach->second.contains(port))
    return std::nullopt;
  std::string address = addressOf(task->second.host);
  if (address.empty()) return std::nullopt;
  return std::pair(std::move(address), reach->second.at(port));
}

PortPlan PortService::plan() {
  const cluster::NodeId self = parts_.nodes.self();
  const std::set<cluster::NodeId> up = nodesUp(), cutOff = parts_.dataPath.cutOff();
  PortPlan plan;
  plan.self = self;
  plan.hosts = meshHosts();
  // A host that is cut off serves nothing, even where no other one does.
  Publications publications = publications_;
  std::erase_if(publications, [&](const auto& each) { return cutOff.contains(each.second.first); });
  ServiceWorld services = services_;
  std::erase_if(services.tasks, [&](const auto& each) {
    if (!cutOff.contains(each.second.host)) return false;
    for (const auto& [name, address] : each.second.addresses) {
      const overlay::Network* network = parts_.networks.find(name);
      if (network && network->ownerOf(address) == each.second.host) plan.cutOff.insert(address);
    }
    return true;
  });
  for (const auto& [id, host] : plan.hosts) {
    if (cutOff.contains(id)) plan.cutOff.insert({host.v4.value_or(host.v6), host.v6});
  }
  const std::set<Port> yielded = yieldToServices(publications, services.ports, self);
  plan.ports =
      sharedPorts(publications, self, up, [&](const std::string& id, uint16_t port, int bits) {
        return findTarget(services, id, port, bits, self, plan.hosts, meshPorts_);
      });
  plan.holders = portHolders(publications, up, self);
  addServicePorts(services, self, up, plan.hosts, meshPorts_, plan.ports, plan.holders);
  // The engine's listener must not count as a process of the host, which would keep the port.
  for (const Port& each : yielded) plan.holders[each].insert(self);
  if (const auto own = plan.hosts.find(self); own != plan.hosts.end())
    plan.own = {own->second.v4, meshPorts_, unrouted_, own->second.v6,
                ipv6Addresses(services.tasks, self)};
  addRoutedPorts(routedPorts_, plan.own, plan.ports);
  if (!plan.ports.empty())
    plan.sources = clientSources(parts_.dataPath.hosts(), self, parts_.nodes.clusterId(),
                                 overlay::subnetsOf(parts_.networks.all()));
  plan.virtualIps =
      virtualNetworks(parts_.networks.all(), services.tasks, self, up, services.answerers);
  plan.ended = std::exchange(ended_, {});
  plan.isPartial = !parts_.dataPath.isSynced();
  return plan;
}

base::Task<> PortService::applied() {
  co_await controller_.settled();
  while (isActive_ && isHeldBack_) {
    co_await base::sleepFor(parts_.loop, guardEvery);
    controller_.wake();
    co_await controller_.settled();
  }
}

base::Task<> PortService::reconcile() {
  std::function<PortsDone()> job = parts_.kernel.removeAll;
  if (isActive_) {
    PortPlan plan = this->plan();
    bool isGuarded = true;
    if (guard_) isGuarded = co_await guard_();
    isHeldBack_ = !isGuarded || plan.isPartial;
    if (!isGuarded) {
      ended_.merge(plan.ended);
      co_return controller_.wakeAfter(guardEvery);
    }
    if (plan.isPartial) controller_.wakeAt(parts_.dataPath.syncDeadline());
    plan.now = parts_.loop.now();
    plan.isDoubtful = plan.now >= rulesSeenAt_ + rulesEvery;
    if (plan.isDoubtful) rulesSeenAt_ = plan.now;
    shared_ = plan.ports.size();
    job = [carryOut = parts_.kernel.carryOut, plan = std::move(plan), done = done_] {
      return carryOut(plan, done);
    };
  }
  PortsDone done = co_await base::offload(parts_.loop, std::move(job));
  // New rules may rest on other listeners than the last check saw, so the next one must not match.
  if (done.rules != done_.rules) listeners_ = {};
  done_ = std::move(done);
  tell(done_);
  bool hasAny = !publications_.empty() || !meshPorts_.empty() || !services_.ports.empty() ||
                !routedPorts_.empty() || !done_.virtualIps.empty();
  bool isCalm = taken_.empty() && !done_.taken.isDoubtful();
  if (!isActive_ || !hasAny) co_return;
  controller_.wakeAt(rulesSeenAt_ + rulesEvery);
  if (!isCalm || !fault_.empty()) controller_.wakeAfter(isCalm ? listenersEvery : takersEvery);
  if (!done_.ports.empty()) listenerCheck_.wakeAfter(listenersEvery);
}

// This is much cheaper than a pass, which builds the rules of all services.
base::Task<> PortService::checkListeners() {
  const HostListeners now = co_await base::offload(parts_.loop, parts_.kernel.listeners);
  if (std::exchange(listeners_, now) != now) controller_.wake();
  if (isActive_ && !done_.ports.empty()) listenerCheck_.wakeAfter(listenersEvery);
}

void PortService::tell(const PortsDone& done) {
  for (const Port& each : done.taken.get()) {
    if (!taken_.contains(each))
      parts_.log.warn("cannot publish a routing mesh port on this node",
                      {{"port", std::to_string(each.number) + "/" + each.protocol},
                       {"reason", "another process on this host is listening on it"}});
  }
  taken_ = done.taken.get();
  shared_ -= std::min(shared_, taken_.size());
  std::string fault;
  for (const std::string& each : done.faults) fault.append(fault.empty() ? "" : "; ").append(each);
  if (fault != fault_ && !fault.empty())
    parts_.log.warn("failed to configure the routing mesh ports", {{"reason", fault}});
  fault_ = std::move(fault);
}

}  // namespace ingress
