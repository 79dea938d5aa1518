#include "labels/protection_labels.h"

#include "base/json.h"
#include "labels/quantity.h"
#include "labels/text.h"

namespace labels {

docker::Protection protectionOf(const Labels& labels) {
  return docker::requestedProtection([&](const char* key) {
    auto found = labels.find(key);
    return found != labels.end() && parseBoolean(trimmed(found->second)) == true;
  });
}

docker::Protection protectionOf(const rapidjson::Value& object) {
  const rapidjson::Value* labels = base::member(object, "Labels");
  return docker::requestedProtection([&](const char* key) {
    return labels && parseBoolean(trimmed(base::text(*labels, key))) == true;
  });
}

std::string protectionFault(const rapidjson::Value& object) {
  const rapidjson::Value* labels = base::member(object, "Labels");
  for (const char* key : {docker::lockLabel, docker::systemLabel}) {
    if (labels && base::member(*labels, key) && !parseBoolean(trimmed(base::text(*labels, key))))
      return std::string("label ") + key + " must be true or false";
  }
  return {};
}

}  // namespace labels
