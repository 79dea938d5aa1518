#include "clients/cli/audit_table.h"

#include <criterion/criterion.h>

Test(audit_table, a_request_is_one_row_and_later_rows_line_up) {
  const std::string common =
      R"({"Time":"2027-01-15T08:00:00.123456789Z","Node":"one","User":"anna","Environment":"dev",)"
      R"("Action":"container.start","Target":"web",)";
  cli::AuditTable table(true);
  cr_expect_eq(
      table.format(common +
                   R"("Request":"1","Decision":"allowed","Details":{"Image":"nginx"}})"
                   "\n" +
                   common +
                   R"("Request":"2","Decision":"allowed"})"
                   "\n" +
                   common +
                   R"("Request":"1","Decision":"finished","Status":204})"
                   "\n"),
      "TIME                   NODE   USER   ENVIRONMENT   ACTION            TARGET   RESULT    "
      "DETAILS\n"
      "2027-01-15T08:00:00Z   one    anna   dev           container.start   web      204       "
      "Image=nginx\n"
      "2027-01-15T08:00:00Z   one    anna   dev           container.start   web      started\n");
  cr_expect_eq(table.format(common + R"("Decision":"denied","Reason":"a\u001b[2J\n\u009bb"})"
                                     "\n"),
               "2027-01-15T08:00:00Z   one    anna   dev           container.start   web      "
               "denied    a [2J  b\n");
  cr_expect(table.format("").empty());
}

Test(audit_table, json_has_no_raw_control_characters) {
  cr_expect_eq(cli::terminalSafeJson("{\"a\":\"\x7f\xc2\x9b\xc2\xa9\"}\n"),
               "{\"a\":\"\\u007f\\u009b\xc2\xa9\"}\n");
}
