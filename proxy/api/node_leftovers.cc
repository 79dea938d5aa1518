#include "proxy/api/node_leftovers.h"

#include <algorithm>

#include "base/json.h"
#include "cluster/catalog/network_record.h"
#include "docker/internal_objects.h"
#include "docker/pseudo_image.h"

namespace proxy {
namespace {

constexpr size_t maxNamedLeftovers = 10;

// `nameOf` returns an empty string for an element that does not count.
template <class NameOf>
std::vector<std::string> leftoverNames(const rapidjson::Value& list, NameOf nameOf) {
  std::vector<std::string> names;
  if (!list.IsArray()) return names;
  for (const rapidjson::Value& each : list.GetArray()) {
    std::string name = nameOf(each);
    if (!name.empty() && !docker::isInternalName(name)) names.push_back(std::move(name));
  }
  std::ranges::sort(names);
  return names;
}

std::vector<std::string> leftoverContainers(const EngineLists& lists) {
  return leftoverNames(base::parseJson(lists.containers), [](const rapidjson::Value& each) {
    const std::vector<std::string> names = base::texts(each, "Names");
    if (names.empty()) return std::string(base::text(each, "Id").substr(0, 12));
    return names.front().substr(names.front().starts_with('/') ? 1 : 0);
  });
}

std::vector<std::string> leftoverVolumes(const EngineLists& lists) {
  const rapidjson::Document json = base::parseJson(lists.volumes);
  return leftoverNames(base::child(json, "Volumes"), [](const rapidjson::Value& each) {
    return std::string(base::text(each, "Name"));
  });
}

std::string leftoverImageName(const rapidjson::Value& image) {
  std::vector<std::string> tags = base::texts(image, "RepoTags");
  std::erase(tags, "<none>:<none>");
  if (tags.empty()) return std::string(base::text(image, "Id").substr(0, 19));
  std::erase_if(tags, [](const std::string& tag) {
    return docker::isInternalName(tag) || docker::pseudoImageOf(tag) != docker::PseudoImage::none;
  });
  return tags.empty() ? std::string() : tags.front();
}

// The move removes the parts of overlay networks.
std::string leftoverNetworkName(const rapidjson::Value& network) {
  const std::string name(base::text(network, "Name"));
  const bool isPart =
      base::textMap(network, "Labels").contains(std::string(catalog::networkPartLabel));
  const bool isPredefined =
      name == "bridge" || name == "host" || name == "none" || name == "docker_gwbridge";
  return isPart || isPredefined ? std::string() : name;
}

// API 1.52 replaced the list with a summary.
bool hasBuildCache(const std::string& diskUsage) {
  const rapidjson::Document json = base::parseJson(diskUsage);
  const rapidjson::Value& records = base::child(json, "BuildCache");
  return (records.IsArray() && !records.Empty()) ||
         base::number(base::child(json, "BuildCacheUsage"), "TotalCount") > 0;
}

std::string countedLeftovers(const std::vector<std::string>& names, const std::string& noun) {
  std::string text = std::to_string(names.size()) + " " + noun + (names.size() == 1 ? " (" : "s (");
  for (size_t i = 0; i < std::min(names.size(), maxNamedLeftovers); i++)
    text.append(i == 0 ? "" : ", ").append(names[i]);
  return text + (names.size() > maxNamedLeftovers ? ", ...)" : ")");
}

}  // namespace

bool hasUserData(const EngineLists& lists) {
  return !leftoverContainers(lists).empty() || !leftoverVolumes(lists).empty();
}

std::string leftoversOf(const EngineLists& lists, const std::vector<std::string>& replicas) {
  std::vector<std::string> parts;
  auto add = [&](const std::vector<std::string>& names, const char* noun, const char* lead = "") {
    if (!names.empty()) parts.push_back(lead + countedLeftovers(names, noun));
  };
  add(leftoverContainers(lists), "container");
  add(leftoverVolumes(lists), "volume");
  add(leftoverNames(base::parseJson(lists.images), leftoverImageName), "image");
  add(leftoverNames(base::parseJson(lists.networks), leftoverNetworkName), "network");
  add(replicas, "volume", "replicas or snapshots of ");
  if (hasBuildCache(lists.diskUsage)) parts.emplace_back("build cache");
  std::string text;
  for (size_t i = 0; i < parts.size(); i++)
    text.append(i == 0 ? "" : i + 1 == parts.size() ? " and " : ", ").append(parts[i]);
  return text;
}

}  // namespace proxy
