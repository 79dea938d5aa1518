#pragma once

// Turns the stored zones and their statuses into events, warnings and metrics, on every node.

#include "operations/providers/module.h"
#include "operations/zones/zone.h"

namespace zones {

class ZoneReports {
 public:
  // All must outlive it.
  ZoneReports(catalog::Context& c, services::ServiceEvents& events, providers::Module& providers);

 private:
  void zoneChanged(const std::string& id, const std::optional<Zone>& zone);
  void statusChanged(const std::string& id, ZoneStatus status);
  void emit(const std::string& id, const char* action,
            std::map<std::string, std::string> attributes = {});
  std::vector<std::string> warnings() const;

  catalog::Context& c_;
  services::ServiceEvents& events_;
  std::map<std::string, std::pair<Zone, ZoneStatus>> known_;  // by ID
};

}  // namespace zones
