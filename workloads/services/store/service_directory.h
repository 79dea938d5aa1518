#pragma once

// The services, secrets and configs of the cluster, and the tasks of services, as this node knows
// them. Of tasks the node tells that drives services: its records count, and nobody else's.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/object_store.h"
#include "cluster/catalog/record_feed.h"
#include "workloads/services/plan/plan.h"
#include "workloads/services/spec/data_object.h"
#include "workloads/services/spec/service.h"
#include "workloads/services/spec/task.h"

namespace services {

// The node that leads the services. Each version of this object is a term.
struct ServiceLeader {
  cluster::NodeId node;
  uint64_t term = 0;
};
inline constexpr catalog::ObjectKind<ServiceLeader> serviceLeaderKind{
    "service-driver",
    [](std::string_view, const auto& stored) {
      const cluster::NodeId node = cluster::NodeId::parse(stored.value).value_or(cluster::NodeId());
      return std::optional(ServiceLeader{node, stored.index});
    },
    [](const ServiceLeader& leader) { return std::string(leader.node.text()); }};

class ServiceDirectory {
 public:
  // Returns the IDs of the nodes whose hosts do not respond.
  using LostNodes = std::function<std::set<std::string>()>;
  // `store` must outlive it.
  explicit ServiceDirectory(catalog::ObjectStore& store, LostNodes lostNodes = nullptr)
      : store_(store), lostNodes_(std::move(lostNodes)) {}
  ServiceDirectory(const ServiceDirectory&) = delete;
  ServiceDirectory& operator=(const ServiceDirectory&) = delete;

  // Must outlive the feed, or the feed be closed before.
  void follow(catalog::RecordFeed& feed);

  // What became different; of what is gone, with what it was.
  struct Change {
    enum class What { create, update, remove };
    What what = What::create;
    const Service* service = nullptr;  // as it is now, or was
    const Service* before = nullptr;   // of an update
    const DataObject* data = nullptr;
    DataKind kind = DataKind::secret;
  };
  using Listener = std::function<void(const Change& change)>;
  void onChange(Listener listener) { listeners_.push_back(std::move(listener)); }

  // As dockerd looks them up: by id, by name, then by the beginning of an id. All pointers are
  // valid until the next change.
  template <class Object>
  struct Found {
    const Object* object = nullptr;
    size_t matches = 0;  // of a beginning; more than one: ambiguous
  };
  Found<Service> service(std::string_view reference) const;
  Found<DataObject> data(DataKind kind, std::string_view reference) const;

  using Services = std::map<std::string, Service, std::less<>>;  // by id
  const Services& services() const { return services_; }
  using Data = std::map<std::string, DataObject, std::less<>>;
  const Data& all(DataKind kind) const { return kind == DataKind::secret ? secrets_ : configs_; }

  // Other users of secrets than services. Each function takes the name of a secret, and returns
  // what uses it, such as "pool web", or an empty string. Such a secret is protected and cannot be
  // removed.
  using SecretUser = std::function<std::string(const std::string& secret)>;
  void addSecretUser(SecretUser user) { secretUsers_.push_back(std::move(user)); }
  std::string otherUserOf(const DataObject& object) const;

  using Tasks = std::map<std::string, Task, std::less<>>;  // by id
  const Tasks& tasksOf(std::string_view service) const;
  std::set<std::string> lostNodes() const;
  // Counts the service's tasks as a client would find them.
  Progress progressOf(const Service& service) const;
  template <class Visit>
  void eachTask(Visit visit) const {
    eachTaskOf(driver_, visit);
  }
  // As that driver told them last, be it one of an earlier term.
  template <class Visit>
  void eachTaskOf(const cluster::NodeId& driver, Visit visit) const {
    auto told = told_.find(driver);
    if (told == told_.end()) return;
    for (const auto& [service, tasks] : told->second) {
      for (const auto& [id, task] : tasks) visit(task);
    }
  }

  // Nobody as long as there never was one.
  const cluster::NodeId& driver() const { return driver_; }
  // Who was it in the term before; it may be the same.
  const cluster::NodeId& formerDriver() const { return former_; }
  uint64_t term() const { return term_; }

 private:
  void serviceChanged(const std::string& id, std::optional<Service> now);
  void dataChanged(DataKind kind, const std::string& id, std::optional<DataObject> now);
  void leaderChanged(const ServiceLeader& leader);
  void tell(const Change& change) const;
  void forgetTask(const cluster::NodeId& owner, const std::string& id);

  catalog::ObjectStore& store_;
  LostNodes lostNodes_;
  Services services_;
  Data secrets_, configs_;
  std::map<cluster::NodeId, std::map<std::string, Tasks, std::less<>>>
      told_;  // by who tells, service
  std::map<std::pair<cluster::NodeId, std::string>, std::string> serviceOf_;  // of tasks told
  cluster::NodeId driver_, former_;
  uint64_t term_ = 0;
  std::vector<Listener> listeners_;
  std::vector<SecretUser> secretUsers_;
};

}  // namespace services
