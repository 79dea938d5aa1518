// The order of versions, and ranges.

#include "workloads/apps/templates/versions.h"

#include <criterion/criterion.h>

#include <iterator>

#include "base/api_error.h"

Test(versions, sort_as_people_expect) {
  const char* ascending[] = {"0.8-rc.1", "v0.8-rc.2", "0.8-rc.10", "v0.8",
                             "0.8.1",    "2",         "2.9.0",     "2.10.0",
                             "2.10.0a",  "10.01",     "10.2",      "99999999999999999999",
                             "latest"};
  for (size_t a = 0; a < std::size(ascending); a++) {
    for (size_t b = 0; b < std::size(ascending); b++)
      cr_expect_eq(templates::isOlder(ascending[a], ascending[b]), a < b, "%s, %s", ascending[a],
                   ascending[b]);
  }
}

Test(versions, ranges_combine_comparisons) {
  const struct {
    const char *version, *range;
    bool isIncluded;
  } cases[] = {{"1", "", true},
               {"1.4", ">=1.4 <2 || 3.0", true},
               {"1.3.9", ">=1.4 <2 || 3.0", false},
               {"2.0.0", ">=1.4 <2 || 3.0", false},
               {"v3", ">=1.4 <2 || 3.0", true},
               {"1.5", "> 1.4<=1.5", true},
               {"1.5", "!=1.5", false},
               {"0.5-rancher1", "0.5-rancher1", true}};
  for (const auto& each : cases)
    cr_expect_eq(templates::isInRange(each.version, each.range), each.isIncluded, "%s in %s",
                 each.version, each.range);
  for (const char* each : {">=", "^1.2", "=>1", "1 ||", "|| 1", "1 | 2", "1 || ~2"})
    cr_expect_throw(templates::isInRange("1", each), base::ApiError, "%s", each);
}
