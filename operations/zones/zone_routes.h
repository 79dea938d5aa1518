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
  api::Zone shown(const Zone& zone) const;
  std::vector<api::Zone> list() const;
  void requireUnused(const std::string& name) const;
  base::Task<> insert(Zone zone);
  base::Task<base::Encoded<api::Zone>> create(const catalog::ApiRequest& request,
                                              const api::ZoneSpec& body);
  base::Task<api::Zone> update(std::string name, const api::ZoneSpec& body);
  base::Task<api::Zone> sync(std::string name);
  base::Task<> remove(const catalog::ApiRequest& request);
  base::Task<> edit(Zone zone, std::function<void(Zone&)> change);
  base::Task<> awaitPass(Zone zone);

  catalog::Context& c_;
  providers::Programs& programs_;
  ZoneController& controller_;
};

}  // namespace zones
