#include "operations/zones/plan.h"

#include <algorithm>

#include "labels/external_dns.h"

namespace zones {
namespace {

// Many services accept * only as the first label.
constexpr std::string_view ownershipPrefix = "_drover.", wildcardLabel = "_wildcard";

// The records of one name.
struct Existing {
  RecordSets addresses;  // A, AAAA and CNAME
  RecordSets ownership;
  bool hasOtherTypes = false, isOwned = false;
};

Existing existingOf(const Listing& listing, const std::string& name, const std::string& owner) {
  Existing existing;
  if (const auto found = listing.find(name); found != listing.end()) {
    for (const RecordSet& each : found->second) {
      const bool isAddress = each.type == "A" || each.type == "AAAA" || each.type == "CNAME";
      if (isAddress) existing.addresses.push_back(each);
      existing.hasOtherTypes |= !isAddress;
    }
  }
  std::ranges::sort(existing.addresses, {}, &RecordSet::type);
  if (const auto found = listing.find(ownershipName(name)); found != listing.end())
    existing.ownership = found->second;
  const auto isForeign = [](const RecordSet& each) { return each.values.contains(foreignValue); };
  existing.isOwned = existing.ownership.size() == 1 && existing.ownership[0].type == "TXT" &&
                     existing.ownership[0].values == std::set{owner} &&
                     std::ranges::none_of(existing.addresses, isForeign);
  return existing;
}

std::set<std::string> ownedNames(const Zone& zone, const Listing& listing,
                                 const std::string& owner) {
  std::set<std::string> names;
  for (const auto& each : listing) {
    if (!each.first.starts_with(ownershipPrefix)) continue;
    std::string name = each.first.substr(ownershipPrefix.size());
    if (name.starts_with(wildcardLabel)) name.replace(0, wildcardLabel.size(), "*");
    if (isInZone(name, zone.name) && labels::parseDnsName(name) == name &&
        existingOf(listing, name, owner).isOwned)
      names.insert(std::move(name));
  }
  return names;
}

// Each name gets its own selection, which changes little when a node comes or goes.
void limitAddresses(RecordSet& set) {
  if (set.values.size() <= maxAddresses) return;
  std::multimap<size_t, std::string> byHash;
  for (const std::string& each : set.values)
    byHash.emplace(std::hash<std::string>()(each + set.name), each);
  set.values.clear();
  for (auto each = byHash.begin(); set.values.size() < maxAddresses; ++each)
    set.values.insert(each->second);
}

RecordSets recordsFor(const Zone& zone, const std::string& name, const WantedName& wanted) {
  if (!zone.target.empty() && name != zone.name && name != zone.target)
    return {{name, "CNAME", zone.ttl, {zone.target}}};
  if (!zone.target.empty() && name == zone.name) return {};
  Listing records;
  for (const overlay::Address& each : wanted.addresses) {
    if (zone.isPrivate || !isPrivate(each))
      add(records, {name, each.bits == 32 ? "A" : "AAAA", zone.ttl, {each.text()}});
  }
  for (RecordSet& each : records[name]) limitAddresses(each);
  return records[name];
}

std::string whyNoRecords(const Zone& zone, const std::string& name, const WantedName& wanted) {
  if (!zone.target.empty() && name == zone.name)
    return "the apex of a zone cannot be a CNAME; create an alias record at your DNS service";
  if (wanted.addresses.empty())
    return "no live, active node with an address serves it; check \"docker node ls\" and the node "
           "label io.drover.public-ip";
  return "its nodes have only private addresses; set the node label io.drover.public-ip, or add or "
         "update the zone with --private";
}

bool isDelegated(const Zone& zone, const Listing& listing, std::string name) {
  for (; name.size() > zone.name.size(); name.erase(0, name.find('.') + 1)) {
    const auto found = listing.find(name);
    if (found != listing.end() && std::ranges::contains(found->second, "NS", &RecordSet::type))
      return true;
  }
  return false;
}

std::string conflictOf(const NameEntry& entry, const Existing& existing) {
  if (!existing.isOwned && !existing.ownership.empty())
    return "another cluster, environment or program owns it; to take it over, delete its records "
           "and " +
           ownershipName(entry.name);
  if (!existing.isOwned && !existing.addresses.empty())
    return "it has a record of type " + existing.addresses[0].type +
           " that drover did not create; delete that, or use another name";
  if (existing.hasOtherTypes && !entry.records.empty() && entry.records[0].type == "CNAME")
    return "a CNAME cannot stand beside its other records; delete those, or use another name";
  return {};
}

bool isUpToDate(const RecordSet& existing, const RecordSet& wanted) {
  return existing.type == wanted.type && existing.values == wanted.values && !existing.isOutdated &&
         (existing.ttl == 0 || existing.ttl == wanted.ttl);
}

RecordSets concatenated(RecordSets first, const RecordSets& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

// The status is one cluster object of at most 1 MiB. Names and states need up to 650 KB of it.
void limitDetails(std::vector<NameEntry>& names) {
  constexpr size_t maxDetailBytes = 350'000;
  size_t bytes = 0;
  for (NameEntry& each : names) {
    if (bytes <= maxDetailBytes) bytes += namesJson({each}).size();
    if (bytes > maxDetailBytes) each = {each.name, each.state, "too many names for details"};
  }
}

}  // namespace

std::string ownershipName(const std::string& name) {
  std::string result(ownershipPrefix);
  return name.starts_with('*') ? result.append(wildcardLabel).append(name, 1) : result.append(name);
}

bool isPrivate(const overlay::Address& address) {
  constexpr std::string_view subnets[] = {"0.0.0.0/8",      "10.0.0.0/8",     "100.64.0.0/10",
                                          "127.0.0.0/8",    "169.254.0.0/16", "172.16.0.0/12",
                                          "192.168.0.0/16", "198.18.0.0/15",  "::/127",
                                          "fc00::/7",       "fe80::/10"};
  return std::ranges::any_of(subnets, [&address](std::string_view each) {
    const std::optional<overlay::Subnet> subnet = overlay::Subnet::parse(each);
    return subnet && subnet->contains(address);
  });
}

Plan planZone(const Zone& zone, const std::string& owner, const WantedNames& wanted,
              const Listing& listing, const std::function<bool(const std::string&)>& hasExpired) {
  Plan plan;
  const std::set<std::string> owned = ownedNames(zone, listing, owner);
  size_t count = owned.size();
  for (const auto& [name, each] : wanted) {
    const Existing existing = existingOf(listing, name, owner);
    NameEntry entry{name, "published", "", each.sources, recordsFor(zone, name, each)};
    std::string conflict = isDelegated(zone, listing, name)
                               ? "it is delegated to other name servers; add that zone too"
                               : conflictOf(entry, existing);
    if (!conflict.empty()) {
      entry = {name, "conflict", std::move(conflict), each.sources};
    } else if (entry.records.empty()) {
      entry = {name, existing.addresses.empty() ? "withheld" : "published",
               whyNoRecords(zone, name, each), each.sources, existing.addresses};
      if (!entry.records.empty()) entry.message.insert(0, "its last records are kept: ");
    } else if (!existing.isOwned && count++ >= maxNames) {
      entry = {name, "withheld", "a zone can have at most 1000 names; use a wildcard",
               each.sources};
    } else if (!std::ranges::equal(existing.addresses, entry.records, isUpToDate)) {
      entry.state = "pending";
      RecordSets ownership = existing.ownership;
      if (!existing.isOwned) ownership = {{ownershipName(name), "TXT", zone.ttl, {owner}}};
      plan.changes.push_back({concatenated(existing.ownership, existing.addresses),
                              concatenated(ownership, entry.records)});
    }
    if (existing.isOwned || entry.state == "pending" || plan.names.size() < maxNames)
      plan.names.push_back(std::move(entry));
  }
  for (const std::string& name : owned) {
    if (wanted.contains(name)) continue;
    const Existing existing = existingOf(listing, name, owner);
    plan.names.push_back({name,
                          "expiring",
                          "it is deleted five minutes after its last use",
                          {},
                          existing.addresses});
    if (hasExpired(name))
      plan.changes.push_back({concatenated(existing.ownership, existing.addresses), {}});
  }
  limitDetails(plan.names);
  return plan;
}

}  // namespace zones
