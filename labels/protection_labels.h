#pragma once

// Reads the labels that lock an object (docker/protection.h).

#include <rapidjson/document.h>

#include "docker/protection.h"
#include "labels/policy.h"

namespace labels {

docker::Protection protectionOf(const Labels& labels);
// The same for the member Labels of a JSON object.
docker::Protection protectionOf(const rapidjson::Value& object);

// Returns an error if one of these labels of a service or volume is not a boolean, and otherwise an
// empty string.
std::string protectionFault(const rapidjson::Value& object);

}  // namespace labels
