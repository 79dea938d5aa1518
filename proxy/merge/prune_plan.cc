#include "proxy/merge/prune_plan.h"

#include <algorithm>

#include "base/duration.h"
#include "base/json.h"
#include "cluster/catalog/moving_name.h"
#include "cluster/catalog/network_record.h"
#include "docker/internal_objects.h"
#include "docker/short_id.h"
#include "docker/version.h"
#include "labels/protection_labels.h"
#include "labels/quantity.h"
#include "workloads/services/spec/task.h"

namespace proxy {
namespace {

bool passesPruneLabels(const std::map<std::string, std::string>& given, const PruneRules& rules) {
  auto matches = [&](const std::string& filter) {
    const size_t equals = filter.find('=');
    const auto found = given.find(filter.substr(0, equals));
    return found != given.end() &&
           (equals == filter.npos || found->second == filter.substr(equals + 1));
  };
  return std::ranges::all_of(rules.required, matches) &&
         (rules.excluded.empty() || !std::ranges::all_of(rules.excluded, matches));
}

}  // namespace

base::Result<PruneRules> pruneRules(const docker::FilteredQuery& query, std::string_view kind,
                                    std::string_view apiVersion, int64_t now) {
  PruneRules rules;
  rules.takesNamedVolumes = docker::isOlderVersion(apiVersion, "1.42");
  for (const docker::ListFilter& filter : query.filters) {
    if (filter.values.empty()) continue;
    const std::string& value = filter.values.front();
    const bool isSingle = filter.values.size() == 1;
    const std::optional<int64_t> until = base::parseTime(value, now);
    if (filter.name == "label") {
      rules.required = filter.values;
    } else if (filter.name == "label!") {
      rules.excluded = filter.values;
    } else if (filter.name == "until" && kind != "volumes" && isSingle && until) {
      rules.until = *until;
    } else if (filter.name == "all" && kind == "volumes" && isSingle &&
               labels::parseBoolean(value)) {
      rules.takesNamedVolumes = rules.takesNamedVolumes || *labels::parseBoolean(value);
    } else if (filter.name == "dangling" && kind == "images" && isSingle &&
               labels::parseBoolean(value)) {
      rules.takesTaggedImages = !*labels::parseBoolean(value);
    } else {
      return base::Status::failed("invalid filter '" + filter.name + "=" + value + "'");
    }
  }
  return rules;
}

std::vector<Prunable> prunableContainers(std::string_view list, const PruneRules& rules) {
  std::vector<Prunable> found;
  const rapidjson::Document json = base::parseJson(list);
  if (!json.IsArray()) return found;
  // A container is stopped for its replacement, and runs again if that fails.
  std::set<std::string, std::less<>> replacing;
  for (const rapidjson::Value& each : json.GetArray()) {
    for (const std::string& name : base::texts(each, "Names")) {
      if (const auto moving = catalog::parseMovingName(name))
        replacing.insert({moving->shortId, std::string(docker::shortId(base::text(each, "Id")))});
    }
  }
  for (const rapidjson::Value& each : json.GetArray()) {
    if (replacing.contains(docker::shortId(base::text(each, "Id")))) continue;
    const std::string_view state = base::text(each, "State");
    std::map<std::string, std::string> given = base::textMap(each, "Labels");
    const bool isCandidate = (state == "created" || state == "exited" || state == "dead") &&
                             static_cast<int64_t>(base::number(each, "Created")) <= rules.until &&
                             passesPruneLabels(given, rules) &&
                             !rules.keptTasks.contains(given[std::string(services::label::taskId)]);
    if (isCandidate && docker::markedProtection(given[docker::protectionMarkLabel],
                                                rules.clusterId) == docker::Protection::none)
      found.push_back({std::string(base::text(each, "Id")), base::number(each, "SizeRw")});
  }
  return found;
}

std::vector<Prunable> prunableVolumes(std::string_view usage, const PruneRules& rules) {
  std::vector<Prunable> found;
  const rapidjson::Document json = base::parseJson(usage);
  const rapidjson::Value* volumes = base::member(json, "Volumes");
  // API 1.52 moved the list.
  if (const rapidjson::Value* moved = base::member(json, "VolumeUsage"); moved && !volumes)
    volumes = base::member(*moved, "Items");
  if (!volumes || !volumes->IsArray()) return found;
  for (const rapidjson::Value& each : volumes->GetArray()) {
    const std::map<std::string, std::string> given = base::textMap(each, "Labels");
    const rapidjson::Value* data = base::member(each, "UsageData");
    const bool isCandidate =
        base::text(each, "Driver") == "local" && base::textMap(each, "Options").empty() && data &&
        base::number(*data, "RefCount") == 0 && passesPruneLabels(given, rules) &&
        (rules.takesNamedVolumes || given.contains("com.docker.volume.anonymous"));
    if (isCandidate && labels::protectionOf(each) == docker::Protection::none &&
        !rules.keptVolumes.contains(std::string(base::text(each, "Name"))))
      found.push_back({std::string(base::text(each, "Name")), base::number(*data, "Size")});
  }
  return found;
}

std::vector<PrunableImage> prunableImages(std::string_view list, const PruneRules& rules) {
  std::vector<PrunableImage> found;
  const rapidjson::Document json = base::parseJson(list);
  for (const rapidjson::Value& each : base::elements(json)) {
    const uint64_t size = base::number(each, "Size");
    PrunableImage image{{std::string(base::text(each, "Id")),
                         size - std::min(size, base::number(each, "SharedSize"))},
                        base::texts(each, "RepoTags")};
    std::erase_if(image.tags, [](const std::string& tag) {
      return tag.starts_with("<none>") || tag.contains('@');
    });
    if ((image.tags.empty() || rules.takesTaggedImages) && !rules.keptImages.contains(image.id) &&
        static_cast<int64_t>(base::number(each, "Created")) <= rules.until &&
        passesPruneLabels(base::textMap(each, "Labels"), rules) &&
        std::ranges::none_of(image.tags, docker::isInternalName))
      found.push_back(std::move(image));
  }
  return found;
}

std::map<std::string, std::string> prunableNetworks(std::string_view list,
                                                    const PruneRules& rules) {
  std::map<std::string, std::string> found;
  const rapidjson::Document json = base::parseJson(list);
  for (const rapidjson::Value& each : base::elements(json)) {
    const std::map<std::string, std::string> given = base::textMap(each, "Labels");
    const std::string_view name = base::text(each, "Name");
    const int64_t created =
        base::parseTime(std::string(base::text(each, "Created")), 0).value_or(INT64_MAX);
    if (name != "bridge" && name != "host" && name != "none" && created <= rules.until &&
        !base::isTrue(each, "ConfigOnly") &&
        !given.contains(std::string(catalog::networkPartLabel)) && passesPruneLabels(given, rules))
      found.emplace(base::text(each, "Id"), name);
  }
  return found;
}

}  // namespace proxy
