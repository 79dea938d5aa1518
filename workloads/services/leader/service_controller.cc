#include "workloads/services/leader/service_controller.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/wall_clock.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

// While a node is down or a task is not settled.
constexpr base::milliseconds superviseEvery(250);
constexpr base::milliseconds together(2), checkClockEvery(10'000);
constexpr base::milliseconds allTellWithin(30'000);
// A node that was away has all objects again by then.
constexpr base::milliseconds knownWithin(10'000);
// A node that was cut off finds the others again one by one, perhaps the driver last.
constexpr base::milliseconds findsAllWithin(3'000);
constexpr size_t servicesPerTurn = 50, ordersPerTurn = 200;
constexpr std::chrono::seconds leastJump(1);

// It changes only when the wall clock is set.
Instant bootedAt() {
  return base::wallTime() - std::chrono::steady_clock::now().time_since_epoch();
}

}  // namespace

ServiceController::ServiceController(Parts parts)
    : parts_(std::move(parts)),
      planner_(parts_, {.name = "services", .runsOn = catalog::RunsOn::demand, .delay = together},
               [this] { return work(); }),
      supervisor_(
          parts_, {.name = "service-leader", .resync = checkClockEvery}, [this] { supervise(); },
          [this] { reset(); }) {
  parts_.feed.on(catalog::containerKind,
                 {[this](const catalog::FedRecord<catalog::ContainerFacts>& record) {
                    if (!leads()) return;
                    parts_.runner.learn(record.owner, record.name, record.value);
                    supervisor_.wakeAfter(superviseEvery);
                  },
                  [this](const cluster::NodeId& owner, const std::string& container) {
                    if (leads()) parts_.runner.forget(owner, container);
                  }});
  parts_.feed.onObject(serviceLeaderKind.prefix,
                       [this](const std::string&) { supervisor_.wake(); });
  parts_.scheduler.onManagedVolumes([this] {
    fleet_.clear();
    if (leads()) supervisor_.wake();
  });
  parts_.hosts.onSilence([this] { supervisor_.wake(); });
  parts_.directory.onChange([this](const ServiceDirectory::Change& change) {
    if (!change.service) return;
    if (change.what == ServiceDirectory::Change::What::remove) removed_.insert(change.service->id);
    if (parts_.directory.term() == 0) supervisor_.wake();
    changed(change.service->id);
  });
}

void ServiceController::reset() {
  isTakingOver_ = false;
  writing_.clear();
  if (leads()) parts_.runner.giveUp(false);
  parts_.leadership.setServiceLeader(false);
}

void ServiceController::changed(const std::string& service) {
  if (!leads()) return;
  changed_.insert(service);
  planner_.wake();
}

bool ServiceController::knowsServices() const {
  return leads() && parts_.loop.now() >= since_ + knownWithin;
}

// ---- who does it

void ServiceController::supervise() {
  const bool isNamed = parts_.directory.driver() == parts_.nodes.self();
  const bool hasQuorum = parts_.leadership.hasQuorum();
  if (!hasQuorum) inMinorityAt_ = parts_.loop.now();
  if (leads() && (!isNamed || !hasQuorum || hasClockJumped())) resign();
  if (!leads() && hasQuorum && mayTakeOver() && !std::exchange(isTakingOver_, true))
    supervisor_.spawn(takeOver());
  const bool wasInMinority = parts_.loop.now() < inMinorityAt_ + findsAllWithin;
  if (parts_.leadership.isDegraded() || wasInMinority) supervisor_.wakeAfter(superviseEvery);
  // Every node keeps probing the hosts that are down, so that its task counts are current.
  if (!leads()) return static_cast<void>(parts_.directory.lostNodes());
  compareNodes();
  const Instant now = base::wallTime();
  for (const auto& [id, when] : due_) {
    if (when <= now) changed_.insert(id);
    if (when > now) supervisor_.wakeAfter(std::chrono::ceil<base::milliseconds>(when - now));
  }
  if (parts_.runner.tryAgain()) supervisor_.wakeAfter(superviseEvery);
  if (!changed_.empty()) planner_.wake();
}

// Plans all services again after a node has changed in a way that matters to placement.
void ServiceController::compareNodes() {
  std::map<cluster::NodeId, std::string> fleet;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    bool isLost = parts_.hosts.isLost(each);
    if (!each.up) upSince_.erase(each.id);
    if (each.up) upSince_.try_emplace(each.id, base::wallTime());
    fleet[each.id] = each.up ? "up" : isLost ? "lost" : "down";
    if (each.complete) fleet[each.id] += "complete";
  }
  for (const cluster::NodeView& each : parts_.nodes.nodeViews()) {
    auto known = fleet.find(each.id);
    if (known == fleet.end()) continue;
    known->second += each.record.availability + (each.isUnreachable ? "!" : "");
    for (const auto& [key, value] : each.record.labels) known->second += "\n" + key + "=" + value;
  }
  if (std::exchange(fleet_, fleet) != fleet) {
    for (const auto& [id, service] : parts_.directory.services()) changed_.insert(id);
  }
}

// As long as there is nothing to drive nobody needs to.
bool ServiceController::mayTakeOver() const {
  if (parts_.directory.services().empty() && parts_.directory.term() == 0) return false;
  const cluster::NodeId& driver = parts_.directory.driver();
  if (driver == parts_.nodes.self()) return true;
  if (parts_.loop.now() < inMinorityAt_ + findsAllWithin) return false;
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    if (each.id == driver && each.up) return false;
  }
  return parts_.leadership.isLeader();
}

base::Task<> ServiceController::takeOver() {
  const uint64_t term = parts_.directory.term();
  bool isOpen = false;  // no other node has won the next term
  auto elect = [&](std::optional<ServiceLeader>& leader) {
    isOpen = (leader ? leader->term : 0) == term;
    leader = {parts_.nodes.self()};
    return isOpen;
  };
  const base::Status stored = co_await base::statusOf(
      parts_.store.update(serviceLeaderKind, "", elect, catalog::Wait::quorum));
  isTakingOver_ = false;
  supervisor_.wakeAfter(superviseEvery);
  if (!stored.ok() || !isOpen) co_return;
  parts_.log.info("this node is now the leader for services", {{"term", std::to_string(term + 1)}});
  parts_.leadership.setServiceLeader(true);
  isSynced_ = false;
  since_ = parts_.loop.now();
  sinceByDate_ = base::wallTime();
  bootedAt_ = bootedAt();
  adoptAll();
}

// What the one before us has told; and containers that it may not have told of yet.
void ServiceController::adoptAll() {
  std::vector<Task> told;
  std::vector<std::string> own;  // that we have told, be it long ago
  const ServiceDirectory& directory = parts_.directory;
  directory.eachTaskOf(directory.formerDriver(), [&](const Task& task) { told.push_back(task); });
  directory.eachTaskOf(parts_.nodes.self(), [&](const Task& task) { own.push_back(task.id); });
  std::sort(told.begin(), told.end(),
            [](const Task& a, const Task& b) { return a.created < b.created; });
  for (Task& each : told) parts_.runner.adopt(std::move(each));
  parts_.runner.eraseUnknown(own);
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    std::vector<catalog::ContainerIndex::Entry> containers;
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      if (catalog::findLabel(entry->second.labels, label::revision)) containers.push_back(*entry);
    }
    for (const auto& [id, facts] : containers) parts_.runner.learn(node.id, id, facts);
  }
  ahead_.clear();
  for (const auto& [id, service] : parts_.directory.services()) {
    changed_.insert(id);
    if (service.status.isUnderWay() && service.status.started > sinceByDate_) ahead_.insert(id);
  }
  for (const std::string& each : parts_.runner.tasks().services()) changed_.insert(each);
  planner_.wake();
}

// Another one has our records' place, or will have.
void ServiceController::resign() {
  parts_.log.info("this node is no longer the leader for services");
  parts_.leadership.setServiceLeader(false);
  bool isReplaced = parts_.directory.driver() != parts_.nodes.self();
  parts_.runner.giveUp(isReplaced);
  changed_.clear();
  due_.clear();
  fleet_.clear();
  upSince_.clear();
}

// Plans go by the wall clock. When it is set we take over from ourselves, as from a node with
// another clock.
bool ServiceController::hasClockJumped() const {
  return std::chrono::abs(bootedAt() - bootedAt_) > leastJump;
}

// Tasks belong to an update if they were made since it began, so that cannot lie ahead. Nothing if
// it does not.
std::optional<UpdateStatus> ServiceController::statusByOurClock(const Service& service) {
  const Instant latest = ahead_.erase(service.id) ? sinceByDate_ : base::wallTime();
  if (!service.status.isUnderWay() || service.status.started <= latest) return std::nullopt;
  UpdateStatus status = service.status;
  status.started = latest;
  return status;
}

// ---- what is done

// After all droverds were started anew, nodes have yet to tell of their containers: what nobody
// knows of would be made once more.
bool ServiceController::isSynced() {
  if (isSynced_) return true;
  isSynced_ = parts_.leadership.isSynced(since_ + allTellWithin, [this](const cluster::Node& node) {
    return node.complete || parts_.hosts.isLost(node);
  });
  if (isSynced_) parts_.runner.forgetMissing();
  return isSynced_;
}

base::Task<> ServiceController::work() {
  supervisor_.wakeAfter(superviseEvery);
  if (!leads() || !isSynced()) co_return;
  std::set<std::string> now = std::exchange(changed_, {});
  size_t done = 0;
  for (const std::string& each : now) {
    co_await workOn(each);
    if (++done % servicesPerTurn == 0) co_await parts_.loop.nextTurn();
  }
  supervisor_.wakeAfter(superviseEvery);  // for the deadlines of these plans
}

// What a service of thousands of tasks needs takes several turns, in which others may change it:
// then the rest is void, and it is planned anew.
base::Task<> ServiceController::workOn(std::string id) {
  if (!leads() || hasClockJumped()) co_return;
  const std::vector<Order> orders = ordersFor(id);
  Service service;
  service.id = id;
  if (const Service* known = parts_.directory.service(id).object) service = *known;
  for (size_t i = 0; i < orders.size(); i++) {
    if (i > 0 && i % ordersPerTurn == 0) co_await parts_.loop.nextTurn();
    const Service* now = parts_.directory.service(id).object;
    if (!leads() || (now ? now->index : 0) != service.index) co_return;
    parts_.runner.carryOut(service, orders[i]);
  }
  // After a scale-down, the volume of the remaining task is the one to return to.
  if (service.asked.replicas == 1 &&
      std::ranges::count(orders, Order::What::remove, &Order::what) > 0)
    parts_.runner.confirmHomes(id);
}

std::vector<Order> ServiceController::ordersFor(const std::string& id) {
  due_.erase(id);
  const Service* service = parts_.directory.service(id).object;
  if (!service) return removals(id);
  if (writing_.contains(id)) return {};
  std::vector<const Task*> tasks;
  for (const auto& [task, each] : parts_.runner.tasks().tasksOf(id)) tasks.push_back(&each);
  Plan next;
  next.status = statusByOurClock(*service);
  const bool staysWithData = parts_.homes.staysWithData(*service);
  if (!next.status) {
    PlanNodes nodes = nodesFor(*service, staysWithData);
    for (const Task* each : tasks) {
      if (staysWithData && nodes.contains(each->node) && parts_.homes.evicts(*service, *each))
        nodes[each->node].evicted.insert(each->id);
    }
    parts_.runner.confirmConstraints(*service, nodes);
    next = plan(*service, tasks, nodes, base::wallTime(), parts_.kept(), staysWithData);
  }
  if (next.next != Instant::max()) due_[id] = next.next;
  if (!next.status) {
    watchStep(*service, tasks);
    watchCompletion(*service, tasks);
    return std::move(next.orders);
  }
  // What it leads to is done when that is kept.
  writing_.insert(id);
  supervisor_.spawn(keepStatus(id, service->written, std::move(*next.status), next.rollsBack));
  return {};
}

// Its service is not there. As long as we have not seen it go, we may be who does not know of it.
std::vector<Order> ServiceController::removals(const std::string& service) {
  std::vector<Order> orders;
  base::Time since = unknown_.try_emplace(service, parts_.loop.now()).first->second;
  if (!removed_.contains(service) && parts_.loop.now() < since + knownWithin) {
    due_[service] = base::wallTime() + knownWithin;
    return orders;
  }
  for (const auto& [id, task] : parts_.runner.tasks().tasksOf(service))
    orders.push_back({.what = Order::What::remove, .task = id});
  if (orders.empty()) {
    unknown_.erase(service);
    removed_.erase(service);
  }
  return orders;
}

PlanNodes ServiceController::nodesFor(const Service& service, bool staysWithData) {
  PlanNodes nodes;
  scheduler::Scheduler::Fitting fitting =
      parts_.scheduler.fitting(parts_.runner.policyOf(service, Task()));
  const std::string original = parts_.homes.originalOf(service);
  for (const cluster::Node& each : parts_.nodes.nodes()) {
    std::string id(each.id.text());
    PlanNode& node = nodes[id];
    node.isLost = parts_.hosts.isLost(each);
    node.hasOriginal = id == original;
    node.hasReported = each.complete;
    node.keeps = fitting.keeping.contains(id);
    // A node that has just booted may have yet to report the container of a completed task.
    const bool runsOnce = isJob(service.asked.mode) || service.asked.isStep;
    node.takes = each.up && fitting.taking.contains(id) && (each.complete || !runsOnce);
    if (const auto since = upSince_.find(each.id); since != upSince_.end() && each.up)
      node.upSince = since->second;
  }
  for (const cluster::NodeView& each : parts_.nodes.nodeViews()) {
    auto node = nodes.find(std::string(each.id.text()));
    if (node == nodes.end()) continue;
    node->second.isPaused = each.record.availability == "pause";
    node->second.isDrained = each.record.availability == "drain" && !staysWithData;
    if (node->second.isDrained) node->second.keeps = false;
  }
  return nodes;
}

void ServiceController::watchStep(const Service& service, std::span<const Task* const> tasks) {
  const std::optional<Instant> since = unfinishedSince(service, tasks);
  if (!since) return;
  if (*since != Instant::max() && base::wallTime() < *since) {
    Instant& due = due_.try_emplace(service.id, *since).first->second;
    due = std::min(due, *since);
    return;
  }
  const bool isUnfinished = *since != Instant::max();
  if (isUnfinished == service.hasUnfinishedStep) return;
  writing_.insert(service.id);
  supervisor_.spawn(keepStepState(service.id, isUnfinished));
}

// The containers are no lasting evidence: they can be removed, or be on a node that boots late.
void ServiceController::watchCompletion(const Service& service,
                                        std::span<const Task* const> tasks) {
  const Spec& spec = service.asked;
  const bool mayComplete = (isJob(spec.mode) || spec.isStep) && !isGlobal(spec.mode) &&
                           spec.replicas > 0 && !service.status.isUnderWay();
  if (mayComplete && !service.isCompleted &&
      progressOf(service, tasks).completed >= spec.replicas && writing_.insert(service.id).second)
    supervisor_.spawn(keepCompletion(service.id, service.index));
}

base::Task<> ServiceController::keepCompletion(std::string id, uint64_t index) {
  const std::function<bool(std::optional<Service>&)> set = [&](std::optional<Service>& now) {
    if (!now || now->index != index) return false;
    now->isCompleted = true;
    return true;
  };
  co_await keep(std::move(id), set);
}

base::Task<> ServiceController::keepStepState(std::string id, bool isUnfinished) {
  const std::function<bool(std::optional<Service>&)> set = [&](std::optional<Service>& now) {
    if (now) now->hasUnfinishedStep = isUnfinished;
    return now.has_value();
  };
  co_await keep(std::move(id), set);
}

base::Task<> ServiceController::keepStatus(std::string id, uint64_t written, UpdateStatus status,
                                           bool rollsBack) {
  const std::function<bool(std::optional<Service>&)> setStatus = [&](std::optional<Service>& now) {
    // A client has written another spec meanwhile.
    if (!now || now->written != written) return false;
    now->status = status;
    if (rollsBack) {
      setSpec(*now, ServiceSpec(std::exchange(now->previous, {})));
      now->auth = std::exchange(now->previousAuth, {});
      keepPorts(*now);
      now->written = now->index + 1;
    }
    return true;
  };
  co_await keep(std::move(id), setStatus);
}

base::Task<> ServiceController::keep(std::string id,
                                     const std::function<bool(std::optional<Service>&)>& change) {
  const base::Status stored =
      co_await base::statusOf(parts_.store.update(serviceKind, id, change, catalog::Wait::quorum));
  if (!stored.ok()) co_await base::sleepFor(parts_.loop, superviseEvery);
  writing_.erase(id);
  changed(id);
}

}  // namespace services
