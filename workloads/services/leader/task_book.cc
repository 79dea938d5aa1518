#include "workloads/services/leader/task_book.h"

#include <algorithm>
#include <utility>

#include "base/wall_clock.h"

namespace services {

const ServiceDirectory::Tasks& TaskBook::tasksOf(const std::string& service) const {
  static const ServiceDirectory::Tasks none;
  auto known = tasks_.find(service);
  return known == tasks_.end() ? none : known->second;
}

std::vector<std::string> TaskBook::services() const {
  std::vector<std::string> all;
  for (const auto& [service, tasks] : tasks_) all.push_back(service);
  return all;
}

std::vector<std::string> TaskBook::tasks() const {
  std::vector<std::string> all;
  for (const auto& [id, service] : serviceOf_) all.push_back(id);
  return all;
}

std::vector<const Task*> TaskBook::withContainers() const {
  std::vector<const Task*> all;
  for (const auto& [service, tasks] : tasks_) {
    for (const auto& [id, task] : tasks) {
      if (!task.container.empty()) all.push_back(&task);
    }
  }
  return all;
}

std::vector<const Task*> TaskBook::inSlotOf(const Task& task) const {
  auto found = slots_.find({task.service, task.slot});
  return found == slots_.end() ? std::vector<const Task*>() : found->second;
}

Task* TaskBook::find(std::string_view id) {
  auto service = serviceOf_.find(id);
  return service == serviceOf_.end() ? nullptr : &tasks_[service->second].at(service->first);
}

Task* TaskBook::ofContainer(std::string_view container) {
  auto known = taskOf_.find(container);
  return known == taskOf_.end() ? nullptr : find(known->second);
}

Task& TaskBook::add(Task task) {
  serviceOf_[task.id] = task.service;
  if (!task.container.empty()) taskOf_[task.container] = task.id;
  std::string id = task.id;
  Task& kept = tasks_[task.service][id] = std::move(task);
  std::vector<const Task*>& slot = slots_[{kept.service, kept.slot}];
  if (std::ranges::count(slot, &kept) == 0) slot.push_back(&kept);
  put(kept);
  return kept;
}

void TaskBook::put(const Task& task) {
  records_.put(std::string(taskRecords) + task.id, encode(task));
  changed_(task.service);
}

void TaskBook::enter(Task& task, State state, std::string error) {
  task.state = state;
  task.error = std::move(error);
  task.changed = base::wallTime();
  if (state == State::running && task.ran.count() == 0) task.ran = task.changed;
  put(task);
}

void TaskBook::erase(std::string id) {
  const Task* task = find(id);
  if (!task) return;
  std::string service = task->service;
  taskOf_.erase(task->container);
  serviceOf_.erase(id);
  auto slot = slots_.find({service, task->slot});
  std::erase(slot->second, task);
  if (slot->second.empty()) slots_.erase(slot);
  auto tasks = tasks_.find(service);
  tasks->second.erase(id);
  if (tasks->second.empty()) tasks_.erase(tasks);
  records_.erase(std::string(taskRecords) + id);
  changed_(service);
}

void TaskBook::setContainer(Task& task, const std::string& container) {
  task.container = container;
  taskOf_[container] = task.id;
}

void TaskBook::eraseUnknown(const std::vector<std::string>& tasks) {
  for (const std::string& each : tasks) {
    if (!serviceOf_.contains(each)) records_.erase(std::string(taskRecords) + each);
  }
}

void TaskBook::clear(bool eraseRecords) {
  if (eraseRecords) {
    for (const auto& [id, service] : serviceOf_) records_.erase(std::string(taskRecords) + id);
  }
  tasks_.clear();
  serviceOf_.clear();
  taskOf_.clear();
  slots_.clear();
}

}  // namespace services
