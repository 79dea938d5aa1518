#include "workloads/services/node/local_restarts.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "base/json.h"
#include "workloads/services/plan/places.h"

namespace services {
namespace {

constexpr base::milliseconds restartsEvery(1'000);

}  // namespace

std::vector<Task> endedTasks(const std::string& node,
                             const catalog::ContainerIndex::Owned& containers,
                             const std::function<bool(const Task&)>& isWanted) {
  struct Last {
    Task task;
    bool hasEnded = false;
  };
  std::map<std::pair<std::string, uint64_t>, Last> places;  // by service and slot
  for (const auto& [id, entry] : containers) {
    std::optional<Task> task = taskOf(entry->first, entry->second, node);
    if (!task || !isWanted(*task)) continue;
    Last& last = places[{task->service, task->slot}];
    if (!last.task.id.empty() && last.task.created > task->created) continue;
    last.hasEnded = entry->second.state == "exited";
    last.task = std::move(*task);
  }
  std::vector<Task> ended;
  for (auto& [place, last] : places) {
    if (last.hasEnded) ended.push_back(std::move(last.task));
  }
  return ended;
}

LocalRestarts::LocalRestarts(Parts parts)
    : parts_(parts),
      controller_(
          parts_, {.name = "local-restarts", .delay = restartsEvery}, [this] { reconcile(); },
          [this] { restarts_.clear(); }) {}

void LocalRestarts::reconcile() {
  if (parts_.leadership.hasQuorum()) return restarts_.clear();
  controller_.wake();
  const cluster::NodeId& self = parts_.nodes.self();
  std::vector<Task> ended = endedTasks(std::string(self.text()), parts_.index.of(self),
                                       [this](const Task& task) { return isWanted(task); });
  for (Task& each : ended) {
    const RestartPolicy& policy = parts_.directory.service(each.service).object->asked.restart;
    auto delay = std::chrono::ceil<base::milliseconds>(policy.delay);
    base::Time now = parts_.loop.now();
    Restarts& restarts = restarts_.try_emplace(each.container, Restarts{now + delay}).first->second;
    if (now < restarts.notBefore) continue;
    restarts.notBefore = now + std::max(delay, restartsEvery);
    restarts.count++;
    controller_.spawn(startAgain(std::move(each)));
  }
}

// After a boot nobody may have told of our tasks.
bool LocalRestarts::isWanted(const Task& task) const {
  const Service* service = parts_.directory.service(task.service).object;
  if (!service || service->asked.isScheduled) return false;  // A scheduled job needs a quorum.
  const ServiceDirectory::Tasks& told = parts_.directory.tasksOf(task.service);
  auto known = told.find(task.id);
  return known == told.end() || isLive(known->second);
}

base::Task<> LocalRestarts::startAgain(Task task) {
  cluster::Node here = catalog::NodeClient::here();
  catalog::NodeReply found = co_await parts_.nodeClient.inspect(here, std::string(task.container));
  const rapidjson::Document json = base::parseJson(found.body);
  const rapidjson::Value* state = base::member(json, "State");
  const Service* service = parts_.directory.service(task.service).object;
  if (!state || !service || base::isTrue(*state, "Running")) co_return;
  bool hasFailed = base::number(*state, "ExitCode") != 0;
  const Spec& asked = service->asked;
  uint64_t count = restarts_[task.container].count;
  if (!isFollowed(asked.restart, isJob(asked.mode), hasFailed, count)) co_return;
  // They are gone after a boot.
  base::Status done =
      co_await parts_.files.send(*service, task, taskNode(parts_.nodes, task.node), here);
  // Somebody may drive services again.
  if (parts_.leadership.hasQuorum()) co_return;
  if (done.ok()) {
    catalog::NodeReply started =
        co_await parts_.nodeClient.start(std::move(here), std::string(task.container));
    done = started.outcome();
  }
  if (done.ok()) {
    parts_.log.info("restarted an exited task locally, without quorum",
                    {{"task", task.id}, {"container", task.container}});
  } else {
    parts_.log.warn("failed to restart an exited task",
                    {{"task", task.id}, {"container", task.container}, {"error", done.why()}});
  }
}

}  // namespace services
