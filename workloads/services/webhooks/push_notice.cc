#include "workloads/services/webhooks/push_notice.h"

#include <algorithm>
#include <cctype>
#include <string>

#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

using docker::ImageReference;
using rapidjson::Value;

void add(std::string name, std::string_view tag, std::vector<ImageReference>& images) {
  // GitHub has users' names as they write them, which no image has.
  std::transform(name.begin(), name.end(), name.begin(),
                 [](unsigned char each) { return static_cast<char>(std::tolower(each)); });
  std::optional<ImageReference> image = docker::parseImageReference(name);
  if (!image || tag.empty()) return;
  image->tag = tag;
  image->digest.clear();
  images.push_back(std::move(*image));
}

// Its list of events has pulls, too, and of a push each layer.
void addEvents(const Value& message, std::vector<ImageReference>& images) {
  each(message, "events", [&](const Value& event) {
    const Value& target = part(event, "target");
    std::string name(base::text(part(event, "request"), "host"));
    name.append(name.empty() ? "" : "/").append(base::text(target, "repository"));
    if (base::text(event, "action") == "push") add(name, base::text(target, "tag"), images);
  });
}

// "ghcr.io/Owner/app:1", and with nothing behind the colon for what has no tag.
void addPackage(const Value& package, std::vector<ImageReference>& images) {
  std::string_view url = base::text(part(package, "package_version"), "package_url");
  size_t colon = url.rfind(':');
  if (colon != url.npos) add(std::string(url.substr(0, colon)), url.substr(colon + 1), images);
}

// Once its tags were an object, whose members' names they are.
void addQuays(const Value& message, std::vector<ImageReference>& images) {
  std::string name(base::text(message, "docker_url"));
  for (const std::string& tag : base::texts(message, "updated_tags")) add(name, tag, images);
  for (const auto& tag : part(message, "updated_tags").GetObject())
    add(name, base::asText(tag.name), images);
}

}  // namespace

std::optional<std::vector<ImageReference>> pushedImages(std::string_view text) {
  const rapidjson::Document message = base::parseJson(text);
  auto has = [&](const char* name) { return base::member(message, name) != nullptr; };
  std::vector<ImageReference> images;
  if (has("events")) {
    addEvents(message, images);
  } else if (has("push_data")) {
    add(std::string(base::text(part(message, "repository"), "repo_name")),
        base::text(part(message, "push_data"), "tag"), images);
  } else if (has("package") || has("registry_package")) {
    addPackage(part(message, has("package") ? "package" : "registry_package"), images);
  } else if (has("updated_tags")) {
    addQuays(message, images);
  } else {
    return std::nullopt;
  }
  return images;
}

}  // namespace services
