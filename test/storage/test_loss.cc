// Whether the directory on a home is still the volume.

#include <criterion/criterion.h>

#include "storage/model/loss.h"
#include "storage/model/plan.h"

namespace {

using namespace storage;

VolumeStatus syncedStatus() {
  VolumeStatus status;
  status.identity = 7;
  status.sequence = 100;
  status.hasFiles = true;
  return status;
}

struct SyncedHome {
  Volume volume;
  VolumeStatus status = syncedStatus();
  HomeFacts facts{.exists = true, .identity = 7, .changedAt = 50, .sequence = 100};

  std::optional<LossCause> cause() const { return causeOfLoss(volume, status, facts); }
};

}  // namespace

Test(storage_loss, a_missing_or_replaced_directory_is_lost_until_it_returns) {
  SyncedHome home;
  cr_expect(!home.cause());
  home.facts.exists = false;
  cr_expect(home.cause() == LossCause::missing);
  home.volume.loss.emplace();
  home.facts = {.exists = true, .identity = 8};
  cr_expect(home.cause() == LossCause::replaced);
  home.facts.identity = 7;
  cr_expect(!home.cause());
}

Test(storage_loss, a_copy_counts_if_it_is_of_this_directory_and_not_older_than_the_replica) {
  SyncedHome home;
  home.facts.identity = 8;
  home.facts.copyOf = 7;
  cr_expect(!home.cause());
  home.facts.sequence = 99;
  cr_expect(home.cause() == LossCause::outdated);
  home.facts.copyOf = 6;
  cr_expect(home.cause() == LossCause::replaced);
}

Test(storage_loss, only_a_writer_may_empty_a_volume) {
  SyncedHome home;
  home.facts.isEmpty = true;
  home.status.usedUntil = home.facts.usedUntil = 49;
  cr_expect(home.cause() == LossCause::emptied);
  for (int64_t* stopped : {&home.status.usedUntil, &home.facts.usedUntil}) {
    *stopped = 50;
    cr_expect(!home.cause());
    *stopped = 49;
  }
  home.facts.hasWriter = true;
  cr_expect(!home.cause());
  // Files that appear afterwards may be half of a copy.
  home.volume.loss = Loss{.reason = "", .isFinal = true};
  home.facts.isEmpty = false;
  cr_expect(home.cause() == LossCause::emptied);
}

Test(storage_loss, a_host_directory_may_be_replaced_with_a_copy_while_nothing_runs) {
  SyncedHome home;
  home.volume.isExternal = true;
  home.facts.identity = 8;
  cr_expect(!home.cause());
  home.facts.hasWriter = true;
  cr_expect(home.cause() == LossCause::replaced);
  home.facts = {.exists = true, .isEmpty = true, .identity = 8};
  cr_expect(home.cause() == LossCause::replaced);
}

Test(storage_loss, a_running_container_counts_only_if_it_can_have_filled_the_host_directory) {
  SyncedHome home;
  home.volume.isExternal = true;
  home.facts = {.exists = true, .identity = 8, .hasWriter = true, .writtenSince = 60};
  cr_expect(home.cause() == LossCause::replaced);
  home.facts.filledAt = 59;
  cr_expect(home.cause() == LossCause::replaced);
  home.facts.filledAt = 58;
  cr_expect(!home.cause());
}

Test(storage_loss, the_host_may_empty_a_directory_that_containers_only_read) {
  SyncedHome home;
  home.facts.isEmpty = home.facts.hasReader = true;
  cr_expect(home.cause() == LossCause::emptied);
  home.volume.isExternal = true;
  cr_expect(!home.cause());
}

Test(storage_loss, a_copy_that_was_missing_is_diverged_when_it_returns) {
  Volume volume;
  volume.home = "new";
  volume.holders["old"] = {Role::replica};
  cr_expect(!markCopyReturned(volume, "old"));
  volume.missingCopies["old"] = 1;
  cr_expect(markCopyReturned(volume, "old") && volume.hasRole("old", Role::diverged));
  cr_expect(!markCopyReturned(volume, "old"));
}

Test(storage_loss, the_stopped_containers_start_again_when_the_loss_ends) {
  Volume volume;
  cr_expect(!acceptHome(volume) && volume.epoch == 1);
  volume.loss = Loss{.reason = "", .containers = {{"db", true}}};
  cr_expect(!beginMove(volume, {}));
  cr_assert(acceptHome(volume) && volume.restore);
  cr_expect(!volume.loss && volume.epoch == 2);
  cr_expect(volume.restore->phase == Restore::Phase::done &&
            volume.restore->containers.size() == 1);
}

Test(storage_loss, an_empty_directory_is_lost_after_a_revoked_handover) {
  SyncedHome home;
  home.status = {};
  home.facts.isEmpty = true;
  cr_expect(!home.cause());
  home.facts.isGivenBack = true;
  cr_expect(home.cause() == LossCause::replaced);
  home.facts.isEmpty = false;
  cr_expect(!home.cause());
}

Test(storage_loss, a_loss_during_a_restore_names_the_only_remedy_that_works) {
  Volume volume;
  volume.name = "db";
  volume.holders["n1"] = {};
  volume.loss.emplace();
  volume.restore = Restore{Restore::Phase::writing, "v1", "3f9a"};
  const std::string message = lossMessage(volume, "it is missing");
  cr_expect(message.ends_with("\"docker drover volume restore db@3f9a\""));
  cr_expect(!message.contains("promote") && !message.contains("accept"));
}
