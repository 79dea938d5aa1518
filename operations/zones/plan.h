#pragma once

// Compares the wanted names of a zone with its records, and returns the changes. Pure.
// docs/design/external_dns.md has the rules.

#include <functional>

#include "operations/zones/zone.h"
#include "overlay/model/address.h"

namespace zones {

inline constexpr size_t maxNames = 1'000;  // in one zone
// Of each type in one name. So many fit into a UDP response of 1,232 bytes.
inline constexpr size_t maxAddresses = 32;

struct WantedName {
  std::set<std::string> sources;         // such as "service web"
  std::set<overlay::Address> addresses;  // of the live, active nodes that serve it
  bool operator==(const WantedName&) const = default;
};
using WantedNames = std::map<std::string, WantedName>;

// Returns the name of the TXT record that says which cluster owns the name.
std::string ownershipName(const std::string& name);
bool isPrivate(const overlay::Address& address);

struct Plan {
  std::vector<NameEntry> names;
  std::vector<Change> changes;
};

// `owner` is the value of this environment's ownership records. `hasExpired` is called for each
// owned name that is not wanted.
Plan planZone(const Zone& zone, const std::string& owner, const WantedNames& wanted,
              const Listing& listing, const std::function<bool(const std::string&)>& hasExpired);

}  // namespace zones
