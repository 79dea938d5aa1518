#include "ingress/routing/weights.h"

#include "base/json.h"
#include "labels/routes.h"
#include "labels/text.h"

namespace ingress {

base::Result<Weights> withChanges(Weights weights, const api::WeightChanges& changes) {
  constexpr size_t maxWeights = 1'000, maxNameSize = 255;
  for (const auto& [name, weight] : changes) {
    if (name.empty() || name.size() > maxNameSize)
      return base::Status::failed("a name must have 1 to 255 characters");
    if (!weight) {
      weights.erase(name);
    } else if (*weight <= labels::maxWeight) {
      weights[name] = *weight;
    } else {
      return base::Status::failed("the weight of " + labels::shown(name) +
                                  " must be a number from 0 to 256, or null");
    }
  }
  if (weights.size() > maxWeights)
    return base::Status::failed("at most 1000 names can have a weight; set unused weights to null");
  return weights;
}

std::string encode(const Weights& weights) {
  base::JsonWriter json;
  json.object();
  for (const auto& [name, weight] : weights) json.member(name, weight);
  return json.endObject().text();
}

Weights decodeWeights(std::string_view json) {
  base::Result<Weights> read =
      withChanges({}, base::decodeJson<api::WeightChanges>(base::parseJson(json)));
  return read.ok() ? read.value() : Weights();
}

}  // namespace ingress
