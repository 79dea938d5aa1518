#include "storage/model/pause_record.h"

#include <algorithm>
#include <vector>

#include "base/json.h"
#include "base/size.h"
#include "docker/internal_objects.h"
#include "labels/text.h"

// The record is a list such as "10-12,50-", whose last pause has not ended.

namespace storage {
namespace {

// An engine remembers its last 256 events, and each sync causes more than ten.
constexpr ptrdiff_t maxRecordedPauses = 24;

bool isOwnPauseEvent(std::string_view line, const cluster::Records& records) {
  if (!line.contains("pause\"")) return false;
  const rapidjson::Document event = base::parseJson(line);
  const rapidjson::Value& actor = base::child(event, "Actor");
  const std::optional<cluster::NodeId> node =
      cluster::NodeId::parse(base::text(base::child(actor, "Attributes"), "node.id"));
  if (!node || !base::text(event, "Action").ends_with("pause")) return false;
  const cluster::Record* record =
      records.find(*node, std::string(pauseRecords).append(base::text(actor, "ID")));
  return record && coversTime(record->value, static_cast<int64_t>(base::number(event, "timeNano")));
}

}  // namespace

std::string withPauseStart(std::string_view record, int64_t time) {
  if (std::ranges::count(record, ',') >= maxRecordedPauses)
    record.remove_prefix(record.find(',') + 1);
  return withPauseEnd(record, time) + (record.empty() ? "" : ",") + std::to_string(time) + "-";
}

std::string withPauseEnd(std::string_view record, int64_t time) {
  return std::string(record) + (record.ends_with('-') ? std::to_string(time) : "");
}

bool coversTime(std::string_view record, int64_t time) {
  return std::ranges::any_of(labels::parts(record), [time](const labels::Part& pause) {
    const std::vector<labels::Part> ends = labels::parts(pause.text, '-');
    const auto at = static_cast<uint64_t>(time);
    return ends.size() == 2 && base::parseCount(ends[0].text).value_or(UINT64_MAX) <= at &&
           at <= base::parseCount(ends[1].text).value_or(UINT64_MAX);
  });
}

std::string withoutStorageEvents(std::string lines, const cluster::Records& records) {
  if (!lines.contains(docker::internalPrefix) && !lines.contains("pause\"")) return lines;
  std::string shown;
  for (const labels::Part& line : labels::parts(lines, '\n')) {
    if (!line.text.empty() && !docker::isInternal(line.text) &&
        !isOwnPauseEvent(line.text, records))
      shown.append(line.text).append("\n");
  }
  return shown;
}

}  // namespace storage
