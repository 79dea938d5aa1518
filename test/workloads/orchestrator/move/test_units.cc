// Which containers move together, and in which order.

#include "workloads/orchestrator/move/units.h"

#include <criterion/criterion.h>

#include <vector>

using namespace orchestrator;

Test(units, what_is_tied_to_nothing_here_is_alone) {
  const std::vector<Unit> alone{{"a"}, {"b"}};
  cr_expect(unitsOf({{"a", {"elsewhere"}}, {"b", {"b"}, {"elsewhere"}}}) == alone);
  cr_expect(unitsOf({}).empty());
}

Test(units, what_is_used_comes_first) {
  const std::vector<Unit> one{{"net", "files", "app", "proxy"}};
  cr_expect(unitsOf({{"app", {"files"}}, {"proxy", {"net"}}, {"files", {"net"}}, {"net"}}) == one);
}

Test(units, sidekicks_bring_along_what_they_use) {
  const std::vector<Unit> one{{"main", "net", "side"}};
  cr_expect(unitsOf({{"main", {}, {"side"}}, {"side", {"net"}, {"main"}}, {"net"}}) == one);
}

Test(units, a_ring_has_each_once) {
  const std::vector<Unit> one{{"b", "a"}};
  cr_expect(unitsOf({{"a", {"b"}}, {"b", {"a"}}}) == one);
}
