#pragma once

// Decides what non-admins may do with services, secrets and configs.
//
// A service is protected if its spec fails the allow-list, or if another service of its stack does.
// A secret or config is protected if such a service uses it. proxy::ProtectionCheck adds the
// protection that passes through other objects.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/principal.h"
#include "cluster/catalog/restrictions.h"
#include "cluster/nodes.h"
#include "cluster/object_service.h"
#include "labels/ports.h"
#include "overlay/model/network_directory.h"
#include "workloads/services/spec/service_rules.h"
#include "workloads/services/spec/volume_use.h"
#include "workloads/services/store/service_directory.h"

namespace services {

// The rights with which a change is made. droverd's own changes have an admin's.
enum class Rights { admin, member };

inline Rights rightsOf(const catalog::Principal& principal) {
  return principal.isAdmin() ? Rights::admin : Rights::member;
}

class ServiceAccess {
 public:
  struct Parts {
    catalog::Restrictions& restrictions;
    const cluster::Nodes& nodes;
    const cluster::ObjectService& objects;
    const catalog::ContainerIndex& index;
    ServiceDirectory& directory;
    const overlay::NetworkDirectory& networks;
  };
  // All must outlive it.
  explicit ServiceAccess(Parts parts);
  ServiceAccess(const ServiceAccess&) = delete;
  ServiceAccess& operator=(const ServiceAccess&) = delete;

  const catalog::Restrictions& restrictions() const { return parts_.restrictions; }

  // ---- These return why an object is protected, or an empty string. They consider only services,
  // secrets and configs, and never call catalog::ProtectedObjects, which builds on them.

  std::string whyProtected(const Service& service) const;
  const std::string& refusalOf(const Service& service) const;  // of its own spec
  std::string whyStackProtected(const std::string& stack) const;
  // The protection of the service and the stack that are given does not count.
  std::string whyDataProtected(const DataObject& object, const std::string& ownService = "",
                               const std::string& ownStack = "") const;

  // ---- What catalog::ProtectedObjects follows.

  std::vector<std::string> servicesOf(const std::string& stack) const;
  // Returns how a task in any slot, on any node, would mount the volume. These two also take a
  // service that is not stored yet, and so has no ID.
  VolumeUse useOf(const Service& service, const std::string& volume) const;
  VolumeUses usesOf(const Service& service) const;
  // Returns the services that use any version of the secret or config, or may do so after a
  // rollback.
  std::vector<const Service*> usersOf(const DataObject& object) const;
  // Returns the pool, zone, or admin's Git link or catalog that uses a secret, or an empty string.
  std::string adminUserOf(const DataObject& object) const;
  // Judges a stack's stored revision while that is not deployed, and its services may not exist.
  allowlist::Verdict judgeStoredStack(const std::string& stack) const;
  void judgeStoredStacksWith(std::function<allowlist::Verdict(const std::string& stack)> judge) {
    judgeStoredStack_ = std::move(judge);
  }
  // Returns why an object is protected, apart from the service that refers to it and its stack.
  using ProtectionApartFrom = std::function<base::Task<std::string>(
      allowlist::Reference reference, std::string serviceId, std::string stack)>;
  void judgeTasksWith(ProtectionApartFrom judge) { whyProtectedApartFrom_ = std::move(judge); }

  // Returns whether members must not choose the image of a task. That includes the services of a
  // protected stack whose first deploy has not created all of them yet. `service` must exist when
  // the task starts.
  base::Task<bool> needsTrustedImage(const Service& service) const;

  // ---- These throw base::ApiError with status 403. Call them only for non-admins.

  // Refuses a service that is protected, or that refers to a protected object.
  base::Task<> requireUnprotected(std::string serviceId) const;
  base::Task<> requireUnprotected(DataKind kind, std::string id) const;
  // Refuses a spec that fails the allow-list, or that refers to a protected object or stack.
  base::Task<> admit(const Service& service) const;
  // Refuses the ports of protected routes, services and containers.
  base::Task<> admitPorts(std::vector<labels::PortRequest> ports) const;
  base::Task<> admitData(std::string_view spec) const;
  base::Task<> admitTask(const Service& service, const Task& task, const TaskNode& node) const;

  struct Usage {
    int64_t services = 0, containers = 0, data = 0, networks = 0, objects = 0;
  };
  // Returns what a change of a service adds. `before` is nullptr for a new service.
  Usage growth(const Service* before, const Service& after) const;
  // Refuses a growth that exceeds a limit of the environment.
  void requireRoom(const Usage& growth) const;
  // Protects the secrets for which `user` returns what uses them. Admins can still remove them.
  void protectSecretsOf(ServiceDirectory::SecretUser user) { secretUser_ = std::move(user); }
  // Counts the objects with this key prefix toward the limit on data.
  void countAsData(std::string_view prefix) { dataPrefixes_.emplace_back(prefix); }

  // The load balancer's checks of a non-admin's change, which throw.
  struct RouteGuards {
    std::function<void(uint16_t first, uint16_t last, std::string_view protocol)> publish;
    std::function<void(const std::string& serviceId)> changeRoutes;
  };
  void guardRoutes(RouteGuards guards) { routeGuards_ = std::move(guards); }
  void admitRouteChange(const Service& service) const {
    if (routeGuards_.changeRoutes) routeGuards_.changeRoutes(service.id);
  }

  // Judge the spec of a request, and that of a service which droverd may have created.
  allowlist::Verdict check(const Service& service) const;
  allowlist::Verdict judge(const Service& service) const;

 private:
  struct Known {
    std::string stack;
    VolumeUses volumes;                  // of its first task
    std::optional<std::string> refusal;  // of its own spec, once it was judged
  };
  Known& known(const Service& service) const;
  std::vector<TaskNode> taskNodes() const;
  std::string networkName(const std::string& reference) const;
  int64_t requestedContainers(const Service& service) const;
  base::Task<> enforce(allowlist::Verdict verdict, std::vector<std::string> groups) const;

  Parts parts_;
  std::vector<std::string> dataPrefixes_;
  std::function<allowlist::Verdict(const std::string&)> judgeStoredStack_;
  ProtectionApartFrom whyProtectedApartFrom_;
  ServiceDirectory::SecretUser secretUser_;
  RouteGuards routeGuards_;
  mutable std::map<std::string, Known> known_;  // by service ID, until it or the rules change
};

// Returns the stacks and Compose projects that the labels of the service and its tasks name.
std::vector<std::string> groupsOfService(const Service& service);

}  // namespace services
