#include "proxy/merge/merge_usage.h"

#include <algorithm>

#include "docker/filtered_query.h"
#include "proxy/merge/merge_containers.h"
#include "proxy/merge/merge_lists.h"

namespace proxy {
namespace {

std::vector<docker::JsonObject> parseAll(std::span<const catalog::NodeAnswer> answers) {
  std::vector<docker::JsonObject> objects;
  for (const catalog::NodeAnswer& node : answers)
    objects.push_back(catalog::objectOf(node, node.body, "its response"));
  return objects;
}

std::vector<NodeElement> elementsNamed(std::span<const catalog::NodeAnswer> answers,
                                       const std::vector<docker::JsonObject>& objects,
                                       std::string_view name) {
  std::vector<NodeElement> all;
  for (size_t i = 0; i < answers.size(); i++) {
    for (std::string_view json : catalog::elementsOf(answers[i], objects[i].find(name), name))
      all.push_back({&answers[i], json});
  }
  return all;
}

std::vector<std::string_view> texts(const std::vector<NodeElement>& elements) {
  std::vector<std::string_view> all;
  all.reserve(elements.size());
  for (const NodeElement& each : elements) all.push_back(each.json);
  return all;
}

constexpr std::string_view noDiskUsage =
    R"({"LayersSize":0,"Images":[],"Containers":[],"Volumes":[],"BuildCache":[],"BuilderSize":0})"
    "\n";

// As an engine says that it removed nothing.
std::string nothingPruned(std::string_view what) {
  std::string size = what == "networks" ? "" : ",\"SpaceReclaimed\":0";
  std::string name = what == "containers" ? "Containers"
                     : what == "images"   ? "Images"
                     : what == "networks" ? "Networks"
                     : what == "volumes"  ? "Volumes"
                                          : "Caches";
  return "{\"" + name + "Deleted\":null" + size + "}\n";
}

// A size that an engine does not tell stays away.
void setSum(std::span<const catalog::NodeAnswer> answers, std::vector<docker::JsonObject>& objects,
            std::string_view name) {
  int64_t total = 0;
  bool told = false;
  for (size_t i = 0; i < answers.size(); i++) {
    std::string_view json = objects[i].find(name);
    told = told || !json.empty();
    total = catalog::saturatedSum(total, catalog::numberOf(answers[i], json, name));
  }
  if (told) objects.front().set(name, std::to_string(total));
}

std::string containersOf(std::span<const catalog::NodeAnswer> answers,
                         const std::vector<docker::JsonObject>& objects, std::string_view name) {
  std::vector<catalog::NodeAnswer> lists;
  for (size_t i = 0; i < answers.size(); i++) {
    std::string_view list = objects[i].find(name);
    lists.push_back(answers[i]);
    lists.back().body = list.empty() ? "null" : list;
  }
  std::string merged = mergeContainers({}, lists, {}, {.asked = "", .rewrite = false});
  merged.pop_back();  // the line's end
  return merged;
}

// Counts the images of a merged list, and those that containers use.
void setImageCounts(docker::JsonObject& usage, std::string_view images) {
  const std::vector<std::string_view> all =
      docker::jsonElements(images).value_or(std::vector<std::string_view>());
  if (all.empty()) return;
  auto active = std::count_if(all.begin(), all.end(), [](std::string_view each) {
    return docker::wholeNumber(docker::JsonObject::parse(each)->find("Containers")) > 0;
  });
  usage.set("TotalCount", std::to_string(all.size()));
  usage.set("ActiveCount", std::to_string(active));
}

// Merges the lists called `name` in `objects` as the legacy member `kind` is merged. Returns an
// empty string if they have no elements.
std::string mergedItems(std::span<const catalog::NodeAnswer> answers,
                        const std::vector<docker::JsonObject>& objects, std::string_view name,
                        std::string_view kind) {
  const std::vector<NodeElement> elements = elementsNamed(answers, objects, name);
  if (elements.empty()) return {};
  if (kind == "Images") return unitedImages(elements);
  if (kind == "Containers") return containersOf(answers, objects, name);
  if (kind != "Volumes") return docker::jsonList(texts(elements));
  std::vector<std::string> volumes = unitedVolumes(elements);
  return docker::jsonList({volumes.begin(), volumes.end()});
}

// Merges one of the usage members of API 1.52. `legacyItems` is the merged legacy list, if any.
void mergeUsage(std::span<const catalog::NodeAnswer> answers,
                std::vector<docker::JsonObject>& objects, std::string_view name,
                std::string_view kind, std::string_view legacyItems) {
  std::vector<docker::JsonObject> usages;
  bool isPresent = false;
  for (size_t i = 0; i < answers.size(); i++) {
    std::string_view json = objects[i].find(name);
    const bool isGiven = !json.empty() && json != "null";
    isPresent = isPresent || isGiven;
    usages.push_back(catalog::objectOf(answers[i], isGiven ? json : "{}", name));
  }
  if (!isPresent) return;
  for (std::string_view sum : {"ActiveCount", "Reclaimable", "TotalCount", "TotalSize"})
    setSum(answers, usages, sum);
  const std::string items = mergedItems(answers, usages, "Items", kind);
  if (!items.empty()) usages.front().set("Items", items);
  if (kind == "Images") setImageCounts(usages.front(), items.empty() ? legacyItems : items);
  objects.front().set(name, usages.front().text());
}

}  // namespace

std::string mergeDiskUsage(std::span<const catalog::NodeAnswer> answers) {
  if (answers.empty()) return std::string(noDiskUsage);
  std::vector<docker::JsonObject> objects = parseAll(answers);
  setSum(answers, objects, "LayersSize");
  setSum(answers, objects, "BuilderSize");
  constexpr std::pair<std::string_view, std::string_view> kinds[] = {
      {"Images", "ImageUsage"},
      {"Containers", "ContainerUsage"},
      {"Volumes", "VolumeUsage"},
      {"BuildCache", "BuildCacheUsage"}};
  for (const auto& [kind, usage] : kinds) {
    std::string items = mergedItems(answers, objects, kind, kind);
    mergeUsage(answers, objects, usage, kind, items);
    if (!items.empty()) objects.front().set(kind, std::move(items));
  }
  return objects.front().text();
}

std::string mergePrune(std::span<const catalog::NodeAnswer> answers, std::string_view what) {
  if (answers.empty()) return nothingPruned(what);
  std::vector<docker::JsonObject> objects = parseAll(answers);
  setSum(answers, objects, "SpaceReclaimed");
  docker::JsonObject& first = objects.front();
  for (std::string_view name : {"ContainersDeleted", "ImagesDeleted", "NetworksDeleted",
                                "VolumesDeleted", "CachesDeleted"}) {
    std::vector<NodeElement> deleted = elementsNamed(answers, objects, name);
    bool once = name == "ImagesDeleted" || name == "NetworksDeleted";
    if (!deleted.empty()) first.set(name, catalog::unitedList("", texts(deleted), once));
  }
  return first.text();
}

std::string mergeImageDelete(std::span<const catalog::NodeAnswer> answers) {
  std::vector<std::string_view> all;
  for (const catalog::NodeAnswer& node : answers) {
    for (std::string_view each : catalog::listOf(node)) all.push_back(each);
  }
  return catalog::unitedList("[]", all, true) + "\n";
}

}  // namespace proxy
