#include "services/leader/task_placement.h"

#include <algorithm>

#include "services/plan/unplaced.h"

namespace services {
namespace {

std::string obstacleOn(const std::string& node, const scheduler::Placement& placement) {
  auto found = std::find_if(placement.rejected.begin(), placement.rejected.end(),
                            [&](const scheduler::Rejection& each) { return each.id == node; });
  if (found == placement.rejected.end()) return "has left the cluster";
  if (found->filter == "availability") return found->message.substr(0, found->message.find(';'));
  if (found->filter == "health") return "is down";
  if (found->filter == "max-per-node") return "is full: " + std::string(perNodeLimitReached);
  return "cannot run the task: " + found->message;
}

}  // namespace

TaskPlacement::Choice TaskPlacement::choose(const Service& service, const Task& task,
                                            const labels::Policy& policy) {
  const TaskVolumes volumes = homes_.localVolumesOf(service, task);
  Choice choice;
  if (!volumes.mayStartEmpty) choice = chooseHome(service, task, policy, volumes.single);
  if (!choice.why.empty()) return choice;
  // With a volume on each node, a slot finds what it wrote on its previous node.
  const Task* previous = volumes.hasPerNode && task.node.empty() ? previousOf(task) : nullptr;
  if (choice.node.empty() && previous &&
      !placeOn(service, task, policy, previous->node).candidates.empty())
    choice.node = previous->node;
  if (choice.node.empty()) choice = chooseAnyNode(service, task, policy);
  if (choice.node.empty() || volumes.single.empty()) return choice;
  std::erase_if(assigned_, [this](const auto& each) { return !tasks_.find(each.second); });
  for (const std::string& each : volumes.single) assigned_[each] = task.id;
  return choice;
}

TaskPlacement::Choice TaskPlacement::chooseAnyNode(const Service& service, const Task& task,
                                                   const labels::Policy& policy) {
  const scheduler::Placement placement = placeOn(service, task, policy, task.node);
  if (placement.candidates.empty()) {
    const Task* replaced = task.node.empty() ? replacedBy(task) : nullptr;
    if (replaced && !placeOn(service, task, policy, replaced->node).candidates.empty())
      return {replaced->node};
    return {"", whyNowhere(placement), task.node.empty() && !replaced};
  }
  // The best node may hold a copy of a named volume, so the task does not avoid it.
  if (!policy.volumes.empty()) return {placement.candidates.front().id};
  return {rejections_.choose(task, placement.candidates, loop_.now()).id};
}

// Returns neither a node nor a reason if all volumes are new.
TaskPlacement::Choice TaskPlacement::chooseHome(const Service& service, const Task& task,
                                                const labels::Policy& policy,
                                                const std::vector<std::string>& volumes) {
  VolumeHomes::Home home;
  for (const std::string& volume : volumes) {
    const VolumeHomes::Home found = homes_.find(volume, previousOf(task), assignedNode(volume));
    if (found.isHeld) return {"", "volume " + volume + " is being moved or restored"};
    if (home.node.empty()) home = found;
    if (!found.node.empty() && found.node != home.node)
      return {"", "no suitable node (volume " + home.volume + " is on node " + home.nodeName +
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

scheduler::Placement TaskPlacement::placeOn(const Service& service, const Task& task,
                                            const labels::Policy& policy, const std::string& node) {
  return scheduler_.place(policyOn(task, policy, node), nameOf(task, service.asked.name), false,
                          false, node);
}

const Task* TaskPlacement::replacedBy(const Task& task) const {
  for (const auto& [id, each] : tasks_.tasksOf(task.service)) {
    const bool sharesSlot = task.slot ? each.slot == task.slot : each.node == task.node;
    const bool runs = each.state == State::starting || each.state == State::running;
    if (sharesSlot && runs && id != task.id) return &each;
  }
  return nullptr;
}

labels::Policy TaskPlacement::policyOn(const Task& task, labels::Policy policy,
                                       const std::string& node) const {
  const Task* replaced = task.desired == Desired::ready ? replacedBy(task) : nullptr;
  if (replaced && replaced->node == node) policy.replaces = replaced->container;
  return policy;
}

const Task* TaskPlacement::previousOf(const Task& task) const {
  const Task* previous = nullptr;
  for (const auto& [id, each] : tasks_.tasksOf(task.service)) {
    const bool hasRun = each.ran.count() != 0 || each.state == State::starting ||
                        (isOver(each.state) && !each.container.empty());
    if (each.slot == task.slot && hasRun && (!previous || each.created > previous->created))
      previous = &each;
  }
  return previous;
}

std::string TaskPlacement::assignedNode(const std::string& volume) const {
  auto found = assigned_.find(volume);
  const Task* task = found == assigned_.end() ? nullptr : tasks_.find(found->second);
  return task && isLive(*task) ? task->node : std::string();
}

}  // namespace services
