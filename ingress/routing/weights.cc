#include "ingress/routing/weights.h"

#include "base/json.h"
#include "labels/routes.h"
#include "labels/text.h"

namespace ingress {

base::Result<Weights> withChanges(Weights weights, std::string_view text) {
  constexpr size_t maxWeights = 1'000, maxNameSize = 255;
  const rapidjson::Document json = base::parseJson(text);
  if (!json.IsObject())
    return base::Status::failed(
        R"(weights must be a JSON object, such as {"blue": 0, "green": 1})");
  for (const auto& each : json.GetObject()) {
    std::string name(base::asText(each.name));
    if (name.empty() || name.size() > maxNameSize)
      return base::Status::failed("a name must have 1 to 255 characters");
    if (each.value.IsNull()) {
      weights.erase(name);
    } else if (each.value.IsUint64() && each.value.GetUint64() <= labels::maxWeight) {
      weights[name] = each.value.GetUint64();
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
  base::Result<Weights> read = withChanges({}, json);
  return read.ok() ? read.value() : Weights();
}

}  // namespace ingress
