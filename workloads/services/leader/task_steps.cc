// The steps of a task that call an engine. task_runner.cc decides which step is next.

#include "workloads/services/leader/task_runner.h"

#include <algorithm>
#include <utility>

#include "base/json.h"
#include "base/text.h"
#include "base/wall_clock.h"
#include "docker/member_mark.h"
#include "docker/mount_source.h"
#include "docker/protection.h"
#include "docker/status_text.h"
#include "labels/keys.h"
#include "workloads/services/leader/container_end.h"
#include "workloads/services/node/task_containers.h"
#include "workloads/services/node/task_user.h"
#include "workloads/services/spec/container_template.h"
#include "workloads/services/spec/task_request.h"

namespace services {
namespace {

constexpr base::milliseconds pauseAfterFailure(1'000);
// They outlast a restart of the droverd on the task's node.
constexpr int deliveryAttempts = 10;

bool reservesOnNode(const Spec& spec) {
  return std::ranges::any_of(spec.ports, &ServicePort::onHost) ||
         spec.reserve != labels::Resources();
}

// Returns the data that the task writes to, and that its service's next task will not mount.
std::vector<std::string> releasedSources(const Service& service, const Task& task) {
  if (task.revision == service.revision) return {};
  Task next = task;
  next.revision = service.revision;
  const std::vector<std::string> kept = volumesOf(service, next).written;
  std::vector<std::string> released = volumesOf(service, task).written;
  std::erase_if(released, [&kept](const std::string& each) {
    return std::ranges::contains(kept, each) || docker::isSystemPath(each);
  });
  return released;
}

// A task keeps these labels when its service changes. Route labels of the service itself are read
// with the service's current author.
std::string withAccessMarks(std::string body, const Service& service, const Task& task,
                            bool isProtected) {
  const bool isRestricted = service.isRestricted(task.revision);
  if (!isProtected && !isRestricted && !service.hasMemberEdits) return body;
  docker::CreateRequest request(body);
  if (isProtected) request.setLabel(docker::protectedTaskLabel, "true");
  if (isRestricted && !docker::isWrittenByMember(request))
    request.setLabel(docker::authorLabel, docker::memberSpecAuthor);
  const auto isRouteLabel = [](const auto& each) {
    const labels::Target target = labels::targetOf(base::lowered(each.first));
    return target == labels::Target::route || target == labels::Target::request;
  };
  if (service.hasMemberRoutes() &&
      (body.contains("VIRTUAL_HOST") || std::ranges::any_of(request.labels(), isRouteLabel)))
    request.setLabel(docker::authorLabel, docker::memberAuthor);
  return request.body();
}

}  // namespace

base::Task<base::Status> TaskRunner::fetchImage(std::string image, cluster::Node node,
                                                std::string auth) {
  std::string headers = auth.empty() ? "" : "X-Registry-Auth: " + auth + "\r\n";
  return parts_.creation.fetchOrPull(std::move(image), std::move(node), std::move(headers));
}

base::Task<base::Status> TaskRunner::deliver(std::string id, const Delivery& step) {
  for (int attempt = 1;; attempt++) {
    const Task* task = tasks_.find(id);
    const Service* service = task ? parts_.directory.service(task->service).object : nullptr;
    if (!service) co_return base::Status::failed("its service was removed");
    base::Status done = co_await step(*service, *task);
    task = tasks_.find(id);
    if (done.code() != 503 || attempt == deliveryAttempts || !task || !isWanted(*task))
      co_return done;
    co_await base::sleepFor(parts_.loop, pauseAfterFailure);
  }
}

// Its container, on the node that was found.
base::Task<> TaskRunner::make(std::string id) {
  struct Done {
    size_t& making;
    ~Done() { making -= making > 0; }
  } done{making_};
  Task* task = tasks_.find(id);
  const Service* service = parts_.directory.service(task->service).object;
  std::optional<cluster::Node> node = parts_.locator.node(*cluster::NodeId::parse(task->node));
  scheduler::Scheduler::Reservation reservation = std::move(reserved_[id]);
  reserved_.erase(id);
  if (!service || !node) {
    tasks_.enter(*task, State::rejected, "its node has left the cluster");
    co_return;
  }
  TaskRequest request = this->request(*service, *task);
  task->image = request.image;
  tasks_.enter(*task, State::preparing);
  std::string auth = service->auth;
  const bool isUpdate = service->status.isUnderWay();
  labels::Policy policy = placement_.policyOn(*task, policyOf(*service, *task), task->node);
  std::string fault = std::move(request.fault);
  const TaskNode about = taskNode(parts_.nodes, task->node);
  const auto findAgain = [&] {
    task = tasks_.find(id);
    service = task ? parts_.directory.service(task->service).object : nullptr;
    if (!service) fault = "its service was removed";
  };
  if (fault.empty() && service->isRestricted(task->revision)) {
    base::Task<> admission = parts_.access.admitTask(*service, *task, about);
    const base::Status admitted = co_await base::statusOf(std::move(admission));
    fault = admitted.why();
    findAgain();
  }
  if (fault.empty() && isMembersTemplate(*service)) fault = parts_.access.refusalOf(*service);
  if (fault.empty()) {
    const bool isProtected = co_await parts_.access.needsTrustedImage(*service);
    findAgain();
    if (service)
      request.body = withAccessMarks(std::move(request.body), *service, *task, isProtected);
  }
  if (!task) co_return;
  if (fault.empty()) {
    const Delivery send = [&](const Service& of, const Task& now) {
      return parts_.files.send(of, now, about, *node);
    };
    const base::Status sent = co_await deliver(id, send);
    fault = sent.why();
  }
  orchestrator::CreateAttempt made;
  // Only an update has a task to keep running if this one cannot start.
  const std::string user =
      isUpdate ? std::string(base::text(base::parseJson(request.body), "User")) : "";
  if (fault.empty()) {
    PlacedTask placed{std::move(request.body), std::move(policy), *node,
                      std::move(reservation),  std::move(auth),   parts_.directory.term()};
    placed.sharesAuth = !parts_.access.restrictions().hasDeployers;
    made = co_await createContainers(parts_.creation, std::move(placed));
    if (!made.isDone()) fault = made.why();
  }
  if (made.isDone()) {
    const Delivery merge = [&](const Service& of, const Task& now) {
      return parts_.files.merge(of, now, *node, made.id(), true);
    };
    base::Status prepared = co_await deliver(id, merge);
    if (prepared.ok()) prepared = co_await checkUser(parts_.nodeClient, *node, made.id(), user);
    if (!prepared.ok()) {
      if (Task* now = tasks_.find(id); now && !isOver(now->state)) {
        placement_.rejected(*now);
        tasks_.enter(*now, State::rejected, prepared.why());
      }
      co_await parts_.nodeClient.removeWithVolumes(*node, made.id());
      co_return;
    }
  }
  // By then it is known if the node is down, or that there is a container after all.
  if (made.isNodesFault()) co_await base::sleepFor(parts_.loop, pauseAfterFailure);
  task = tasks_.find(id);
  if (!task) co_return;
  if (!made.isDone()) {
    if (!task->container.empty() && task->state == State::preparing)
      tasks_.enter(*task, State::ready);
    if (!task->container.empty()) co_return;
    placement_.rejected(*task);
    service = parts_.directory.service(task->service).object;
    const bool isExpected =
        made.isNodesFault() ||
        (service && placement_.triesAnotherNode(*service, *task, policyOf(*service, *task), fault));
    // Another task follows at once, and an update does not count this one as failed.
    if (isExpected && isWanted(*task)) task->desired = Desired::shutdown;
    tasks_.enter(*task, State::rejected, std::move(fault));
    co_return;
  }
  // Its record may have come before, or that of one which the driver before us had made.
  if (task->container.empty()) tasks_.setContainer(*task, made.id());
  if (task->state == State::preparing) tasks_.enter(*task, State::ready);
}

// Returns false if the task has volumes whose node could not be stored.
base::Task<bool> TaskRunner::storeHomes(Task task, bool onlyUnknown) {
  const Service* service = parts_.directory.service(task.service).object;
  std::vector<std::string> volumes;
  if (service) {
    const TaskVolumes local = parts_.homes.localVolumesOf(*service, task);
    volumes = local.single;
    // Only the start shows whether the node has the directory of a volume with o=bind.
    if (!local.hasPerNode || task.state >= State::starting) {
      for (std::string& key : bindKeysOf(*service, task, local)) volumes.push_back(std::move(key));
    }
    for (std::string& key : copyKeysOf(*service, task, local)) volumes.push_back(std::move(key));
  }
  if (onlyUnknown)
    std::erase_if(volumes, [this](const std::string& each) { return parts_.homes.isStored(each); });
  const bool isStored = co_await parts_.homes.store(std::move(volumes), task.node);
  co_return isStored;
}

base::Task<> TaskRunner::storeHomesOfRunning(Task task, bool onlyUnknown) {
  co_await storeHomes(std::move(task), onlyUnknown);
}

// The plan orders the tasks of one slot, but knows none of a slot or a service that was removed,
// or of another service that gives its data up.
std::string TaskRunner::leavingWriter(const Task& task) {
  const Service* service = parts_.directory.service(task.service).object;
  if (!service) return {};
  TaskVolumes data = volumesOf(*service, task);
  if (data.written.empty()) return {};
  // What the slot's previous task has written to is shared with the other service on purpose.
  const Task* previous = nullptr;
  for (const Task* each : tasks_.inSlotOf(task)) {
    if (each->ran.count() != 0 && each->desired != Desired::remove &&
        (!previous || each->ran > previous->ran))
      previous = each;
  }
  if (previous) {
    for (const std::string& source : volumesOf(*service, *previous).written)
      std::erase(data.written, source);
  }
  if (data.written.empty()) return {};
  auto isWritten = [&data](const std::vector<std::string>& sources) {
    return std::ranges::find_first_of(sources, data.written) != sources.end();
  };
  const bool asksAllNodes = hasExclusiveData(*service);
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    if (node.id.text() != task.node && !(asksAllNodes && node.up)) continue;
    for (const auto& [container, entry] : parts_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      const Task* other = facts.running ? tasks_.ofContainer(container) : nullptr;
      if (!other || !(isWritten(facts.volumes) || isWritten(facts.binds))) continue;
      const Service* owner = parts_.directory.service(other->service).object;
      if (other->desired == Desired::remove || !owner ||
          (owner != service && isWritten(releasedSources(*owner, *other))))
        return other->id;
    }
  }
  return {};
}

base::Task<> TaskRunner::start(std::string id) {
  if (const std::string writer = leavingWriter(*tasks_.find(id)); !writer.empty()) {
    const std::string why = "waiting for task " + writer + ", which uses the same data, to stop";
    if (Task* task = tasks_.find(id); task->error != why) tasks_.enter(*task, State::ready, why);
    pausedUntil_[id] = parts_.loop.now() + pauseAfterFailure;
    co_return;
  }
  const bool isStored = co_await storeHomes(*tasks_.find(id), false);
  if (!isStored) pausedUntil_[id] = parts_.loop.now() + pauseAfterFailure;
  const Task* task = tasks_.find(id);
  if (!isStored || !task || nextStep(*task) != &TaskRunner::start) co_return;
  std::string container = task->container;
  std::optional<cluster::Node> node = parts_.locator.node(*cluster::NodeId::parse(task->node));
  const Service* service = parts_.directory.service(task->service).object;
  std::string asked = service ? request(*service, *task).body : "{}";
  const bool reserves = service && reservesOnNode(service->asked);
  const bool isUpdate = service && (service->status.isUnderWay() || service->status.isPaused());
  const Delivery merge = [&](const Service& of, const Task& now) {
    return parts_.files.merge(of, now, *node, container, false);
  };
  const base::Status merged = co_await deliver(id, merge);
  catalog::NodeReply reply;
  if (merged.ok())
    reply = co_await startContainers(parts_.nodeClient, *node, std::move(asked), container);
  Task* now = tasks_.find(id);
  if (!now || isOver(now->state)) co_return;
  if (reply.done) {
    if (now->state == State::ready) tasks_.enter(*now, State::starting);
    steps_.spawn(storeHomesOfRunning(*now, false));
  } else if (merged.ok() ? reply.status == 0 || reply.outcomeUnknown() : merged.code() == 503) {
    pausedUntil_[id] = parts_.loop.now() + pauseAfterFailure;
  } else {
    placement_.rejected(*now);
    std::string why = "starting container failed: " + (merged.ok() ? reply.why() : merged.why());
    // The container stays in the state "created", in which it would keep its successor out. An
    // update returns to the earlier version only if no container of the new one has run.
    if (reserves || isUpdate) {
      const catalog::NodeReply removed =
          co_await parts_.nodeClient.removeWithVolumes(*node, container);
      now = tasks_.find(id);
      if (now && removed.done && isUpdate) {
        parts_.index.remove(node->id, container);
        tasks_.clearContainer(*now);
      }
    }
    if (now && !isOver(now->state)) tasks_.enter(*now, State::failed, std::move(why));
  }
}

base::Task<> TaskRunner::stop(std::string id) {
  const Task* task = tasks_.find(id);
  std::string container = task->container;
  if (container.empty()) {
    tasks_.enter(*tasks_.find(id), State::shutdown);
    co_return;
  }
  std::optional<cluster::Node> node = parts_.locator.node(*cluster::NodeId::parse(task->node));
  catalog::NodeReply reply = co_await parts_.nodeClient.stop(std::move(*node), container);
  Task* now = tasks_.find(id);
  if (!now || isOver(now->state)) co_return;
  if (!reply.done && reply.status != 404) {
    pausedUntil_[id] = parts_.loop.now() + pauseAfterFailure;
  } else if (isToldToStop(*now)) {
    tasks_.enter(*now, State::shutdown);
  } else {
    co_await end(id);
  }
}

// Nobody tells of its container: it was removed, or its node died before it could tell.
base::Task<> TaskRunner::lookFor(std::string id) {
  const Task* task = tasks_.find(id);
  std::optional<cluster::NodeId> home = cluster::NodeId::parse(task->node);
  std::optional<cluster::Node> node = home ? parts_.locator.node(*home) : std::nullopt;
  int status = 404;
  if (node) {
    std::string container = task->container;
    catalog::NodeReply reply =
        co_await parts_.nodeClient.inspect(std::move(*node), std::move(container));
    status = reply.status;
  }
  Task* now = tasks_.find(id);
  if (!now || !missing_.contains(id)) co_return;
  if (status != 200 && status != 404) {
    pausedUntil_[id] = parts_.loop.now() + pauseAfterFailure;
    co_return;
  }
  missing_.erase(id);
  if (status == 404 && isLive(*now)) tasks_.enter(*now, State::failed, "its container was removed");
}

// A host that was cut off starts what has ended there (local_restarts.h), and did not know that
// this was to end.
base::Task<> TaskRunner::stopAgain(std::string id) {
  const Task* task = tasks_.find(id);
  std::optional<cluster::Node> node = parts_.locator.node(*cluster::NodeId::parse(task->node));
  catalog::NodeReply reply =
      co_await parts_.nodeClient.stop(std::move(*node), std::string(task->container));
  if (reply.done || reply.status == 404) runAgain_.erase(id);
  if (runAgain_.contains(id)) pausedUntil_[id] = parts_.loop.now() + pauseAfterFailure;
}

base::Task<> TaskRunner::remove(std::string id) {
  const Task* task = tasks_.find(id);
  std::optional<cluster::NodeId> home = cluster::NodeId::parse(task->node);
  std::optional<cluster::Node> node = home ? parts_.locator.node(*home) : std::nullopt;
  std::string container = task->container;
  if (node && !container.empty()) {
    if (!isOver(task->state)) co_await parts_.nodeClient.stop(*node, container);
    catalog::NodeReply reply =
        co_await parts_.nodeClient.removeWithVolumes(std::move(*node), container);
    if (!reply.done) {
      pausedUntil_[id] = parts_.loop.now() + pauseAfterFailure;
      co_return;
    }
    parts_.index.remove(*home, container);
  }
  erase(id);
}

// How it ended only its engine can tell.
base::Task<> TaskRunner::end(std::string id) {
  const Task* task = tasks_.find(id);
  std::optional<cluster::Node> node = parts_.locator.node(*cluster::NodeId::parse(task->node));
  if (!node) co_return;
  const Service* service = parts_.directory.service(task->service).object;
  const bool mayFinish = service && service->asked.isStep && !isToldToStop(*task);
  const bool runsOnce = service && (service->asked.isStep || isJob(service->asked.mode));
  const Instant stepDeadline = mayFinish ? service->asked.progressDeadline : Instant(0);
  const bool hasRunTime = task->ran.count() != 0;
  const bool wasSeenRunning = hasRunTime || (mayFinish && service->hasUnfinishedStep);
  const std::string container = task->container;
  const catalog::NodeReply reply = co_await parts_.nodeClient.inspect(*node, container);
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value* state = base::member(json, "State");
  std::string whyUnfinished;
  if (mayFinish && state && !base::isTrue(*state, "Running") &&
      base::number(*state, "ExitCode") == 0) {
    const bool isInterrupted =
        co_await wasInterrupted(parts_.nodeClient, *node, container, wasSeenRunning);
    if (isInterrupted) {
      whyUnfinished = "it was stopped before it finished";
    } else if (!hasRunTime && runTimeOf(*state) >= stepDeadline) {
      whyUnfinished = "it has stopped after the time that io.drover.update.deadline gives a step";
    }
  }
  Task* now = tasks_.find(id);
  if (!now || isOver(now->state)) co_return;
  bool runsAgain = state && base::isTrue(*state, "Running") && !unhealthy_.contains(id);
  if (runsAgain) co_return;
  bool wasUnhealthy = unhealthy_.erase(id) > 0;
  now->exitCode = state ? static_cast<int>(base::number(*state, "ExitCode")) : 0;
  std::string why(state ? base::text(*state, "Error") : "its container was removed");
  if (wasUnhealthy) why = "dockerexec: unhealthy container";
  if (state && base::isTrue(*state, "OOMKilled")) why = "out of memory";
  const Task* successor = state ? successorOfUnseen(*now, tasks_.inSlotOf(*now)) : nullptr;
  const Instant finished(successor ? docker::parseTime(base::text(*state, "FinishedAt")) : 0);
  const bool isReplaced =
      successor && why.empty() && !runsOnce && wasReplaced(*now, *successor, finished);
  now->changed = base::wallTime();
  // An old failure keeps its time, or it would count again for alerts and deploys.
  if (finished.count() > 0) now->changed = std::min(finished, now->changed);
  if (isToldToStop(*now) || isReplaced) {
    now->state = State::shutdown;
    now->error.clear();
  } else if (now->exitCode == 0 && why.empty()) {
    now->state = State::complete;
    now->error = std::move(whyUnfinished);
  } else {
    now->state = State::failed;
    now->error = "task: non-zero exit (" + std::to_string(now->exitCode) + ")" +
                 (why.empty() ? "" : ": " + why);
  }
  tasks_.put(*now);
}

base::Task<> TaskRunner::removeUnstarted(cluster::NodeId owner, std::string container) {
  while (tasks_.ofContainer(container)) {
    std::optional<cluster::Node> node = parts_.locator.node(owner);
    if (!node) co_return;
    const catalog::NodeReply reply =
        co_await parts_.nodeClient.removeWithVolumes(std::move(*node), container);
    if (reply.done) co_return parts_.index.remove(owner, container);
    co_await base::sleepFor(parts_.loop, pauseAfterFailure);
  }
}

// Two drivers in turn have each made a container for one task. The first that was heard of stays.
base::Task<> TaskRunner::removeDuplicate(cluster::NodeId owner, std::string container) {
  for (;;) {
    std::optional<cluster::Node> node = parts_.locator.node(owner);
    if (!node || tasks_.ofContainer(container)) co_return;
    co_await parts_.nodeClient.stop(*node, container);
    catalog::NodeReply reply =
        co_await parts_.nodeClient.removeWithVolumes(std::move(*node), container);
    if (reply.done) break;
    co_await base::sleepFor(parts_.loop, pauseAfterFailure);
  }
  parts_.index.remove(owner, container);
  parts_.log.info("removed a duplicate container of a task", {{"container", container}});
}

}  // namespace services
