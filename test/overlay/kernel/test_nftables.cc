// Tables of rules in a real kernel. Needs root.

#include "overlay/kernel/nftables.h"

#include <criterion/criterion.h>
#include <sched.h>

#include "base/command.h"
#include "overlay/kernel/kernel_notices.h"

using namespace overlay;

namespace {

void nft(const std::string& rules) {
  base::runOrThrow({"nft", "-f", "-"}, rules);
}

RuleTable tableWith(std::set<std::string> subnets) {
  return {"inet ours",
          declared("subnets", "ipv4_addr\nflags interval"),
          {{"subnets", std::move(subnets)}}};
}

std::string listed() {
  return base::runCommand({"nft", "list", "table", "inet", "ours"}).out;
}

}  // namespace

Test(nftables, tables_are_told_with_their_families) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  cr_expect(presentTables().empty());
  const std::set<std::string> all{"bridge a", "inet a", "inet b", "ip a", "ip6 a", "netdev a"};
  for (const std::string& each : all) nft("add table " + each);
  cr_expect(presentTables() == all);
}

Test(nftables, elements_are_changed_also_where_somebody_else_has_changed_them) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  RuleTables done;
  putTables({tableWith({"10.1.0.0/24"})}, done);
  putTables({tableWith({"10.1.1.0/24"})}, done);
  cr_expect(listed().find("{ 10.1.1.0/24 }") != std::string::npos, "%s", listed().c_str());
  nft("flush set inet ours subnets");
  putTables({tableWith({"10.1.2.0/24"})}, done);
  cr_expect(listed().find("{ 10.1.2.0/24 }") != std::string::npos, "%s", listed().c_str());
  putTables({{"inet ours", {}, {}}}, done);
  cr_expect(presentTables().empty());
}

Test(nftables, new_rules_keep_the_table_and_its_chains_also_after_a_restart) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  const auto withRules = [](const std::string& subnet, const std::string& rules) {
    RuleTable table = tableWith({subnet});
    table.rules += "chain input {\ntype filter hook input priority 0;\n" + rules + "}\n";
    return table;
  };
  RuleTables done;
  putTables({withRules("10.1.0.0/24", "jump old\n}\nchain old {\n")}, done);
  const base::Fd notices = openNotices(NoticesAbout::ruleTables);
  putTables({withRules("10.1.1.0/24", "tcp dport 1 drop\n")}, done);
  RuleTables afterRestart;
  const RuleTable last = withRules("10.1.2.0/24", "tcp dport 2 drop\n");
  putTables({last}, afterRestart);
  cr_expect_not(takeNotices(notices.get(), NoticesAbout::ruleTables), "no table was deleted");
  const std::string rewritten = listed();
  nft(replacementBy(last));
  cr_expect_eq(rewritten, listed(), "%s", rewritten.c_str());
}

Test(nftables, a_table_is_replaced_if_a_chain_has_another_hook) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  nft("table inet ours {\nchain c {\ntype filter hook input priority 0;\n}\n}");
  RuleTables done;
  putTables({{"inet ours", "chain c {\ntype filter hook output priority 5;\n}\n", {}}}, done);
  cr_expect(listed().find("hook output") != std::string::npos, "%s", listed().c_str());
}

Test(nftables, notices_tell_of_tables_and_not_of_rules) {
  cr_assert_eq(::unshare(CLONE_NEWNET), 0, "this test needs root");
  nft("table inet others { chain c {}\n }");
  base::Fd socket = openNotices(NoticesAbout::ruleTables);
  cr_assert(socket);
  cr_expect_not(takeNotices(socket.get(), NoticesAbout::ruleTables));
  nft("add rule inet others c accept");
  cr_expect_not(takeNotices(socket.get(), NoticesAbout::ruleTables));
  for (const char* each : {"add table inet more", "flush ruleset"}) {
    nft(each);
    cr_expect(takeNotices(socket.get(), NoticesAbout::ruleTables), "%s", each);
    cr_expect_not(takeNotices(socket.get(), NoticesAbout::ruleTables), "they are taken");
  }
}

Test(nftables, a_notice_that_is_cut_off_is_none) {
  for (size_t size : {0, 1, 15, 16, 40}) cr_expect_not(tellOfTables(std::string(size, '\0')));
  cr_expect_not(tellOfTables(std::string(64, '\xff')));
}
