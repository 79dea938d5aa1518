#pragma once

// Decides which objects are protected. An object is protected if it fails the allow-list, or if it
// depends on a protected object. A project or stack depends on all of its containers and services,
// and a volume outside of those on the containers that mount it.

#include <map>
#include <set>
#include <string>

#include "proxy/guard/container_verdicts.h"
#include "proxy/guard/stored_protection.h"
#include "proxy/guard/volume_users.h"
#include "storage/worker/directory.h"
#include "workloads/services/module.h"

namespace proxy {

class ProtectionCheck : public catalog::ProtectedObjects {
 public:
  // All must outlive it.
  ProtectionCheck(catalog::Context& c, ContainerVerdicts& containers,
                  const overlay::NetworkDirectory& networks, services::Module& services,
                  const storage::Directory& volumes);

  // These honor the exceptions volume=, network=, secret= and config=.
  base::Task<std::string> whyProtected(allowlist::Reference reference) override;
  base::Task<std::string> whyGroupProtected(std::string name) override;
  base::Task<std::map<std::string, bool>> areProtected(std::vector<std::string> ids) override;
  bool isPrivileged(const std::string& id) override;

  // The state of the questions of one request.
  struct Search {
    // Without it, networks and volumes are judged by their records, which is enough for blanking.
    bool asksEngines = true;
    std::set<Dependency> cleared = {};
    // Without it, a volume is not protected by who else mounts it, such as a backup container.
    bool followsMounts = true;
    // Of a task that is judged apart from them. They are also cleared.
    std::string ownService = {}, ownStack = {};
  };
  base::Task<std::string> why(Dependency object, Search& search);
  base::Task<std::string> why(ContainerVerdicts::Judged container);
  // Throws base::ApiError with status 404 if there is no such container.
  base::Task<std::string> whyContainer(std::string id);
  // For removing a network or a volume, which an exception does not allow.
  base::Task<std::string> whyNotRemovable(Dependency object);

  // An earlier template that an admin wrote may have been protected, although its service is not.
  bool hidesPreviousSpec(const std::string& serviceId) const;
  bool hidesTask(const std::string& serviceId, const std::string& taskId) const;

 private:
  base::Task<std::string> whyProtectedApartFrom(allowlist::Reference reference,
                                                std::string serviceId, std::string stack);
  base::Task<bool> isProtectedByRecords(Dependency object);
  base::Task<std::string> follow(Finding start, Search& search);
  base::Task<Finding> examine(Dependency object, const Search& search, bool honorsExceptions);
  base::Task<Finding> examineNetwork(std::string name, bool asksEngines, bool honorsExceptions);
  base::Task<Finding> examineVolume(std::string name, bool asksEngines);
  std::set<std::string> groupsOfVolume(const std::string& volume) const;
  const services::Service* serviceOf(const std::string& container) const;
  Dependency judgedAs(std::string container) const;
  void addEarlierTask(Finding& finding, const std::string& container) const;
  void addContainers(Finding& finding, const Dependency& object) const;
  VolumeUsers usersOfVolume(const std::string& name, const Search& search) const;
  void addMounters(Finding& finding, const std::string& name, const Search& search) const;
  Finding examineGroup(const Dependency& group) const;
  Finding examineService(const std::string& id);
  Finding examineData(const Dependency& object, const Search& search) const;
  void addNetwork(Finding& finding, std::string_view inspection, bool honorsExceptions) const;

  catalog::Context& c_;
  ContainerVerdicts& containers_;
  const overlay::NetworkDirectory& networks_;
  services::Module& services_;
  const storage::Directory& volumes_;
  std::map<std::string, std::vector<Dependency>> ofServices_;  // by ID, until it changes
  StoredProtection stored_;
};

}  // namespace proxy
