#pragma once

// Hides retiring containers (cluster/catalog/retiring_name.h) from Compose, which has removed them
// and would otherwise see two containers with one number. Pure.

#include <string>

#include "docker/filtered_query.h"
#include "docker/merge_json.h"

namespace proxy {

// Returns whether the query of a list or of events filters by one of Compose's labels.
bool hidesRetiring(const docker::FilteredQuery& query);
bool isRetiringEntry(const docker::JsonObject& entry);
// Returns the short ID of the container whose place this one is to take, or an empty string.
// Compose does not see such a successor beside that container either.
std::string predecessorOf(const docker::JsonObject& entry);
// `lines` has one event on each line.
std::string withoutRetiringEvents(std::string lines);

}  // namespace proxy
