#include "operations/zones/module.h"

#include <algorithm>

#include "operations/zones/challenges.h"
#include "operations/zones/zone_reports.h"
#include "operations/zones/zone_routes.h"

namespace zones {

struct Module::Parts {
  Parts(catalog::Context& c, ingress::Module& ingress, services::Module& services,
        providers::Module& providers)
      : store(c.store),
        client(c.loop, providers.programs),
        challenges(c.loop, c.store, client),
        reports(c, services.events, providers),
        controller(c, ingress, services.directory, providers, client),
        routes(c, providers.programs, controller) {}

  catalog::ObjectStore& store;
  ZoneClient client;
  Challenges challenges;
  ZoneReports reports;
  ZoneController controller;
  ZoneRoutes routes;
};

Module::Module(catalog::Context& c, ingress::Module& ingress, services::Module& services,
               providers::Module& providers)
    : parts_(std::make_unique<Parts>(c, ingress, services, providers)) {
  providers.programs.addBuiltIn(rfc2136Description());
  ingress.orders.setZones(parts_->challenges);
  c.store.watch(zoneKind, [&ingress](const auto&...) { ingress.orders.wantedChanged(); });
  services.directory.addSecretUser([&c](const std::string& secret) {
    for (const auto& [id, zone] : c.store.list(zoneKind)) {
      if (zone.account.secret == secret) return "zone " + zone.name;
    }
    return std::string();
  });
}

Module::~Module() = default;

int64_t Module::longestTtl() const {
  int64_t longest = 0;
  for (const auto& [id, zone] : parts_->store.list(zoneKind)) {
    if (zone.target.empty()) longest = std::max<int64_t>(longest, zone.ttl);
  }
  return longest;
}

std::string Module::failingZone() const {
  for (const auto& [id, zone] : parts_->store.list(zoneKind)) {
    const std::optional<ZoneStatus> status = parts_->store.get(statusKind, id);
    if (zone.target.empty() && status && !status->error.empty()) return zone.name;
  }
  return {};
}

}  // namespace zones
