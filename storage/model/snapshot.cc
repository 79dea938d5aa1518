#include "storage/model/snapshot.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/json.h"
#include "labels/quantity.h"

namespace storage {

std::string tagsOf(const Snapshot& snapshot, const std::string& volumeName) {
  std::string tags = "id=" + snapshot.id + ",at=" + std::to_string(snapshot.timeMs);
  if (isPlainName(volumeName)) tags += ",volume=" + volumeName;
  if (!snapshot.name.empty()) tags += ",name=" + snapshot.name;
  return snapshot.isDiverged ? tags + ",diverged" : tags;
}

void addSnapshots(SnapshotList& all, std::string_view json,
                  std::map<std::string, std::string> Snapshot::*where, const std::string& place) {
  constexpr uint64_t latestMs = uint64_t{1} << 43;
  std::map<std::string, size_t> positions;
  for (size_t i = 0; i < all.size(); i++) positions[all[i].id] = i;
  const rapidjson::Document list = base::parseJson(json);
  for (const rapidjson::Value& each : base::elements(list)) {
    Snapshot snapshot;
    for (const std::string& tag : base::texts(each, "tags")) {
      if (tag.starts_with("id=")) snapshot.id = tag.substr(3);
      if (tag.starts_with("name=")) snapshot.name = tag.substr(5);
      if (tag.starts_with("at="))
        snapshot.timeMs =
            static_cast<int64_t>(std::min(labels::parseCount(tag.substr(3)).value_or(0), latestMs));
      snapshot.isDiverged = snapshot.isDiverged || tag == "diverged";
    }
    snapshot.size = base::number(base::child(each, "summary"), "total_bytes_processed");
    const std::string_view resticId = base::text(each, "id");
    if (!isPlainName(snapshot.id) || !isPlainName(resticId)) continue;
    const auto [position, isNew] = positions.emplace(snapshot.id, all.size());
    if (isNew) all.push_back(std::move(snapshot));
    (all[position->second].*where)[place] = resticId;
  }
  std::ranges::stable_sort(all, {}, &Snapshot::timeMs);
}

const Snapshot* findSnapshot(const SnapshotList& all, std::string_view reference,
                             int64_t notAfterMs) {
  const bool wantsNewest = reference.empty() || reference == "latest";
  const Snapshot* found = nullptr;
  for (const Snapshot& each : all) {
    if (wantsNewest ? !each.isDiverged && each.timeMs <= notAfterMs : each.name == reference)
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

SnapshotList expiredSnapshots(const SnapshotList& all, const labels::Retention& retention) {
  std::vector<const Snapshot*> counted;
  std::vector<int64_t> times;
  // Newest first, because the retention sees only whole seconds.
  for (auto each = all.rbegin(); each != all.rend(); ++each) {
    if (!each->name.empty() || each->isDiverged) continue;
    counted.push_back(&*each);
    times.push_back(std::min(each->timeMs / 1000, times.empty() ? INT64_MAX : times.back() - 1));
  }
  const std::vector<bool> kept = retention.keeps(times);
  SnapshotList expired;
  for (size_t i = 0; i < counted.size(); i++) {
    if (!kept[i]) expired.push_back(*counted[i]);
  }
  return expired;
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
