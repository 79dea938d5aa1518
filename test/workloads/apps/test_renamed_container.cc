#include "workloads/apps/model/renamed_container.h"

#include <criterion/criterion.h>

namespace {

bool needsComposeName(const char* key, const char* value) {
  return apps::labelNeedingName({{key, value}}, "shop-api-1", "shop_api.1.x") == key;
}

}  // namespace

Test(renamed_container, labels_that_match_only_the_old_name_are_found) {
  cr_expect(needsComposeName("io.drover.policy.from", "project=a 1, container=shop-api-1 80"));
  cr_expect(needsComposeName("io.drover.policy.to", "container=shop-api-1"));
  cr_expect(needsComposeName("io.drover.lb.front.service", "shop-api-1"));
  for (const char* each : {"container == shop-api-*", R"(container == "shop-api-1")",
                           "container == /-api-/", "container != shop-api-1"})
    cr_expect(needsComposeName("io.drover.affinity", each), "%s", each);
  cr_expect(needsComposeName("io.rancher.scheduler.affinity:container", "shop-api-1"));
}

Test(renamed_container, other_labels_are_left_alone) {
  cr_expect_not(needsComposeName("io.drover.policy.from", "service=api 80, container=shop-api-12"));
  cr_expect_not(needsComposeName("io.drover.policy.from", "container="));
  cr_expect_not(needsComposeName("io.drover.affinity", "container == shop*"));
  cr_expect_not(needsComposeName("io.drover.affinity", "container =="));
  cr_expect_not(needsComposeName("io.drover.affinity.soft", "container == shop-api-1"));
}
