#pragma once

// Reads and changes a zone through its provider. All calls throw base::ApiError.

#include "operations/providers/programs.h"
#include "operations/zones/dns_server.h"
#include "operations/zones/zone.h"

namespace zones {

class ZoneClient {
 public:
  ZoneClient(base::Loop& loop, providers::Programs& programs) : loop_(loop), programs_(programs) {}

  // The listing covers at least `names`.
  base::Task<Listing> list(Zone zone, std::set<std::string> names);
  base::Task<> apply(Zone zone, std::vector<Change> changes);
  // Returns the zone's server if its provider is rfc2136.
  std::optional<DnsServer> primaryOf(const Zone& zone) const;

 private:
  base::Loop& loop_;
  providers::Programs& programs_;
};

}  // namespace zones
