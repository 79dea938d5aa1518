#pragma once

// A container that Compose has removed keeps serving under the name NAME.retiring.SHORT-ID until
// its successor is ready. The name is the whole state of such a rollout. Pure.

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_record.h"
#include "docker/container_table.h"
#include "labels/identity.h"

namespace catalog {

inline constexpr std::string_view retiringMark = ".retiring.";

std::string retiringName(std::string_view name, std::string_view id);
// Returns the former name of the container with this ID, or nothing if it is not retiring.
std::optional<std::string> parseRetiringName(std::string_view name, std::string_view id);
bool isRetiring(std::string_view id, const ContainerFacts& facts);

// An engine resolves the name of each running container, ready or not. A successor that is not
// ready therefore has the name NAME.starting.SHORT-ID there. Its facts have the name NAME.
std::string startingName(std::string_view name, std::string_view id);
std::optional<std::string> parseStartingName(std::string_view name, std::string_view id);

// Returns the IDs of the containers of one engine that get no traffic yet, because their
// predecessor still serves. `stopping` are the containers that are being withdrawn.
std::set<std::string> heldSuccessors(const std::vector<docker::ContainerTable::Plain>& listed,
                                     const std::multiset<std::string>& stopping);

inline labels::Labels labelMapOf(const ContainerFacts& facts) {
  return {facts.labels.begin(), facts.labels.end()};
}

}  // namespace catalog
