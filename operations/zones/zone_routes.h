#pragma once

// The routes under /drover/zones. They write zones, and the leader acts on them.

#include "operations/zones/zone_controller.h"

namespace zones {

class ZoneRoutes {
 public:
  // All must outlive it.
  ZoneRoutes(catalog::Context& c, providers::Programs& programs, ZoneController& controller);

 private:
  Zone find(const std::string& name) const;
  ZoneStatus statusOf(const Zone& zone) const;
  std::string shown(const Zone& zone) const;
  std::string list() const;
  void requireUnused(const std::string& name) const;
  base::Task<> insert(Zone zone);
  base::Task<std::string> create(const catalog::ApiRequest& request);
  base::Task<std::string> update(const catalog::ApiRequest& request);
  base::Task<std::string> sync(std::string name);
  base::Task<std::string> remove(const catalog::ApiRequest& request);
  base::Task<> edit(Zone zone, std::function<void(Zone&)> change);
  base::Task<> awaitPass(Zone zone);

  catalog::Context& c_;
  providers::Programs& programs_;
  ZoneController& controller_;
};

}  // namespace zones
