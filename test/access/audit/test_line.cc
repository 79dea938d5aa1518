#include "access/audit/line.h"

#include "access/audit/settings.h"
#include "access/audit/syslog_export.h"
#include "test/access/audit/logs.h"

namespace {

const std::string someTime = "2027-01-15T08:00:00.123456789Z";

std::string lineOf(const audit::Entry& entry) {
  return audit::encodeLine(audit::bounded(entry), 0, {}, someTime, "one");
}

}  // namespace

Test(audit_format, a_line_has_the_documented_members) {
  const audit::Entry entry{audit::Entry::Decision::denied,
                           "r1",
                           "anna",
                           "0A",
                           "10.0.0.9",
                           "dev",
                           "POST /containers/{id}/start",
                           "container.start",
                           "web",
                           "no",
                           403,
                           7,
                           {{"Image", "nginx"}, {"Empty", ""}}};
  const std::string expected =
      R"({"Sequence":42,"Time":"2027-01-15T08:00:00.123456789Z","Node":"one","Request":"r1",)"
      R"("User":"anna","Credential":"0A","Client":"10.0.0.9","Environment":"dev",)"
      R"("Route":"POST /containers/{id}/start","Action":"container.start","Target":"web",)"
      R"("Decision":"denied","Reason":"no","Status":403,"DurationMs":7,"Count":3,)"
      R"("Details":{"Image":"nginx"},"Previous":")" +
      std::string(64, 'a') + "\"}";
  cr_assert_eq(
      audit::encodeLine(audit::bounded(entry), 3, {41, std::string(64, 'a')}, someTime, "one"),
      expected);
  const audit::Line line = audit::parseLine(expected).value();
  cr_expect(line.sequence == 42 && line.time == someTime && line.previous == std::string(64, 'a'));
  cr_expect_eq(audit::syslogMessage(line, "one"),
               "<108>1 2027-01-15T08:00:00.123456Z one drover - audit - " + expected);
}

Test(line, any_text_gives_one_bounded_line_of_valid_json) {
  for (const std::string filler : {"x", "\n", "\"", "\xff", "\xe2\x82\xac", "\xf0\x9f"}) {
    std::string text;
    while (text.size() < 20'000) text += filler;
    audit::Entry entry{{}, text, text, text, text, text, text, text, text, text, 500, INT64_MAX};
    for (int i = 0; i < 100; i++) entry.details[std::to_string(i) + text] = text;
    const std::string line = audit::encodeLine(audit::bounded(entry), UINT64_MAX, {INT64_MAX},
                                               someTime, std::string(63, 'n'));
    cr_expect_leq(line.size(), audit::maxLine);
    cr_expect(audit::parseLine(line).value().isWellFormed());
    cr_expect(!line.contains('\n'));
    cr_expect(base::text(base::parseJson(line), "Target").ends_with("…"));
  }
}

Test(line, a_users_text_cannot_pose_as_a_member) {
  audit::Entry entry = test::changeOf(R"(x","Environment":"prod)");
  entry.details = {{"A", "b"}, {"Environment", "prod"}};
  const std::string text = lineOf(entry);
  const audit::Line line = audit::parseLine(text).value();
  cr_expect_not(line.has(audit::memberText("Environment", "prod")));
  cr_expect_not(line.has(audit::memberText("User", "ann")));
  cr_expect(line.has(audit::memberText("User", "anna")));
  cr_expect_eq(base::text(base::parseJson(text), "Target"), entry.target);
}

Test(line, no_part_of_a_line_is_a_line) {
  const std::string text = lineOf(test::changeOf("web"));
  for (size_t size = 0; size < text.size(); size++)
    cr_expect_not(audit::parseLine(std::string_view(text).substr(0, size)));
}

Test(settings, syslog_servers_are_sockets_or_tls) {
  const std::pair<const char*, const char*> valid[] = {{"", ""},
                                                       {"/dev/log", "unix:///dev/log"},
                                                       {"unix:///dev/log", "unix:///dev/log"},
                                                       {"tls://logs", "tls://logs:6514"},
                                                       {"tls://10.0.0.1:99", "tls://10.0.0.1:99"},
                                                       {"tls://[::1]", "tls://[::1]:6514"},
                                                       {"tls://[::1]:99", "tls://[::1]:99"}};
  for (const auto& [given, shown] : valid)
    cr_expect_eq(audit::SyslogServer::parse(given).value().text(), shown, "%s", given);
  for (const char* each : {"log", "tcp://logs:514", "tls://", "tls://a:0", "tls://a:65536",
                           "tls://a:b", "tls://::1", "tls://a/b", "tls://a b", "unix://log"})
    cr_expect_not(audit::SyslogServer::parse(each), "%s", each);
  cr_expect_not(audit::SyslogServer::parse("/" + std::string(108, 'x')));
}
