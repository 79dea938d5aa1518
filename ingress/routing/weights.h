#pragma once

// Weights that clients have given to containers, in the place of those of their labels: one object
// of the cluster, so that several change at once. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/status.h"
#include "clients/api/network.h"
#include "cluster/catalog/object_kind.h"

namespace ingress {

// By the name of a container, or by PROJECT/SERVICE: both outlast its id.
using Weights = std::map<std::string, uint64_t, std::less<>>;

// With the changes in `json`, as {"blue": 0, "green": 1, "old": null}; null removes a name. Fails
// with what a client has to change.
base::Result<Weights> withChanges(Weights weights, const api::WeightChanges& changes);

std::string encode(const Weights& weights);
// None for what makes no sense.
Weights decodeWeights(std::string_view json);

inline constexpr catalog::ObjectKind<Weights> weightsKind{
    "balance-weights",
    [](std::string_view, const auto& stored) { return std::optional(decodeWeights(stored.value)); },
    encode};

}  // namespace ingress
