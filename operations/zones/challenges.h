#pragma once

// Answers ACME DNS-01 challenges through the zones.

#include "cluster/catalog/object_store.h"
#include "ingress/tls/dns_challenges.h"
#include "operations/zones/zone_client.h"

namespace zones {

class Challenges : public ingress::DnsChallenges {
 public:
  // All must outlive it.
  Challenges(base::Loop& loop, catalog::ObjectStore& store, ZoneClient& client)
      : loop_(loop), store_(store), client_(client) {}

  bool answers(const std::string& host) const override;
  base::Task<> publish(std::string host, std::string value) override;
  base::Task<> withdraw(std::string host, std::string value) override;

 private:
  Zone zoneFor(const std::string& host) const;
  base::Task<> setValue(Zone zone, std::string name, std::string value, bool isPresent);
  base::Task<std::set<std::string>> nameServersOf(Zone zone);
  base::Task<bool> awaitValue(std::string address, std::string name, std::string value,
                              base::Time deadline);

  base::Loop& loop_;
  catalog::ObjectStore& store_;
  ZoneClient& client_;
};

}  // namespace zones
