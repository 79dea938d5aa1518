#pragma once

// What clients change of services, on whichever node they ask. An edit names the version that its
// client has seen, and of two that come at once one is refused.
//
// All of them throw base::ApiError, in dockerd's words.

#include <cstdint>
#include <functional>
#include <string>

#include "cluster/catalog/object_store.h"
#include "overlay/model/network_directory.h"
#include "overlay/network_parts.h"
#include "workloads/services/store/port_choice.h"
#include "workloads/services/store/service_access.h"
#include "workloads/services/store/service_directory.h"
#include "workloads/services/store/swarm_networks.h"

namespace services {

// Returns the host of the registry that has the image of this ServiceSpec.
std::string registryOfSpec(std::string_view spec);

class ServiceEdits {
 public:
  struct Parts : catalog::Runtime {
    catalog::ObjectStore& store;
    const ServiceDirectory& directory;
    const overlay::NetworkDirectory& networks;
    const SwarmNetworks& swarmNetworks;
    const ServiceAccess& access;
    std::function<PortSet()> hostPorts;  // of containers and of the load balancer
    const overlay::NetworkParts& localNetworks;
  };
  // All must outlive it.
  explicit ServiceEdits(Parts parts) : parts_(parts) {}

  const ServiceAccess& access() const { return parts_.access; }

  // Throws if no service could be created from the spec. The networks, secrets and configs that it
  // names need not exist. Returns the service that it describes.
  Service check(const ServiceSpec& spec) const;
  // Who counts as the author of the template.
  enum class Author {
    client,  // unless a member has written the same template before
    admin,
    member,
  };
  // `auth`: X-Registry-Auth, may be empty. The new one's id.
  base::Task<std::string> createService(ServiceSpec spec, std::string auth, Rights rights,
                                        Author author = Author::client);
  struct Update {
    uint64_t version = 0;  // that the client has seen
    bool rollsBack = false;
    bool keepsPreviousAuth = false;  // registryAuthFrom=previous-spec
    std::string auth = {};           // empty: the one that there is
    Rights rights = Rights::admin;
    Author author = Author::client;
  };
  base::Task<> updateService(std::string service, ServiceSpec spec, Update update);
  // As many tasks as `count` makes of how many there are to be, of a replicated one. The spec
  // before stays the one to go back to.
  using Count = std::function<uint64_t(uint64_t present)>;
  base::Task<> scaleService(std::string service, Count count);
  base::Task<> removeService(std::string service);
  // Records that an admin has reviewed the template with this revision. No task is replaced.
  base::Task<> adoptTemplate(std::string id, std::string revision);
  // Replaces the service's registry credentials, if `byRegistry` has others for its image. No task
  // is replaced, and no job runs again.
  base::Task<> renewAuth(std::string id, std::map<std::string, std::string> byRegistry);
  // Has services that use the secret or config `before` use `next`, by updates as they ask for.
  // Both are ids.
  base::Task<> replaceData(std::string before, std::string next);

  // Of what clients name. Throws ApiError if there is none, or several.
  const Service& service(std::string_view reference) const;

 private:
  std::string networkId(const std::string& reference) const;
  ServiceSpec resolved(ServiceSpec given) const;
  void tryContainer(const Service& service) const;
  void tryAnswerer(const Service& service) const;
  void takeSpec(Service& service, const ServiceSpec& spec, const Update& update) const;
  void goBack(Service& service) const;
  void apply(Service& service, const ServiceSpec& spec, const Update& update) const;
  base::Task<> makeService(Service& service);
  base::Task<> edit(std::string id, std::function<void(Service&)> change);

  Parts parts_;
};

}  // namespace services
