// What nft is told so that one table becomes another one.

#include "overlay/kernel/rule_table.h"

#include <criterion/criterion.h>

using overlay::elementChanges;
using overlay::replacementBy;
using overlay::rewriteOf;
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
  const RuleTable now{"inet t", "chain c {}\n", {{"one", {"b", "c"}}, {"new", {"y"}}}};
  cr_expect_eq(elementChanges(now, before),
               "delete element inet t gone { x }\ndelete element inet t one { a }\n"
               "add element inet t new { y }\nadd element inet t one { c }\n");
  cr_expect(elementChanges(now, now).empty());
}

Test(rule_table, a_rewrite_deletes_only_the_chains_that_are_gone) {
  const RuleTable table{"inet t", "set s { type ifname; }\nchain c {\n}\n", {{"s", {"a"}}}};
  cr_expect_eq(rewriteOf(table, {"c", "gone"}),
               "flush table inet t\ntable inet t {\n" + table.rules +
                   "}\nflush set inet t s\ndelete chain inet t gone\nadd element inet t s { a }\n");
  cr_expect_eq(rewriteOf(table, {}), replacementBy(table));
}

Test(rule_table, a_part_is_added_before_its_elements_and_deleted_after_them) {
  const RuleTable before{
      "inet t", "", {{"m", {"1 : jump a"}}}, {{"chain a", "drop\n"}, {"set s", ""}}};
  const RuleTable now{"inet t", "", {{"m", {"1 : jump b"}}}, {{"chain b", "drop\n"}}};
  cr_expect(elementChanges(now, before) ==
            "table inet t {\nchain b {\ndrop\n}\n}\ndelete element inet t m { 1 : jump a }\n"
            "add element inet t m { 1 : jump b }\nflush chain inet t a\ndelete chain inet t a\n"
            "delete set inet t s\n");
}
