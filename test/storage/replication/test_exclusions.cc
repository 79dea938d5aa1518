#include <criterion/criterion.h>

#include "storage/replication/exclusions.h"

Test(exclusions, a_name_matches_at_any_depth_and_a_path_from_the_root) {
  const replication::Exclusions exclusions("*.tmp\n/cache\n/media/*/thumbs\n");
  for (const char* path : {"a.tmp", "x/y/a.tmp", "cache", "media/1/thumbs"})
    cr_expect(exclusions.matches(path), "%s", path);
  for (const char* path : {"a.tmpl", "x/cache", "cache2", "media/1/2/thumbs", "cache/a"})
    cr_expect_not(exclusions.matches(path), "%s", path);
  cr_expect(exclusions.covers("cache/a") && exclusions.covers("x/a.tmp/b"));
}
