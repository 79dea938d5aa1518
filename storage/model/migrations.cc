#include "storage/model/migrations.h"

namespace storage {

VolumeStatus migratedStatus(VolumeStatus status, const Volume& volume, const std::string& target) {
  // Every volume with a device had this identity, so its real one is not recorded.
  if (status.identity == 1) status.identity = 0;
  // The status did not name the target that its backups are on.
  if (status.target.empty() && volume.initializedTargets.contains(target)) status.target = target;
  return status;
}

}  // namespace storage
