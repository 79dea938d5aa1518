// What nft is told so that one table becomes another one.

#include "overlay/kernel/rule_table.h"

#include <criterion/criterion.h>

using overlay::changesTo;
using overlay::replacementBy;
using overlay::RuleTable;

Test(rule_table, is_written_whole_in_the_place_of_the_one_before) {
  const RuleTable table{"inet t", overlay::declared("names", "ifname"), {{"names", {"a", "b"}}}};
  cr_expect_eq(replacementBy(table),
               "add table inet t\ndelete table inet t\ntable inet t {\n"
               "set names {\ntype ifname\n}\n}\nadd element inet t names { a, b }\n");
  cr_expect_eq(replacementBy({"inet t", {}, {}}), "add table inet t\ndelete table inet t\n");
}

Test(rule_table, with_the_same_rules_only_elements_change) {
  const RuleTable before{"inet t", "chain c {}\n", {{"one", {"a", "b"}}, {"gone", {"x"}}}};
  RuleTable now{"inet t", "chain c {}\n", {{"one", {"b", "c"}}, {"new", {"y"}}}};
  cr_expect_eq(changesTo(now, before),
               "delete element inet t gone { x }\ndelete element inet t one { a }\n"
               "add element inet t new { y }\nadd element inet t one { c }\n");
  cr_expect(changesTo(now, now).empty());
  now.rules += "chain d {}\n";
  cr_expect_eq(changesTo(now, before), replacementBy(now));
}
