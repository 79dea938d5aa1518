#include "access/audit/chain_check.h"

#include "base/digest.h"
#include "test/access/audit/logs.h"
#include "test/texts.h"

using test::AuditDirectory;
using test::Texts;

namespace {

std::string removed(const std::string&) {
  return "";
}

Texts compared(const AuditDirectory& log, const audit::Head& head) {
  test::Stage stage;
  return stage.run(audit::compareHeads(stage.loop, log.path, {{"id", "run", head, "two"}}));
}

}  // namespace

Test(chain, continues_over_rotations_and_restarts) {
  const AuditDirectory log;
  log.fill(10);
  const audit::Head head = log.fill(10);
  cr_expect_gt(log.files().size(), 4);
  const std::string text = log.text();
  std::string previous(64, '0');
  for (const std::string_view each : audit::splitLines(text)) {
    cr_expect_eq(base::text(base::parseJson(each), "Previous"), previous);
    previous = base::sha256(each);
  }
  cr_expect(head == (audit::Head{20, previous}));
  cr_expect(log.check(head).entries == 20 && log.check(head).problems.empty());
}

Test(chain, a_torn_last_line_is_removed) {
  for (const bool isInOwnFile : {false, true}) {
    const AuditDirectory log;
    const audit::Head head = log.fill(5);
    std::ofstream(isInOwnFile ? audit::filePath(log.path, 6) : log.files().back().path,
                  std::ios::app)
        << R"({"Sequence":6,"Ti)";
    const audit::ChainWriter writer = log.writer();
    cr_expect(writer.head() == head && writer.tornBytes() == 17);
    cr_expect(log.check(log.fill(1)).problems.empty());
  }
}

Test(chain, an_edited_entry_is_found) {
  const AuditDirectory log;
  const audit::Head head = log.fill(10);
  auto edit = [](const std::string& line) { return test::replaced(line, "anna", "bert"); };
  log.editLine(R"("Target":"4")", edit);
  log.editLine(R"("Target":"10")", edit);
  cr_expect(log.check(head).problems ==
            (Texts{"entry 4 was changed: its hash is not the one in entry 5",
                   "entry 10 is not the entry that droverd wrote"}));
}

Test(chain, removed_entries_are_found_at_the_start_in_the_middle_and_at_the_end) {
  const AuditDirectory log;
  const audit::Head head = log.fill(10);
  for (const char* each : {"1", "2", "6", "10"})
    log.editLine(std::string(R"("Target":")").append(each).append("\""), removed);
  cr_expect(log.check(head).problems ==
            (Texts{"entries 1 to 2 are missing", "entry 6 is missing", "entry 10 is missing"}));
}

Test(chain, damaged_and_repeated_lines_are_found) {
  const AuditDirectory log;
  log.fill(10);
  log.editLine(R"("Target":"2")", [](const std::string& line) { return line + line; });
  log.editLine(R"("Target":"10")", [](const std::string&) { return "nonsense\n"; });
  cr_expect(log.check(log.fill(1)).problems ==
            (Texts{"entry 2 follows entry 2", "entry 10 cannot be read"}));
}

Test(chain, entries_do_not_go_to_a_file_that_was_deleted) {
  const AuditDirectory log;
  audit::ChainWriter writer = log.writer();
  writer.append(test::changeOf("first"), 0, test::auditEpoch);
  std::filesystem::remove_all(log.path);
  writer.append(test::changeOf("second"), 0, test::auditEpoch);
  cr_expect(test::column(log.text(), "Target") == Texts{"second"});
  cr_expect(log.check(writer.head()).problems == Texts{"entry 1 is missing"});
}

Test(chain, only_a_witness_finds_a_truncated_or_rewritten_chain_after_a_restart) {
  const AuditDirectory log;
  const audit::Head head = log.fill(10);
  cr_expect(compared(log, head).empty());
  log.editLine(R"("Target":"10")", removed);
  cr_expect(log.check(log.writer().head()).problems.empty());
  cr_expect(compared(log, head) ==
            Texts{"entry 10 is missing, but node two recorded it: the log was truncated"});
  cr_expect(log.check(log.fill(3)).problems.empty());
  cr_expect(compared(log, head) == Texts{"entry 10 is not the entry that node two recorded: the "
                                         "log was rewritten or truncated"});
  std::filesystem::remove_all(log.path);
  cr_expect_eq(compared(log, head).size(), 1);
}

Test(chain, the_last_head_of_each_run_is_reported) {
  const AuditDirectory log;
  audit::ChainWriter writer = log.writer();
  for (const auto& [run, sequence] : {std::pair{"a", 1U}, {"a", 5U}, {"b", 7U}, {"b", 9U}})
    writer.append(audit::witnessEntry({"id", run, {sequence}}, "two"), 0, test::auditEpoch);
  const auto heads = audit::decodeChainReport(audit::encode(log.check())).value().witnessed;
  cr_assert_eq(heads.size(), 2);
  cr_expect(heads[0].head.sequence == 5 && heads[1].head.sequence == 9);
  cr_expect(heads[0].node == "id" && heads[0].witness == "one");
}
