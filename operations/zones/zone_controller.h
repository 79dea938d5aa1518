#pragma once

// Keeps the records of all zones up to date, on the leader. Each zone has a task of its own, so
// that a provider that hangs delays no other zone.

#include "base/backoff.h"
#include "operations/providers/module.h"
#include "operations/zones/batches.h"
#include "operations/zones/wanted_names.h"
#include "operations/zones/zone_client.h"

namespace zones {

class ZoneController {
 public:
  // All must outlive it.
  ZoneController(catalog::Context& c, ingress::Module& ingress,
                 services::ServiceDirectory& directory, providers::Module& providers,
                 ZoneClient& client);

  // Lists a zone that is not stored yet, and returns what would become of its names.
  base::Task<std::vector<NameEntry>> preview(Zone zone);

 private:
  // What the leader remembers of a zone. A new leader starts over, which only delays deletions.
  struct Progress {
    ZoneStatus reported;  // by this node, in its last pass
    bool isBusy = false;
    uint64_t serial = 0, failures = 0;
    Listing listing;
    std::set<std::string> listed;  // the wanted names that the listing is current for
    base::Time listAt, retryAt;
    std::map<std::string, base::Time> expiresAt;
    Refusals refusals;
    // Set if the last pass ended with a refused change. Other wanted names then end the backoff.
    std::optional<WantedNames> refusedFor;
  };

  bool mayAct() const;
  std::string owner() const;
  void reconcile();
  base::Task<> run(Zone zone, WantedNames wanted, std::shared_ptr<Progress> progress);
  base::Task<> sync(const Zone& zone, const WantedNames& wanted, Progress& progress,
                    ZoneStatus& status);
  base::Task<> apply(const Zone& zone, const Batch& batch, const WantedNames& wanted,
                     Progress& progress);
  Plan plan(const Zone& zone, const WantedNames& wanted, Progress& progress);
  base::Task<> report(const Zone& zone, const ZoneStatus& status);

  catalog::Context& c_;
  const ingress::Module& ingress_;
  const services::ServiceDirectory& directory_;
  providers::Module& providers_;
  ZoneClient& client_;
  // By zone ID. Shared with the zone's task, which can outlast the leadership.
  std::map<std::string, std::shared_ptr<Progress>> progress_;
  catalog::Controller controller_;
};

}  // namespace zones
