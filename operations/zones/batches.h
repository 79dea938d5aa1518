#pragma once

// Splits the changes of a zone into requests, so that a name that the provider refuses does not
// hold up the others. Pure.

#include "operations/zones/records.h"

namespace zones {

using Batch = std::vector<Change>;
using Refusals = std::map<std::string, uint64_t>;  // failed requests in a row, by name

const std::string& changedName(const Change& change);

// Returns changes of existing names first, then new names, and last each refused name alone.
std::vector<Batch> batchesOf(std::vector<Change> changes, const Refusals& refusals);

}  // namespace zones
