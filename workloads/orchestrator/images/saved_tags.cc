#include "workloads/orchestrator/images/saved_tags.h"

#include <algorithm>
#include <fstream>
#include <set>
#include <sstream>
#include <tuple>

#include "base/json.h"
#include "base/offload.h"
#include "base/private_file.h"
#include "base/wall_clock.h"
#include "docker/built_image.h"

namespace orchestrator {
namespace {

bool isEarlier(const catalog::TagMeaning& one, const catalog::TagMeaning& other) {
  return std::tie(one.serial, one.writer) < std::tie(other.serial, other.writer);
}

}  // namespace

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
    const std::string image(base::text(base::child(json, "Images"), name.c_str()));
    const std::optional<catalog::TagMeaning> meaning = catalog::parseTagRecord(record);
    if (meaning && !image.empty()) saved_[name] = {*meaning, image, true};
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
  std::optional<catalog::TagMeaning> last = tags.told(name);
  // A later record means that another node has moved the tag since.
  if (const auto found = saved_.find(name);
      found != saved_.end() && (!last || !isEarlier(found->second.meaning, *last))) {
    const Saved& before = found->second;
    const std::string content = tags.copies().contentOf(ours);  // empty if its load was cut short
    std::optional<catalog::TagMeaning> own;
    if (isOurs(before.meaning)) {
      own = before.meaning;
    } else if (before.isFromFile && ours != before.image && !content.empty()) {
      const auto now = static_cast<uint64_t>(base::unixTime<base::milliseconds>());
      own = {ours, std::max(before.meaning.serial + 1, now), c_.nodes.self(), content};
    }
    // The publisher may overwrite it with the record that it had read before, so each pass checks.
    if (own && (!last || isEarlier(*last, *own))) {
      c_.records.put(std::string(catalog::tagRecords) + name, catalog::tagRecord(*own));
      last = std::move(own);
    }
  }
  if (last) {
    saved_[name] = {*last, ours};
  } else {
    saved_.erase(name);
  }
}

std::string SavedTags::encode() const {
  base::JsonWriter json;
  json.object().member("Cluster", clusterId_).object("Tags");
  for (const auto& [name, each] : saved_) json.member(name, catalog::tagRecord(each.meaning));
  json.endObject().object("Images");
  for (const auto& [name, each] : saved_) json.member(name, each.image);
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
