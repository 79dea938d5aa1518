#include "storage/model/snapshot.h"

#include <algorithm>
#include <set>

#include "base/api_error.h"
#include "base/json.h"
#include "base/size.h"
#include "base/url.h"

namespace storage {
namespace {

Snapshot taggedSnapshot(const std::vector<std::string>& tags) {
  constexpr uint64_t latestMs = uint64_t{1} << 43;
  Snapshot snapshot;
  for (const std::string& tag : tags) {
    if (tag.starts_with("id=")) snapshot.id = tag.substr(3);
    if (tag.starts_with("name=")) snapshot.name = tag.substr(5);
    if (tag.starts_with("with=")) snapshot.with.push_back(tag.substr(5));
    if (tag.starts_with("exclude="))
      snapshot.exclusions = base::decodeQueryValue(tag.substr(8)).value_or("");
    if (tag.starts_with("at="))
      snapshot.timeMs =
          static_cast<int64_t>(std::min(base::parseCount(tag.substr(3)).value_or(0), latestMs));
    snapshot.isDiverged = snapshot.isDiverged || tag == "diverged";
    snapshot.isManual = snapshot.isManual || tag == "manual";
  }
  return snapshot;
}

// `counted` has the newest first, because the retention sees only whole seconds.
void addKept(const std::vector<const Snapshot*>& counted, const labels::Retention& retention,
             std::set<const Snapshot*>& kept) {
  std::vector<int64_t> times;
  times.reserve(counted.size());
  for (const Snapshot* each : counted)
    times.push_back(std::min(each->timeMs / 1000, times.empty() ? INT64_MAX : times.back() - 1));
  const std::vector<bool> keeps = retention.keeps(times);
  for (size_t i = 0; i < counted.size(); i++) {
    if (keeps[i]) kept.insert(counted[i]);
  }
}

}  // namespace

std::string tagsOf(const Snapshot& snapshot, const std::string& volumeName) {
  std::string tags = "id=" + snapshot.id + ",at=" + std::to_string(snapshot.timeMs);
  if (isPlainName(volumeName)) tags += ",volume=" + volumeName;
  if (!snapshot.name.empty()) tags += ",name=" + snapshot.name;
  for (const std::string& each : snapshot.with) tags += ",with=" + each;
  if (!snapshot.exclusions.empty())
    tags += ",exclude=" + base::encodeQueryValue(snapshot.exclusions);
  if (snapshot.isManual) tags += ",manual";
  return snapshot.isDiverged ? tags + ",diverged" : tags;
}

void addSnapshots(SnapshotList& all, std::string_view json,
                  std::map<std::string, std::string> Snapshot::*where, const std::string& place) {
  std::map<std::string, size_t> positions;
  for (size_t i = 0; i < all.size(); i++) positions[all[i].id] = i;
  const rapidjson::Document list = base::parseJson(json);
  for (const rapidjson::Value& each : base::elements(list)) {
    const std::vector<std::string> tags = base::texts(each, "tags");
    Snapshot snapshot = taggedSnapshot(tags);
    snapshot.size = base::number(base::child(each, "summary"), "total_bytes_processed");
    const std::string_view resticId = base::text(each, "id");
    if (!isPlainName(snapshot.id) || !isPlainName(resticId)) continue;
    const auto [position, isNew] = positions.emplace(snapshot.id, all.size());
    if (isNew) all.push_back(std::move(snapshot));
    const bool isDamaged = std::ranges::contains(tags, damagedTag);
    (all[position->second].*(isDamaged ? &Snapshot::damagedOn : where))[place] = resticId;
  }
  std::ranges::stable_sort(all, {}, &Snapshot::timeMs);
}

const Snapshot* findSnapshot(const SnapshotList& all, std::string_view reference,
                             int64_t notAfterMs) {
  const bool wantsNewest = reference.empty() || reference == "latest";
  const Snapshot* found = nullptr;
  for (const Snapshot& each : all) {
    if (wantsNewest
            ? each.isGood() && !each.isDiverged && !each.isReplaced() && each.timeMs <= notAfterMs
            : each.name == reference)
      found = &each;
  }
  if (found || wantsNewest) return found;
  for (const Snapshot& each : all) {
    if (!each.id.starts_with(reference)) continue;
    if (found)
      throw base::ApiError(
          400, "snapshot " + std::string(reference) + " is ambiguous; use more of its ID");
    found = &each;
  }
  return found;
}

SnapshotList expiredSnapshots(const SnapshotList& all,
                              std::span<const labels::Retention> retentions,
                              int64_t manualSinceMs) {
  std::vector<const Snapshot*> counted, good;
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    if (!each->name.empty() || each->isDiverged || !each->isReadable()) continue;
    counted.push_back(&*each);
    if (each->isGood()) good.push_back(&*each);
  }
  std::set<const Snapshot*> kept;
  for (const labels::Retention& each : retentions) {
    addKept(counted, each, kept);
    addKept(good, each, kept);
  }
  SnapshotList expired;
  for (const Snapshot* each : counted) {
    if (!kept.contains(each) && !(each->isManual && each->timeMs >= manualSinceMs))
      expired.push_back(*each);
  }
  size_t deploys = 0;
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    if (!each->isManual && each->isReadable() && each->name.starts_with(beforeDeployName) &&
        ++deploys > keptDeploySnapshots)
      expired.push_back(*each);
  }
  return expired;
}

bool outweighsNewest(const Snapshot& dump, const SnapshotList& all) {
  const Snapshot* newest = findSnapshot(all, "latest");
  return newest && dump.size / 2 > newest->size;
}

void writeSnapshot(base::JsonWriter& json, const Snapshot& snapshot) {
  json.object().member("ID", snapshot.id).member("Name", snapshot.name);
  json.member("Manual", snapshot.isManual).member("Size", snapshot.size);
  json.member("OfStack", snapshot.isOfStack).member("Exclusions", snapshot.exclusions);
  json.members("Nodes", snapshot.onNodes).members("Targets", snapshot.onTargets).endObject();
}

Snapshot readSnapshot(const rapidjson::Value& json) {
  return {.id = std::string(base::text(json, "ID")),
          .name = std::string(base::text(json, "Name")),
          .isManual = base::isTrue(json, "Manual"),
          .size = base::number(json, "Size"),
          .onNodes = base::textMap(json, "Nodes"),
          .onTargets = base::textMap(json, "Targets"),
          .isOfStack = base::isTrue(json, "OfStack"),
          .exclusions = std::string(base::text(json, "Exclusions"))};
}

bool isPlainName(std::string_view name) {
  auto isAlphanumeric = [](char each) {
    return (each >= '0' && each <= '9') || (each >= 'a' && each <= 'z') ||
           (each >= 'A' && each <= 'Z');
  };
  return !name.empty() && name.size() <= 128 && isAlphanumeric(name.front()) &&
         std::ranges::all_of(name, [&](char each) {
           return isAlphanumeric(each) || each == '_' || each == '.' || each == '-';
         });
}

}  // namespace storage
