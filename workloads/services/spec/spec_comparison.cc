#include "workloads/services/spec/spec_comparison.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "docker/image_reference.h"
#include "workloads/services/spec/spec.h"

namespace services {
namespace {

// The Docker CLI sorts some of these lists in every update.
void sortUnorderedLists(rapidjson::Value& container) {
  for (const char* name : {"Mounts", "Ulimits", "Secrets", "Configs", "Env", "Hosts", "Groups"}) {
    if (!container.HasMember(name) || !container[name].IsArray()) continue;
    std::vector<std::pair<std::string, rapidjson::Value>> sorted;
    for (rapidjson::Value& each : container[name].GetArray()) {
      std::string text = textOf(each);
      sorted.emplace_back(std::move(text), std::move(each));
    }
    std::ranges::sort(sorted, {},
                      [](const auto& each) -> const std::string& { return each.first; });
    for (rapidjson::SizeType i = 0; i < sorted.size(); i++)
      container[name][i].Swap(sorted[i].second);
  }
}

}  // namespace

// A client older than API 1.44 writes a spec back without `"NoNewPrivileges": false`.
bool isSameSpec(ServiceSpec one, ServiceSpec other) {
  for (rapidjson::Document* json : {&one.json, &other.json}) {
    const rapidjson::Value& container = part(part(*json, "TaskTemplate"), "ContainerSpec");
    if (base::child(part(container, "Privileges"), "NoNewPrivileges").IsFalse())
      (*json)["TaskTemplate"]["ContainerSpec"]["Privileges"].RemoveMember("NoNewPrivileges");
  }
  return one.json == other.json;
}

// The Docker CLI writes "docker.io/library/nginx" and "nginx" back as "nginx:latest".
ServiceSpec withFamiliarImage(ServiceSpec spec) {
  std::optional<docker::ImageReference> image = docker::parseImageReference(
      base::text(part(part(spec.json, "TaskTemplate"), "ContainerSpec"), "Image"));
  if (!image) return spec;
  if (!image->namesOne()) image->tag = "latest";
  spec.json["TaskTemplate"]["ContainerSpec"]["Image"].SetString(image->familiar().c_str(),
                                                                spec.json.GetAllocator());
  return spec;
}

std::string authoredRevision(const std::string& text) {
  ServiceSpec spec(text);
  if (part(spec.json, "TaskTemplate").HasMember("ContainerSpec")) {
    rapidjson::Value& task = spec.json["TaskTemplate"];
    task.RemoveMember("ForceUpdate");
    if (rapidjson::Value& container = task["ContainerSpec"]; container.IsObject()) {
      container.RemoveMember("Image");
      sortUnorderedLists(container);
    }
  }
  return revisionOf(spec);
}

std::string imageOf(std::string_view spec) {
  return std::string(
      base::text(part(part(base::parseJson(spec), "TaskTemplate"), "ContainerSpec"), "Image"));
}

bool changesTasks(const std::string& before, const std::string& after) {
  return after.find("{{") != std::string::npos || imageOf(before) != imageOf(after) ||
         authoredRevision(before) != authoredRevision(after);
}

}  // namespace services
