#include "docker/image_content.h"

#include <algorithm>
#include <initializer_list>

#include "base/digest.h"
#include "base/json.h"
#include "docker/status_text.h"

namespace docker {
namespace {

// Engines differ in whether they omit an empty member.
void copyUnlessEmpty(base::JsonWriter& json, const rapidjson::Value* from,
                     std::initializer_list<const char*> names) {
  for (const char* name : names) {
    const rapidjson::Value* value = from ? base::member(*from, name) : nullptr;
    bool isEmpty = !value || value->IsNull() || (value->IsArray() && value->Empty()) ||
                   (value->IsObject() && value->ObjectEmpty()) ||
                   (value->IsString() && value->GetStringLength() == 0);
    if (!isEmpty) json.member(name, *value);
  }
}

}  // namespace

bool isIncompleteImage(std::string_view inspection) {
  const rapidjson::Document image = base::parseJson(inspection);
  const rapidjson::Value* rootFs = base::member(image, "RootFS");
  return rootFs && !base::member(*rootFs, "Layers") && base::text(*rootFs, "Type").empty();
}

std::string imageContent(std::string_view inspection) {
  constexpr size_t hashDigits = 32;
  const rapidjson::Document image = base::parseJson(inspection);
  const rapidjson::Value* rootFs = base::member(image, "RootFS");
  if (!rootFs || isIncompleteImage(inspection)) return {};
  const rapidjson::Value* config = base::member(image, "Config");
  base::JsonWriter json;
  json.object().member("Created", std::max<int64_t>(parseTime(base::text(image, "Created")), 0));
  copyUnlessEmpty(json, &image, {"Os", "Architecture", "Author"});
  copyUnlessEmpty(json, rootFs, {"Layers"});
  copyUnlessEmpty(json, config,
                  {"Cmd", "Entrypoint", "Env", "ExposedPorts", "Labels", "OnBuild", "Shell",
                   "StopSignal", "User", "Volumes", "WorkingDir"});
  copyUnlessEmpty(json, config ? base::member(*config, "Healthcheck") : nullptr,
                  {"Test", "Interval", "Timeout", "StartPeriod", "Retries"});
  return base::sha256(json.endObject().text()).substr(0, hashDigits);
}

std::vector<std::string> imageLayers(std::string_view inspection) {
  return base::texts(base::child(base::parseJson(inspection), "RootFS"), "Layers");
}

std::string imagePlatform(std::string_view inspection) {
  if (isIncompleteImage(inspection)) return std::string(incompleteImagePlatform);
  const rapidjson::Document image = base::parseJson(inspection);
  std::string platform;
  for (const char* name : {"Os", "Architecture", "Variant"}) {
    std::string_view value = base::text(image, name);
    if (value.empty()) break;
    platform.append(platform.empty() ? "" : "/").append(value);
  }
  return platform;
}

}  // namespace docker
