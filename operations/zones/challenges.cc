#include "operations/zones/challenges.h"

#include <algorithm>

#include "dns/name_servers.h"
#include "ingress/tls/certificates.h"
#include "operations/zones/wanted_names.h"

namespace zones {
namespace {

// An order has three minutes.
constexpr base::milliseconds propagationLimit(100'000), propagationPoll(1'000), blindWait(30'000);

std::string challengeName(const std::string& host) {
  return "_acme-challenge." + host.substr(host.starts_with("*.") ? 2 : 0);
}

}  // namespace

// Other names keep HTTP-01 or TLS-ALPN-01, which work without the provider.
bool Challenges::answers(const std::string& host) const {
  const Zones zones = store_.list(zoneKind);
  const Zone* zone = zoneOf(zones, host);
  return zone && !zone->isPurging && (host.starts_with("*.") || zone->isPrivate);
}

Zone Challenges::zoneFor(const std::string& host) const {
  const Zones zones = store_.list(zoneKind);
  const Zone* zone = zoneOf(zones, host);
  if (!zone) throw base::ApiError(404, "the zone of " + host + " was removed");
  return *zone;
}

// Values of other ACME clients stay.
base::Task<> Challenges::setValue(Zone zone, std::string name, std::string value, bool isPresent) {
  const std::set<std::string> names{name};
  Listing listing = co_await client_.list(zone, names);
  std::vector<Change> changes(1);
  RecordSet set{name, "TXT", zone.ttl};
  for (const RecordSet& each : listing[name]) {
    if (each.type == "CNAME" || each.values.contains(foreignValue))
      throw base::ApiError(
          409, name + " has a record that drover cannot extend; delete it, or set acme_dns_hook");
    if (each.type == "TXT") changes[0].before.push_back(set = each);
  }
  if (isPresent ? !set.values.insert(value).second : set.values.erase(value) == 0) co_return;
  if (!set.values.empty()) changes[0].after.push_back(std::move(set));
  co_await client_.apply(std::move(zone), std::move(changes));
}

// Returns none if they cannot be looked up.
base::Task<std::set<std::string>> Challenges::nameServersOf(Zone zone) {
  std::set<std::string> servers;
  try {
    std::optional<DnsServer> source = client_.primaryOf(zone);
    if (!source) {
      const std::vector<std::string> resolvers =
          dns::nameServersIn(ingress::fileContent("/etc/resolv.conf"));
      if (resolvers.empty()) co_return servers;
      source.emplace(loop_, resolvers.front());
    }
    const DnsResponse response = co_await source->query(zone.name, "NS");
    for (const RecordSet& each : response.answers) {
      if (each.type != "NS") continue;
      const auto glue =
          std::ranges::find(response.additional, *each.values.begin(), &RecordSet::name);
      servers.insert(*(glue == response.additional.end() ? each : *glue).values.begin());
    }
  } catch (const base::ApiError&) {
    servers.clear();
  }
  co_return servers;
}

// Returns false if the server cannot be asked.
base::Task<bool> Challenges::awaitValue(std::string address, std::string name, std::string value,
                                        base::Time deadline) {
  const auto hasValue = [&value](const RecordSet& each) { return each.values.contains(value); };
  while (loop_.now() < deadline) {
    try {
      DnsServer server(loop_, address);
      const DnsResponse response = co_await server.query(name, "TXT");
      if (!response.isAuthoritative) co_return false;
      if (std::ranges::any_of(response.answers, hasValue)) co_return true;
    } catch (const base::ApiError&) {
      co_return false;
    }
    co_await base::sleepFor(loop_, propagationPoll);
  }
  throw base::ApiError(504, "DNS server " + address + " did not receive " + name +
                                " in time; check the zone's replication");
}

base::Task<> Challenges::publish(std::string host, std::string value) {
  const Zone zone = zoneFor(host);
  const std::string name = challengeName(host);
  co_await setValue(zone, name, value, true);
  const base::Time deadline = loop_.now() + propagationLimit;
  const std::set<std::string> servers = co_await nameServersOf(zone);
  bool isConfirmed = false;
  for (const std::string& each : servers) {
    const bool hasValue = co_await awaitValue(each, name, value, deadline);
    isConfirmed |= hasValue;
  }
  if (!isConfirmed) co_await base::sleepFor(loop_, blindWait);
}

base::Task<> Challenges::withdraw(std::string host, std::string value) {
  co_await setValue(zoneFor(host), challengeName(host), std::move(value), false);
}

}  // namespace zones
