// The values that earlier releases stored.

#include <criterion/criterion.h>

#include "storage/model/loss.h"
#include "storage/model/migrations.h"
#include "test/golden.h"

namespace {

storage::VolumeStatus releasedStatus() {
  return storage::decodeStatus(
             test::golden("releases/5ad94f35/node-1/storage/status/eusp4zy0az19euan6rhdyvu7i"))
      .value();
}

}  // namespace

Test(storage_migrations, a_status_without_a_target_keeps_the_backups_on_an_initialized_one) {
  storage::Volume volume;
  volume.initializedTargets = {"old"};
  for (const std::string target : {"old", "new"}) {
    storage::VolumeStatus status = storage::migratedStatus(releasedStatus(), volume, target);
    storage::followTarget(status, target, 20);
    cr_expect_eq(status.lastBackup, target == "old" ? 1798551123 : 0);
    cr_expect_eq(status.identity, releasedStatus().identity);
  }
}

Test(storage_migrations, the_former_identity_of_a_device_is_no_evidence_of_a_loss) {
  storage::Volume volume;
  volume.isExternal = true;
  storage::VolumeStatus status = releasedStatus();
  status.identity = 1;
  status.hasFiles = true;
  const storage::HomeFacts facts{.exists = true, .isEmpty = true, .identity = 8};
  cr_expect(!storage::causeOfLoss(volume, storage::migratedStatus(status, volume, ""), facts));
}
