#include "workloads/services/leader/task_placement.h"

#include <algorithm>

#include "base/fault.h"
#include "workloads/services/leader/volume_groups.h"
#include "workloads/services/plan/unplaced.h"
#include "workloads/services/spec/constraint.h"
#include "workloads/services/spec/shared_directory.h"

namespace services {
namespace {

// Returns whether the task's node did not have the address of one of its published ports.
bool lackedAddress(const Task& task) {
  return task.error.contains("cannot assign requested address");
}

// Returns whether the engine did not find the directory of a bind mount, or of a volume with
// o=bind.
bool isMissingDirectory(const std::string& error) {
  const auto has = [&error](const char* text) { return error.contains(text); };
  return has("bind source path does not exist") ||
         (has("failed to mount local volume") && has("no such file or directory"));
}

}  // namespace

TaskPlacement::Choice TaskPlacement::choose(const Service& service, const Task& task,
                                            const labels::Policy& policy) {
  const TaskVolumes volumes = homes_.localVolumesOf(service, task);
  Choice choice;
  if (!volumes.mayStartEmpty) choice = chooseHome(service, task, policy, volumes.single);
  if (!choice.why.empty()) return choice;
  // A slot finds on its previous node what it wrote there, and clients expect its host ports there.
  const bool prefersPrevious = volumes.hasPerNode || volumes.hasBinds ||
                               std::ranges::any_of(service.asked.ports, &ServicePort::onHost);
  const Task* previous = prefersPrevious && task.slot ? previousOf(task) : nullptr;
  if (previous && !volumes.hasPerNode && !volumes.hasBinds && lackedAddress(*previous))
    previous = nullptr;
  const std::string home = previous ? previous->node : homes_.bindHomeOf(service, task, volumes);
  if (task.node.empty() && service.asked.isScheduled && volumes.hasBinds) {
    const Choice bound =
        chooseForRun(service, task, policy, volumes.boundData.empty() ? "" : home, choice.node);
    if (!choice.node.empty() && !bound.node.empty() && bound.node != choice.node)
      return {"", "the job's volumes are on node " + homes_.nameOf(choice.node) +
                      ", and its bind mount is on node " + homes_.nameOf(bound.node) +
                      "; move the volumes with \"docker drover volume move\", or give the job a "
                      "constraint on node.hostname"};
    if (!bound.node.empty() || !bound.why.empty()) choice = bound;
  }
  if (!choice.why.empty()) return choice;
  if (choice.node.empty() && !home.empty() && task.node.empty())
    choice = choosePrevious(service, task, policy, home, previous && isLive(*previous));
  if (!choice.why.empty()) return choice;
  if (choice.node.empty() && task.node.empty() && !volumes.single.empty() && !volumes.mayStartEmpty)
    choice = chooseForGroup(service, task, policy, volumes.single);
  // Replicas with one directory are meant to be spread, so that directory is on shared storage.
  if (choice.node.empty() && task.node.empty() && volumes.hasBinds && service.asked.replicas == 1)
    choice.node = chooseBySharedDirectory(service, task, policy);
  if (choice.node.empty() && task.node.empty() && !volumes.copied.empty())
    choice.node = chooseHolder(service, task, policy, volumes);
  if (choice.node.empty()) choice = chooseAnyNode(service, task, policy, volumes.hasBinds);
  if (!home.empty() && !choice.node.empty() && choice.node != home && !volumes.boundData.empty()) {
    const std::string name = homes_.nameOf(home);
    choice.warning = "the data in " + volumes.boundData.front() + " stayed on " +
                     (name.empty() ? "a removed node" : "node " + name) +
                     ", because a bind mount does not follow its task";
  }
  if (choice.node.empty() || volumes.single.empty()) return choice;
  std::erase_if(assigned_, [this](const auto& each) { return !tasks_.find(each.second); });
  for (const std::string& each : volumes.single) assigned_[each] = task.id;
  return choice;
}

// Returns neither a node nor a reason if the task has to move.
TaskPlacement::Choice TaskPlacement::choosePrevious(const Service& service, const Task& task,
                                                    const labels::Policy& policy,
                                                    const std::string& node, bool isInUse) {
  const scheduler::Placement placement = placeOn(service, task, policy, node);
  if (!placement.candidates.empty()) return {node};
  // A task that is still wanted is on a host that responds, whose droverd or engine will be back.
  const scheduler::Rejection* rejection = rejectionOf(node, placement);
  if (!rejection) return {};
  const bool hasData = !homes_.localVolumesOf(service, task).boundData.empty();
  Task waiting = task;
  waiting.desired = Desired::ready;
  if (hasData && !placeOn(service, waiting, policy, node).candidates.empty())
    return {.node = node, .stopsFirst = true};
  if (hasData && rejection->isPaused)
    return {"", "waiting for node " + rejection->name +
                    ", which has the task's bind mount and is paused; activate it, or drain it to "
                    "move the task without its directory"};
  if (!isInUse || rejection->filter != "health") return {};
  return {"", "waiting for node " + rejection->name + ", which runs the previous task and is down"};
}

bool TaskPlacement::triesAnotherNode(const Service& service, const Task& task,
                                     const labels::Policy& policy, const std::string& error) {
  const bool isFull = base::reportsFullDisk(error);
  if (!task.slot || (!isFull && !isMissingDirectory(error))) return false;
  const TaskVolumes volumes = homes_.localVolumesOf(service, task);
  const bool isFree = isFull && policy.volumes.empty() && !volumes.hasBinds &&
                      !volumes.hasPerNode &&
                      std::ranges::none_of(service.asked.ports, &ServicePort::onHost);
  if (!isFree && (!volumes.hasBinds || previousOf(task))) return false;
  // A directory that is missing on its home may be on a disk that is not mounted yet.
  if (homes_.bindHomeOf(service, task, volumes) == task.node) return false;
  auto hasHome = [this](const std::string& each) {
    return !homes_.find(each, nullptr, {}).node.empty();
  };
  if (std::ranges::any_of(volumes.single, hasHome)) return false;
  return std::ranges::any_of(placeOn(service, task, policy, {}).candidates, [&](const auto& each) {
    return !rejections_.contains(task, each.id);
  });
}

TaskPlacement::Choice TaskPlacement::chooseAnyNode(const Service& service, const Task& task,
                                                   const labels::Policy& policy, bool hasBinds) {
  const scheduler::Placement placement = placeOn(service, task, policy, task.node);
  if (placement.candidates.empty()) {
    const Task* replaced = task.node.empty() ? replacedBy(task) : nullptr;
    if (replaced && !placeOn(service, task, policy, replaced->node).candidates.empty())
      return {replaced->node};
    return {"", whyNowhere(placement), task.node.empty() && !replaced};
  }
  // The best node may hold a copy of a named volume, so the task does not avoid it, unless that
  // node may lack the source of a bind mount.
  if (!policy.volumes.empty() && !hasBinds) return {placement.candidates.front().id};
  return {rejections_.choose(task, placement.candidates, loop_.now()).id};
}

// Returns neither a node nor a reason if all volumes are new.
TaskPlacement::Choice TaskPlacement::chooseHome(const Service& service, const Task& task,
                                                const labels::Policy& policy,
                                                const std::vector<std::string>& volumes) {
  VolumeHomes::Home home;
  for (const std::string& volume : volumes) {
    const VolumeHomes::Home found = homes_.find(volume, previousOf(task), assignedNode(volume));
    if (found.isLost)
      return {"", "volume " + volume + " is lost on node " + found.nodeName +
                      R"(; see "docker drover volume ls")"};
    if (found.isHeld) return {"", "volume " + volume + " is being moved or restored"};
    if (home.node.empty()) home = found;
    if (!found.node.empty() && found.node != home.node)
      return {"", std::string(waitingForVolume) + home.volume + " is on node " + home.nodeName +
                      ", and volume " + volume + " is on node " + found.nodeName +
                      "); copy one of them to the other node and remove the original"};
  }
  if (home.node.empty()) return {};
  if (home.isSilent) return {"", whyPendingAt(home, "is down")};
  const scheduler::Placement placement = placeOn(service, task, policy, home.node);
  if (placement.candidates.empty())
    return {"", whyPendingAt(home, obstacleOn(home.node, placement))};
  return {home.node};
}

// Returns an eligible node that has one of the replicas' volumes: the slot's last one, or else one
// without a replica. Returns an empty string if there is none.
std::string TaskPlacement::chooseHolder(const Service& service, const Task& task,
                                        const labels::Policy& policy, const TaskVolumes& volumes) {
  std::vector<std::string> holders;
  for (const std::string& volume : volumes.copied)
    std::ranges::copy(homes_.holdersOf(volume), std::back_inserter(holders));
  const std::string last = homes_.bindHomeOf("", copyKeysOf(service, task, volumes));
  for (const auto& [id, each] : tasks_.tasksOf(service.id)) {
    if (isLive(each) && each.node != last) std::erase(holders, each.node);
  }
  std::stable_partition(holders.begin(), holders.end(),
                        [&last](const std::string& each) { return each == last; });
  const auto found = std::ranges::find_if(holders, [&](const std::string& node) {
    return !rejections_.contains(task, node) &&
           !placeOn(service, task, policy, node).candidates.empty();
  });
  return found == holders.end() ? std::string() : *found;
}

// Returns an eligible node that suits a service with the same directory, or an empty string.
std::string TaskPlacement::chooseBySharedDirectory(const Service& service, const Task& task,
                                                   labels::Policy policy) {
  std::string node;
  const size_t ownConstraints = policy.constraints.size();
  for (const Service* other : servicesSharingDirectory(service, directory_)) {
    if (node.empty()) node = nodeOf(*other);
    policy = withConstraints(std::move(policy), other->asked.constraints);
  }
  if (node.empty() && policy.constraints.size() == ownConstraints) return {};
  for (const scheduler::Candidate& each : placeOn(service, task, policy, node).candidates) {
    if (!rejections_.contains(task, each.id)) return each.id;
  }
  return {};
}

// For a task whose volumes are all new. Returns no node if no other service limits the choice.
TaskPlacement::Choice TaskPlacement::chooseForGroup(const Service& service, const Task& task,
                                                    labels::Policy policy,
                                                    const std::vector<std::string>& volumes) {
  const VolumeGroup group = volumeGroupOf(service, volumes, directory_, homes_);
  std::string node;
  for (const std::string& each : group.volumes) {
    if (node.empty()) node = homes_.find(each, nullptr, assignedNode(each)).node;
  }
  if (node.empty() && group.constraints.empty() && group.bindHome.empty()) return {};
  policy = withConstraints(std::move(policy), group.constraints);
  if (node.empty() && !placeOn(service, task, policy, group.bindHome).candidates.empty())
    node = group.bindHome;
  for (const scheduler::Candidate& each : placeOn(service, task, policy, node).candidates) {
    if (!rejections_.contains(task, each.id)) return {each.id};
  }
  return {};
}

scheduler::Placement TaskPlacement::placeOn(const Service& service, const Task& task,
                                            const labels::Policy& policy, const std::string& node) {
  return scheduler_.place(policyOn(task, policy, node), nameOf(task, service.asked.name), false,
                          false, node);
}

const Task* TaskPlacement::replacedBy(const Task& task) const {
  for (const Task* each : tasks_.inSlotOf(task)) {
    const bool runs = each->state == State::starting || each->state == State::running;
    if (runs && each->id != task.id && (task.slot || each->node == task.node)) return each;
  }
  return nullptr;
}

labels::Policy TaskPlacement::policyOn(const Task& task, labels::Policy policy,
                                       const std::string& node) const {
  const Task* replaced = task.desired == Desired::ready ? replacedBy(task) : nullptr;
  if (replaced && replaced->node == node) policy.replaces = replaced->container;
  return policy;
}

std::string TaskPlacement::nodeOf(const Service& service) const {
  for (const auto& [id, task] : tasks_.tasksOf(service.id)) {
    if (isLive(task) && !task.node.empty()) return task.node;
  }
  Task first;
  first.slot = 1;
  return homes_.bindHomeOf(service, first, volumesOf(service, first));
}

const Task* TaskPlacement::previousOf(const Task& task) const {
  const Task* previous = nullptr;
  for (const Task* each : tasks_.inSlotOf(task)) {
    const bool hasRun =
        each->ran.count() != 0 || each->state == State::starting ||
        (isOver(each->state) && !each->container.empty() && !isMissingDirectory(each->error));
    if (hasRun && (!previous || each->created > previous->created)) previous = each;
  }
  return previous;
}

std::string TaskPlacement::assignedNode(const std::string& volume) const {
  auto found = assigned_.find(volume);
  const Task* task = found == assigned_.end() ? nullptr : tasks_.find(found->second);
  return task && isLive(*task) ? task->node : std::string();
}

}  // namespace services
