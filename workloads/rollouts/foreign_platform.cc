#include "workloads/rollouts/foreign_platform.h"

#include "base/json.h"
#include "docker/image_content.h"

namespace rollouts {
namespace {

// Returns os/architecture.
std::string_view withoutVariant(std::string_view platform) {
  return platform.substr(0, platform.find('/', platform.find('/') + 1));
}

// The containerd store can hold several platforms under one image ID.
std::string platformOfManifest(std::string_view container) {
  const rapidjson::Document json = base::parseJson(container);
  const rapidjson::Value& given =
      base::child(base::child(json, "ImageManifestDescriptor"), "platform");
  std::string platform;
  for (const char* name : {"os", "architecture", "variant"}) {
    const std::string_view part = base::text(given, name);
    if (!part.empty()) platform.append(platform.empty() ? "" : "/").append(part);
  }
  return platform;
}

}  // namespace

std::string foreignPlatform(std::string_view container, std::string_view image,
                            std::string_view node) {
  std::string platform = platformOfManifest(container);
  if (platform.empty() && !docker::isIncompleteImage(image))
    platform = docker::imagePlatform(image);
  const bool isKnown = !node.empty() && platform.contains('/');
  return isKnown && withoutVariant(platform) != withoutVariant(node) ? platform : std::string();
}

}  // namespace rollouts
