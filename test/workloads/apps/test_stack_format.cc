#include <criterion/criterion.h>

#include "test/golden.h"
#include "workloads/apps/model/stack.h"

Test(stack_format, a_stack_that_was_rolled_back_with_its_data_opens_whole) {
  const apps::Stack stack =
      apps::decodeStack("s1", test::golden("object_stack.json")).value_or(apps::Stack());
  cr_assert_eq(stack.revisions.size(), 3);
  cr_expect(stack.current().takesSnapshots && stack.current().restores &&
            !stack.current().needsRestore());
  test::expectGolden("object_stack.json", encode(stack));
}
