#include "cluster/catalog/local_containers.h"

#include "base/json.h"
#include "cluster/catalog/container_names.h"
#include "cluster/catalog/container_record.h"
#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/merge_json.h"

namespace catalog {
namespace {

uint64_t saturated(uint64_t a, uint64_t b) {
  uint64_t sum = a + b;
  return sum < a ? UINT64_MAX : sum;
}

// The members of the record that count runs. A short run leaves no trace in the engine's list.
std::string runsIn(std::string_view inspection) {
  const std::optional<docker::JsonObject> all = docker::JsonObject::parse(inspection);
  if (!all) return "";
  const int64_t count = docker::wholeNumber(all->find("RestartCount")).value_or(0);
  const rapidjson::Document state = base::parseJson(all->find("State"));
  const int64_t exit = docker::parseTime(base::text(state, "FinishedAt"));
  return joined(count > 0 ? "{\"RestartCount\":" + std::to_string(count) + "}" : "",
                exit > 0 ? "{\"LastExit\":" + std::to_string(exit) + "}" : "");
}

}  // namespace

void LocalContainers::clear() {
  known_.clear();
  specs_.clear();
}

std::optional<LocalContainers::Told> LocalContainers::read(std::string_view id,
                                                           std::string_view json) {
  std::optional<ResourceRequest> reserves = reservesOf(json);
  if (!reserves) return std::nullopt;
  Told told{joined(encode(*reserves), encode(namesOf(id, json))), reserves->nanoCpus,
            reserves->memory, specOf(id, json)};
  told.own = joined(std::move(told.own), runsIn(json));
  if (told.spec && told.spec->size() > maxSpecSize) told.spec->clear();
  return told;
}

void LocalContainers::inspected(const std::string& id, Told told, bool isOld) {
  known_[id] = {std::move(told.own), told.nanoCpus, told.memory, isOld};
  if (told.spec) specs_[id] = std::move(*told.spec);
}

void LocalContainers::setStopping(const std::string& id, bool isStopping) {
  if (isStopping) {
    stopping_.insert(id);
  } else if (auto known = stopping_.find(id); known != stopping_.end()) {
    stopping_.erase(known);
  }
}

void LocalContainers::event(std::string_view json) {
  // Most need no parsing, and may have megabytes of labels.
  auto has = [json](std::string_view word) { return json.find(word) != json.npos; };
  if (!has("update") && !has("rename") && !has("network")) return;
  rapidjson::Document event = base::parseJson(json);
  std::string_view type = base::text(event, "Type");
  std::string_view action = base::text(event, "Action");
  const rapidjson::Value* actor = base::member(event, "Actor");
  if (!actor) return;
  std::string_view id;
  if (type == "container" && (action == "update" || action == "rename"))
    id = base::text(*actor, "ID");
  if (type == "network") {
    const rapidjson::Value* attributes = base::member(*actor, "Attributes");
    if (attributes) id = base::text(*attributes, "container");
  }
  if (!id.empty()) events_++;
  if (auto known = known_.find(id); known != known_.end()) known->second.doubtful = true;
}

std::vector<std::string> LocalContainers::unknown(
    const std::vector<docker::ContainerTable::Plain>& listed) const {
  std::vector<std::string> ids;
  for (const docker::ContainerTable::Plain& each : listed) {
    auto known = known_.find(each.id);
    if (known == known_.end() || known->second.doubtful) ids.push_back(each.id);
  }
  return ids;
}

LocalContainers::Made LocalContainers::make(std::vector<docker::ContainerTable::Plain> listed) {
  Made made;
  const std::set<std::string> held = heldSuccessors(listed, stopping_);
  for (const docker::ContainerTable::Plain& each : listed) {
    auto found = known_.find(each.id);
    Known known = found == known_.end() ? Known() : found->second;
    std::string_view health = each.health;
    if (held.contains(each.id)) health = "starting";
    if (stopping_.contains(each.id)) health = stoppingHealth;
    made.records[each.id] = containerRecord(each.json, known.own, health);
    made.sums.containers++;
    if (each.running) made.sums.running++;
    if (each.dead) continue;
    made.sums.nanoCpus = saturated(made.sums.nanoCpus, known.nanoCpus);
    made.sums.memory = saturated(made.sums.memory, known.memory);
  }
  auto gone = [&](const auto& each) { return !made.records.contains(each.first); };
  std::erase_if(known_, gone);
  std::erase_if(specs_, gone);
  return made;
}

Records LocalContainers::takeSpecs() {
  Records taken;
  taken.swap(specs_);
  return taken;
}

}  // namespace catalog
