#include "workloads/services/store/service_directory.h"

#include <utility>

namespace services {
namespace {

using Happened = ServiceDirectory::Change::What;

template <class Object, class Name>
ServiceDirectory::Found<Object> lookUp(const std::map<std::string, Object, std::less<>>& all,
                                       std::string_view reference, Name nameOf) {
  ServiceDirectory::Found<Object> found;
  if (reference.empty()) return found;
  auto exact = all.find(reference);
  if (exact != all.end()) return {&exact->second, 1};
  for (const auto& [id, object] : all) {
    if (nameOf(object) == reference) return {&object, 1};
  }
  for (auto at = all.lower_bound(reference); at != all.end() && at->first.starts_with(reference);
       ++at) {
    found.object = &at->second;
    found.matches++;
  }
  return found;
}

}  // namespace

void ServiceDirectory::follow(catalog::RecordFeed& feed) {
  for (DataKind kind : {DataKind::secret, DataKind::config})
    store_.watch(objectKindOf(kind), std::bind_front(&ServiceDirectory::dataChanged, this, kind));
  store_.watch(serviceKind, std::bind_front(&ServiceDirectory::serviceChanged, this));
  store_.watch(serviceLeaderKind, [this](const std::string&, std::optional<ServiceLeader> leader) {
    leaderChanged(leader.value_or(ServiceLeader()));
  });
  feed.onMembership({nullptr, [this] {
                       services_.clear();
                       secrets_.clear();
                       configs_.clear();
                       told_.clear();
                       serviceOf_.clear();
                       driver_ = former_ = {};
                       term_ = 0;
                     }});
  feed.on(taskKind,
          {[this](const catalog::FedRecord<Task>& record) {
             const std::string& service = record.value.service;
             told_[record.owner][service][record.name] = record.value;
             serviceOf_[{record.owner, record.name}] = service;
           },
           [this](const cluster::NodeId& owner, const std::string& id) { forgetTask(owner, id); }});
}

void ServiceDirectory::forgetTask(const cluster::NodeId& owner, const std::string& id) {
  auto known = serviceOf_.extract({owner, id});
  if (!known) return;
  auto tasks = told_[owner].find(known.mapped());
  tasks->second.erase(id);
  if (tasks->second.empty()) told_[owner].erase(tasks);
}

void ServiceDirectory::serviceChanged(const std::string& id, std::optional<Service> now) {
  auto known = services_.find(id);
  if (!now) {
    if (known == services_.end()) return;
    Service gone = std::move(known->second);
    services_.erase(known);
    tell({.what = Happened::remove, .service = &gone});
  } else if (known == services_.end()) {
    Service& made = services_[id] = std::move(*now);
    tell({.what = Happened::create, .service = &made});
  } else if (known->second != *now) {
    Service before = std::exchange(known->second, std::move(*now));
    tell({.what = Happened::update, .service = &known->second, .before = &before});
  }
}

void ServiceDirectory::dataChanged(DataKind kind, const std::string& id,
                                   std::optional<DataObject> now) {
  Data& all = kind == DataKind::secret ? secrets_ : configs_;
  auto known = all.find(id);
  if (!now) {
    if (known == all.end()) return;
    DataObject gone = std::move(known->second);
    all.erase(known);
    tell({.what = Happened::remove, .data = &gone, .kind = kind});
    return;
  }
  Happened what = known == all.end() ? Happened::create : Happened::update;
  if (what == Happened::update && known->second == *now) return;
  DataObject& kept = all[id] = std::move(*now);
  tell({.what = what, .data = &kept, .kind = kind});
}

void ServiceDirectory::leaderChanged(const ServiceLeader& leader) {
  if (std::exchange(term_, leader.term) != leader.term)
    former_ = std::exchange(driver_, leader.node);
}

ServiceDirectory::Found<Service> ServiceDirectory::service(std::string_view reference) const {
  return lookUp(services_, reference, [](const Service& each) { return each.asked.name; });
}

ServiceDirectory::Found<DataObject> ServiceDirectory::data(DataKind kind,
                                                           std::string_view reference) const {
  Found<DataObject> found = lookUp(all(kind), reference, [](const DataObject& each) {
    return each.successor.empty() ? each.name : std::string();
  });
  // Who has seen one that was replaced means the one in its place.
  for (size_t steps = all(kind).size(); found.object && steps > 0; steps--) {
    auto next = all(kind).find(found.object->successor);
    if (next == all(kind).end()) break;
    found.object = &next->second;
  }
  return found;
}

const ServiceDirectory::Tasks& ServiceDirectory::tasksOf(std::string_view service) const {
  static const Tasks none;
  auto told = told_.find(driver_);
  if (told == told_.end()) return none;
  auto tasks = told->second.find(service);
  return tasks == told->second.end() ? none : tasks->second;
}

std::set<std::string> ServiceDirectory::lostNodes() const {
  return lostNodes_ ? lostNodes_() : std::set<std::string>();
}

Progress ServiceDirectory::progressOf(const Service& service) const {
  std::vector<const Task*> tasks;
  for (const auto& [id, task] : tasksOf(service.id)) tasks.push_back(&task);
  return services::progressOf(service, tasks, lostNodes());
}

void ServiceDirectory::tell(const Change& change) const {
  for (const Listener& each : listeners_) each(change);
}

std::string ServiceDirectory::otherUserOf(const DataObject& object) const {
  if (!secrets_.contains(object.id)) return {};
  for (const SecretUser& each : secretUsers_) {
    if (std::string user = each(object.name); !user.empty()) return user;
  }
  return {};
}

}  // namespace services
