#include <criterion/criterion.h>

#include "storage/model/bind_mounts.h"

Test(bind_mounts, all_selects_the_writable_mounts_that_may_hold_data) {
  const std::vector<storage::SelectedDirectory> selected = storage::selectedDirectories(
      {{"io.drover.snapshot.paths", "all"}, {"io.drover.snapshot.exclude", "/data/cache,*.tmp"}},
      {{"/srv/app/data", "/data", true},
       {"/srv/app/conf", "/conf", false},
       {"/var/run/docker.sock", "/var/run/docker.sock", true},
       {"/", "/host", true}});
  cr_assert_eq(selected.size(), 1);
  cr_expect(selected[0].source == "/srv/app/data");
  cr_expect(selected[0].labels.at("io.drover.snapshot.exclude") == "/cache,*.tmp");
}

Test(bind_mounts, a_mount_is_inside_a_directory_unless_it_is_left_out) {
  using storage::Overlap;
  storage::Volume volume;
  volume.name = "n1:/srv/app";
  storage::defineDirectory(volume,
                           {"/srv/app", "/mnt/disk/app", "/mnt/disk", {"/mnt/disk/app/nfs"}});
  cr_expect(overlapOf(volume, "/srv/app/uploads") == Overlap::inside);
  cr_expect(overlapOf(volume, "/mnt/disk/app") == Overlap::inside);
  cr_expect(overlapOf(volume, "/srv/app/nfs/a") == Overlap::none);
  cr_expect(overlapOf(volume, "/srv/app2") == Overlap::none);
  cr_expect(overlapOf(volume, "/mnt/disk") == Overlap::contains);
  cr_expect(overlapOf(volume, "/") == Overlap::none);
}
