#pragma once

// The services and containers of a cluster restore. None starts without its volumes.

#include <map>
#include <string>

#include "storage/restored_volumes.h"

namespace storage {

class RestoredWorkloads {
 public:
  RestoredWorkloads(Site& site, RestoreRun& run, RestoredVolumes& volumes)
      : site_(site), run_(run), volumes_(volumes) {}

  base::Task<> restoreService(std::string id, std::string value);
  base::Task<> restoreContainers();

  size_t serviceCount() const { return services_; }
  bool hasUnstoredService() const { return hasUnstoredService_; }
  size_t containerCount() const { return containers_.size(); }

 private:
  base::Task<> restoreContainer(const rapidjson::Value& saved);
  base::Task<std::string> create(orchestrator::CreateOrder order);

  Site& site_;
  RestoreRun& run_;
  RestoredVolumes& volumes_;
  std::map<std::string, std::string> containers_;  // new IDs, by old ID
  size_t services_ = 0;
  bool hasUnstoredService_ = false;
};

}  // namespace storage
