#pragma once

// Checks the storage labels of a new container or volume, and prepares the container's volumes.

#include <map>
#include <optional>
#include <string>

#include "storage/jobs/directory_adoption.h"

namespace storage {

class Admission : public orchestrator::VolumeProvider {
 public:
  Admission(Site& site, Adoption& adoption, DirectoryAdoption& directories)
      : site_(site), adoption_(adoption), directories_(directories) {}

  // Throws base::ApiError if the labels of a new volume are invalid. Returns the restore that they
  // ask for.
  base::Task<std::optional<Restore>> checkLabels(labels::Labels given);

  base::Task<base::Status> prepare(const orchestrator::CreateOrder& order) override;
  base::Task<> created(const orchestrator::CreateOrder& order) override;
  std::string warningFor(const labels::Policy& container) const override;

 private:
  std::optional<labels::Labels> labelsOfReplaced(const labels::Policy& container) const;
  std::string disagreement(const orchestrator::CreateOrder& order) const;
  base::Task<> prepareMount(const rapidjson::Value& mount);
  base::Task<> checkPolicy(std::string name, labels::Labels container, labels::Labels mount);

  Site& site_;
  Adoption& adoption_;
  DirectoryAdoption& directories_;
  std::map<std::string, Restore> pendingRestores_;  // of volumes that a create is about to make
};

}  // namespace storage
