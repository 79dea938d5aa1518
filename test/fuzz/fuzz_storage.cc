// The objects and records of storage, backup targets, restic's lists, and the output of workers.

#include <string>

#include "base/api_error.h"
#include "docker/pause_masks.h"
#include "storage/model/drill.h"
#include "storage/model/pause_record.h"
#include "storage/model/snapshot.h"
#include "storage/model/status.h"
#include "storage/model/target.h"
#include "storage/model/volume.h"
#include "storage/worker/exec_output.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const std::optional<storage::Volume> volume = storage::decodeVolume("v1", text))
    fuzz::require(storage::decodeVolume("v1", storage::encodeVolume(*volume)).has_value());
  if (const std::optional<storage::VolumeStatus> status = storage::decodeStatus(text))
    fuzz::require(storage::decodeStatus(storage::encodeStatus(*status)) == status);
  storage::decodeTarget("t1", text);
  try {
    fuzz::require(storage::recoveryKeyIn(text).size() == 64);
  } catch (const base::ApiError& refused) {
    fuzz::require(refused.status() == 400);
  }
  try {
    const storage::Target target =
        storage::requestedTarget(base::decodeJson<api::BackupLocation>(base::parseJson(text)));
    fuzz::require(!target.url.contains('\0') && target.url.front() != '-');
  } catch (const base::ApiError& refused) {
    fuzz::require(refused.status() == 400);
  }

  storage::SnapshotList snapshots;
  storage::addSnapshots(snapshots, text, &storage::Snapshot::onNodes, "n1");
  fuzz::require(
      snapshots.empty() ||
      storage::expiredSnapshots(snapshots, std::array{labels::Retention{.daily = 1}}, INT64_MAX)
              .size() < snapshots.size());
  fuzz::require(storage::ExecOutput().push(text).size() <= size);
  storage::drillContainerBody(base::parseJson(text), {{"data", "scratch"}});
  storage::healthCommandOf(base::parseJson(text));
  storage::coversTime(storage::withPauseStart(text, 1), 2);
  docker::maskedList(text, {{"a", {true, "healthy"}}});
  docker::maskedInspection(text, true);
  return 0;
}
