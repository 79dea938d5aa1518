#include "workloads/orchestrator/images/saved_tags.h"

#include <fstream>
#include <set>
#include <sstream>
#include <tuple>

#include "base/json.h"
#include "base/offload.h"
#include "base/private_file.h"
#include "docker/built_image.h"

namespace orchestrator {

SavedTags::SavedTags(catalog::Context& c, const std::string& stateDir)
    : c_(c),
      path_(stateDir + "/tags.json"),
      controller_(c, {.name = "saved-tags", .resync = std::chrono::minutes(10)},
                  [this] { return reconcile(); }) {
  std::ostringstream file;
  file << std::ifstream(path_).rdbuf();
  written_ = file.str();
  const rapidjson::Document json = base::parseJson(written_);
  clusterId_ = base::text(json, "Cluster");
  for (const auto& [name, record] : base::textMap(json, "Tags")) {
    if (const auto meaning = catalog::parseTagRecord(record)) saved_[name] = *meaning;
  }
  const auto wakeForOurs = [this](const auto& record) {
    if (record.owner == c_.nodes.self()) controller_.wake();
  };
  c.feed.on(catalog::tagKind, {wakeForOurs});
  c.feed.on(catalog::imageKind, {wakeForOurs});
}

void SavedTags::update(const std::string& name) {
  const catalog::TagIndex& tags = c_.objects.tags();
  const std::string ours = tags.imageOn(c_.nodes.self(), name);
  if (ours.empty()) {
    // Until the engine has listed its images, a missing tag says nothing.
    const std::optional<cluster::Node> self = c_.locator.node(c_.nodes.self());
    if (self && self->complete && !c_.publisher.images().empty()) saved_.erase(name);
    return;
  }
  const auto isOurs = [&](const catalog::TagMeaning& meaning) {
    return meaning.image == ours ||
           (!meaning.content.empty() && meaning.content == tags.copies().contentOf(ours));
  };
  const std::optional<catalog::TagMeaning> told = tags.told(name);
  const auto saved = saved_.find(name);
  if (saved != saved_.end() && isOurs(saved->second) &&
      (!told || std::tie(told->serial, told->writer) <
                    std::tie(saved->second.serial, saved->second.writer))) {
    c_.records.put(std::string(catalog::tagRecords) + name, catalog::tagRecord(saved->second));
  } else if (told && isOurs(*told)) {
    saved_[name] = *told;
  } else {
    saved_.erase(name);
  }
}

std::string SavedTags::encode() const {
  base::JsonWriter json;
  json.object().member("Cluster", clusterId_).object("Tags");
  for (const auto& [name, meaning] : saved_) json.member(name, catalog::tagRecord(meaning));
  return json.endObject().endObject().text();
}

base::Task<> SavedTags::reconcile() {
  if (std::exchange(clusterId_, c_.nodes.clusterId()) != c_.nodes.clusterId()) saved_.clear();
  std::set<std::string> names;
  for (const auto& each : saved_) names.insert(each.first);
  c_.records.eachOf(c_.nodes.self(), catalog::tagRecords,
                    [&names](const std::string& key, const auto&) {
                      // The tag of a built image never moves.
                      const std::string name = key.substr(catalog::tagRecords.size());
                      if (!docker::isBuiltImage(name)) names.insert(name);
                    });
  for (const std::string& each : names) update(each);
  std::string text = encode();
  if (text == written_ || (written_.empty() && saved_.empty())) co_return;
  std::function<void()> write = [path = path_, text] { base::writePrivateFile(path, text); };
  try {
    co_await base::runOffLoop(c_.loop, std::move(write));
    written_ = std::move(text);
  } catch (const std::exception& error) {
    c_.log.warn("failed to store the order of image tags", {{"reason", error.what()}});
  }
}

}  // namespace orchestrator
