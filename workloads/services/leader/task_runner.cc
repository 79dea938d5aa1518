#include "workloads/services/leader/task_runner.h"

#include <algorithm>
#include <utility>

#include "base/fault.h"
#include "base/size.h"
#include "base/wall_clock.h"
#include "cluster/ca/draw.h"
#include "workloads/services/plan/unplaced.h"
#include "workloads/services/store/dependencies.h"

namespace services {
namespace {

// Engines make containers one after the other, more or less.
constexpr size_t madeAtOnce = 16;
// For so long after its end a task's container may be said to run by who has not heard of it.
constexpr base::milliseconds saidToRun(3'000);

// The container of an earlier run must not count as the result of the current one.
uint64_t iterationOf(const Service& service, const Task& task,
                     const catalog::ContainerFacts& facts) {
  const std::string* given = catalog::findLabel(facts.labels, label::iteration);
  if (given && service.asked.isScheduled) return base::parseCount(*given).value_or(0);
  // Other tasks have no such label, but an update removes those of the earlier iterations.
  const bool isCurrent = service.run.isActive ? facts.created >= service.run.startedAt
                                              : service.revision == task.revision;
  return isCurrent ? service.iteration : 0;
}

}  // namespace

TaskRunner::TaskRunner(Parts parts)
    : parts_(std::move(parts)),
      tasks_(parts_.records, parts_.changed),
      placement_(parts_.loop, parts_.scheduler, parts_.homes, parts_.directory, tasks_),
      steps_(base::tellFaults(parts_.log, "service tasks")) {}

// ---- what is known

void TaskRunner::erase(std::string id) {
  reserved_.erase(id);
  pausedUntil_.erase(id);
  missing_.erase(id);
  unhealthy_.erase(id);
  runAgain_.erase(id);
  revived_.erase(id);
  tasks_.erase(std::move(id));
}

void TaskRunner::adopt(Task task) {
  // Whoever was making it has told of no container; if there is one it is found by its labels.
  if (task.state == State::assigned || task.state == State::preparing) {
    task.state = State::pending;
    if (task.slot) task.node.clear();
  }
  // Whose clock may be another. Tasks keep their order, and deadlines begin anew.
  Instant now = base::wallTime();
  if (task.created > now && task.notBefore.count()) task.notBefore -= task.created - now;
  if (task.created > now) task.created = std::max(now, latest_ + Instant(1));
  task.changed = task.state < State::running ? now : std::min(task.changed, now);
  task.ran = std::min(task.ran, now);
  latest_ = std::max(latest_, task.created);
  // An earlier version of droverd may have started it.
  if (task.state == State::running && isWanted(task)) steps_.spawn(storeHomesOfRunning(task, true));
  advance(tasks_.add(std::move(task)).id);
}

void TaskRunner::giveUp(bool eraseRecords) {
  steps_.cancelAll();
  tasks_.clear(eraseRecords);
  reserved_.clear();
  busy_.clear();
  missing_.clear();
  unhealthy_.clear();
  runAgain_.clear();
  revived_.clear();
  pausedUntil_.clear();
  latest_ = Instant(0);
  making_ = 0;
  waiting_.clear();
  nowhere_.clear();
}

// ---- what is wanted

void TaskRunner::carryOut(const Service& service, const Order& order) {
  using What = Order::What;
  if (order.what == What::make) {
    Task task;
    task.id = std::string(cluster::drawNodeId().text());
    task.service = service.id;
    task.slot = order.slot;
    task.node = order.node;
    task.revision = order.revision.empty() ? service.revision : order.revision;
    task.iteration = service.iteration;
    task.constraints = constraintsHash(service.asked);
    task.desired = order.waits ? Desired::ready : Desired::running;
    task.notBefore = order.notBefore;
    // Clients sort by it.
    task.created = task.changed = latest_ = std::max(base::wallTime(), latest_ + Instant(1));
    if (service.isCompleted) {
      task.state = State::complete;
      task.desired = Desired::running;
      task.warning = service.asked.isScheduled
                         ? "it runs on its schedule; see \"docker drover cron ls\""
                         : "it has completed earlier, and does not run again";
    }
    adopt(std::move(task));
    return;
  }
  Task* task = tasks_.find(order.task);
  if (!task) return;
  if (order.what == What::revive) {
    task->desired = order.waits ? Desired::ready : Desired::running;
    task->created = latest_ = std::max(base::wallTime(), latest_ + Instant(1));
    task->ran = Instant(0);
    task->notBefore = order.notBefore;
    runAgain_.erase(order.task);
    revived_.insert(order.task);
    tasks_.enter(*task, State::ready);
    return advance(order.task);
  }
  Desired wanted = order.what == What::start  ? Desired::running
                   : order.what == What::stop ? Desired::shutdown
                                              : Desired::remove;
  if (task->desired == wanted) return;
  task->desired = wanted;
  // A task that never found a node keeps the reason.
  if (wanted == Desired::shutdown && task->state == State::pending)
    return tasks_.enter(*task, State::shutdown, task->error);
  tasks_.put(*task);
  advance(order.task);
}

void TaskRunner::confirmHomes(const std::string& service) {
  for (const auto& [id, task] : tasks_.tasksOf(service)) {
    if (task.state == State::running && isWanted(task))
      steps_.spawn(storeHomesOfRunning(task, false));
  }
}

void TaskRunner::confirmConstraints(const Service& service, const PlanNodes& nodes) {
  const uint64_t hash = constraintsHash(service.asked);
  for (const auto& [id, each] : tasks_.tasksOf(service.id)) {
    if (each.constraints == hash || each.state != State::running) continue;
    auto node = nodes.find(each.node);
    if (node == nodes.end() || !node->second.keeps) continue;
    Task& task = *tasks_.find(id);
    task.constraints = hash;
    tasks_.put(task);
  }
}

void TaskRunner::forgetMissing() {
  std::vector<const Task*> missing;
  for (const Task* each : tasks_.withContainers()) {
    if (!parts_.index.find(each->container).entry) missing.push_back(each);
  }
  for (const Task* each : missing) {
    std::string id = each->id, container = each->container;
    std::optional<cluster::NodeId> owner = cluster::NodeId::parse(each->node);
    if (isLive(*each)) {
      missing_.insert(id);
      advance(id);
    } else if (owner) {
      forget(*owner, container);
    }
  }
}

bool TaskRunner::tryAgain() {
  nowhere_.clear();
  std::erase_if(pausedUntil_, [this](auto& each) { return parts_.loop.now() >= each.second; });
  bool isWaiting = false;
  for (const std::string& id : tasks_.tasks()) {
    if (isSettled(id)) continue;
    isWaiting = true;
    advance(id);
  }
  return isWaiting;
}

// Returns whether the task needs no step until its service or its container changes.
bool TaskRunner::isSettled(const std::string& id) {
  const Task* task = tasks_.find(id);
  if (!task) return true;
  if (isOver(task->state)) return task->desired != Desired::remove && !runAgain_.contains(id);
  return task->state == State::running && !isToldToStop(*task) && !missing_.contains(id) &&
         !unhealthy_.contains(id);
}

// ---- what is done

TaskRunner::Step TaskRunner::nextStep(const Task& task) const {
  std::optional<cluster::NodeId> id = cluster::NodeId::parse(task.node);
  std::optional<cluster::Node> node = id ? parts_.locator.node(*id) : std::nullopt;
  bool isReached = node && node->up;
  if (task.desired == Desired::remove) {
    // Of a node that is gone for good nothing comes back.
    bool isGone = task.container.empty() || !node;
    return isGone || isReached ? &TaskRunner::remove : nullptr;
  }
  if (isOver(task.state)) {
    bool isLeft = runAgain_.contains(task.id) && base::wallTime() >= task.changed + saidToRun;
    return isLeft && isReached ? &TaskRunner::stopAgain : nullptr;
  }
  if (task.desired == Desired::shutdown)
    return task.container.empty() || isReached ? &TaskRunner::stop : nullptr;
  if (missing_.contains(task.id)) return isReached || !node ? &TaskRunner::lookFor : nullptr;
  if (unhealthy_.contains(task.id)) return isReached ? &TaskRunner::stop : nullptr;
  if (task.state == State::assigned) return &TaskRunner::make;
  bool isDue = task.desired == Desired::running && base::wallTime() >= task.notBefore;
  return task.state == State::ready && isDue && isReached ? &TaskRunner::start : nullptr;
}

// Goes on with the task as far as it can go now.
void TaskRunner::advance(const std::string& id) {
  Task* task = tasks_.find(id);
  if (!task || busy_.contains(id)) return;
  auto paused = pausedUntil_.find(id);
  if (paused != pausedUntil_.end() && parts_.loop.now() < paused->second) return;
  if (task->state == State::pending && isWanted(*task) && !place(*task)) return;
  if (!nextStep(*task)) return;
  busy_.insert(id);
  steps_.spawn(carry(id));
}

base::Task<> TaskRunner::carry(std::string id) {
  for (;;) {
    const Task* task = tasks_.find(id);
    Step step = task ? nextStep(*task) : nullptr;
    if (!step || pausedUntil_.contains(id)) break;
    co_await (this->*step)(id);
  }
  busy_.erase(id);
  // What was heard of its container meanwhile.
  const Task* task = tasks_.find(id);
  const catalog::ContainerIndex::Entry* entry =
      task && !task->container.empty() ? parts_.index.find(task->container).entry : nullptr;
  if (entry && entry->second.version > 0) {
    const catalog::ContainerIndex::Entry container = *entry;
    learn(container.second.owner, container.first, container.second);
  }
  while (!waiting_.empty() && making_ < madeAtOnce) {
    std::string next = waiting_.begin()->second;
    waiting_.erase(waiting_.begin());
    advance(next);
  }
}

// Whether there is a node; it is reserved there.
bool TaskRunner::place(Task& task) {
  const Service* service = parts_.directory.service(task.service).object;
  if (!service) return false;
  std::string awaited = awaitedBy(*service, parts_.directory, base::wallTime());
  if (!awaited.empty()) {
    if (awaited != task.error) tasks_.enter(task, State::pending, std::move(awaited));
    return false;
  }
  if (making_ >= madeAtOnce) {
    waiting_.emplace(task.created, task.id);
    return false;
  }
  auto known = nowhere_.find(task.service);
  const bool replaces = placement_.replacedBy(task) != nullptr;
  if (known != nowhere_.end() && task.node.empty() && !replaces) {
    if (known->second != task.error) tasks_.enter(task, State::pending, known->second);
    return false;
  }
  labels::Policy policy = policyOf(*service, task);
  TaskPlacement::Choice choice = placement_.choose(*service, task, policy);
  if (replaces && task.desired == Desired::running &&
      choice.why.find(perNodeLimitReached) != std::string::npos) {
    // Every node is at its limit, so even a start-first update has to stop the old task first.
    Task waiting = task;
    waiting.desired = Desired::ready;
    choice = placement_.choose(*service, waiting, policy);
    if (!choice.node.empty()) task.desired = Desired::ready;
  }
  if (choice.node.empty()) {
    if (choice.holdsForAll) nowhere_[task.service] = choice.why;
    if (choice.why != task.error) tasks_.enter(task, State::pending, std::move(choice.why));
    return false;
  }
  reserved_[task.id] =
      parts_.scheduler.reserve(choice.node, policy, nameOf(task, service->asked.name));
  if (choice.stopsFirst) task.desired = Desired::ready;
  task.node = std::move(choice.node);
  task.warning = std::move(choice.warning);
  tasks_.enter(task, State::assigned);
  making_++;
  return true;
}

// ---- what is heard of containers

void TaskRunner::learn(const cluster::NodeId& owner, const std::string& container,
                       const catalog::ContainerFacts& facts) {
  const std::string* id = catalog::findLabel(facts.labels, label::taskId);
  bool isOurs = id && catalog::findLabel(facts.labels, label::revision);
  if (!isOurs || parts_.index.wasRemoved(container)) return;
  // A host may have been in another cluster before.
  const std::string* node = catalog::findLabel(facts.labels, label::nodeId);
  bool isOfHere = node && *node == owner.text();
  Task* task = tasks_.find(*id);
  if (!task) {
    std::optional<Task> found = taskOf(container, facts, std::string(owner.text()));
    if (!isOfHere || !found) return;
    if (const Service* service = parts_.directory.service(found->service).object)
      found->iteration = iterationOf(*service, *found, facts);
    adopt(std::move(*found));
    task = tasks_.find(*id);
  }
  if (task->container.empty()) {
    tasks_.setContainer(*task, container);
    task->node = owner.text();
    // While make() is busy, the task's volumes may not be prepared yet.
    if (task->state < State::ready && !(task->state == State::preparing && busy_.contains(*id)))
      tasks_.enter(*task, State::ready);
    // One of which nobody heard that it was made goes with its task.
    if (isOver(task->state)) tasks_.put(*task);
  }
  if (task->container != container) {
    bool isDuplicate = isOfHere && task->node != owner.text();
    if (isDuplicate) steps_.spawn(removeDuplicate(owner, container));
    return;
  }
  missing_.erase(*id);
  if (isOver(task->state)) {
    if (facts.running) runAgain_.insert(*id);
    if (!facts.running) runAgain_.erase(*id);
    // A container that was never started would keep its ports and reservations.
    if (facts.state == "created" && task->ran.count() == 0 &&
        (task->state == State::rejected || task->state == State::shutdown))
      steps_.spawn(removeUnstarted(owner, container));
    return;
  }
  if (task->state == State::ready && revived_.contains(*id)) return;
  bool hasEnded = !facts.running && facts.state != "created" && task->state >= State::ready;
  if (hasEnded) {
    if (busy_.insert(*id).second) steps_.spawn(endAlone(*id));
    return;
  }
  if (facts.state != "running") return;
  if (facts.health == "unhealthy" && !isToldToStop(*task)) {
    unhealthy_.insert(*id);
    advance(*id);
  } else if (facts.health == "starting") {
    if (task->state < State::starting) tasks_.enter(*task, State::starting);
  } else if (task->state < State::running && facts.health != catalog::stoppingHealth) {
    tasks_.enter(*task, State::running);
  }
}

base::Task<> TaskRunner::endAlone(std::string id) {
  co_await end(id);
  busy_.erase(id);
  advance(id);
}

void TaskRunner::forget(const cluster::NodeId& owner, const std::string& container) {
  Task* task = tasks_.ofContainer(container);
  if (!task || task->node != owner.text()) return;
  if (!isOver(task->state) && !isToldToStop(*task) && !busy_.contains(task->id)) {
    tasks_.enter(*task, State::failed, "its container was removed");
  } else if (task->desired == Desired::shutdown && !busy_.contains(task->id)) {
    erase(task->id);
  }
}

}  // namespace services
