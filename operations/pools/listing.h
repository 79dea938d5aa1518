#pragma once

// Reads a provider's response to `list`. Pure.

#include <set>

#include "operations/pools/pool.h"

namespace pools {

struct Listing {
  std::set<std::string> terminated;  // instances of the pool
  std::vector<std::string> strays;   // live instances that the pool does not have
};

// `pool` is the pool as it was when the provider was called. Only an explicit status counts as
// terminated, and only if no live entry has the same name. Returns nothing for an invalid response.
std::optional<Listing> readListing(const Pool& pool, const rapidjson::Value& response);

// Returns a member of a provider's response, or an empty string unless it is one short line.
std::string shortText(const rapidjson::Value& object, const char* name);

}  // namespace pools
