#include "access/audit/journal.h"

#include <sys/resource.h>
#include <sys/un.h>

#include <algorithm>

#include "access/audit/syslog_export.h"
#include "test/access/audit/logs.h"
#include "test/faults/virtual_time.h"
#include "test/texts.h"

using namespace std::chrono_literals;
using test::Texts;

namespace {

struct JournalStage : test::AuditDirectory {
  explicit JournalStage(audit::AuditSettings settings = {})
      : journal(stage.loop, log, std::move(settings), path, "one") {}
  void wait(base::milliseconds time) {
    for (; time > 0s; time -= 5s)
      stage.run(base::sleepFor(stage.loop, std::min<base::milliseconds>(time, 5s)));
  }

  test::Stage stage;
  base::Log log{-1};
  audit::Journal journal;
};

audit::Entry refusalOf(std::string user, std::string target) {
  audit::Entry entry = test::changeOf(std::move(target), std::move(user));
  entry.decision = audit::Entry::Decision::denied;
  return entry;
}

void limitFileSize(rlim_t bytes) {
  std::signal(SIGXFSZ, SIG_IGN);
  const rlimit limit{bytes, RLIM_INFINITY};
  cr_assert_eq(::setrlimit(RLIMIT_FSIZE, &limit), 0);
}

// A mock of a local syslog daemon.
struct DatagramServer {
  explicit DatagramServer(const std::string& path) {
    sockaddr_un address{AF_UNIX, {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    ::unlink(path.c_str());
    cr_assert_eq(::bind(socket.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  }
  // Returns the targets of the entries that have arrived.
  Texts take() const {
    std::string lines, message(audit::maxLine, '\0');
    for (ssize_t size = 0; (size = ::read(socket.get(), message.data(), message.size())) > 0;)
      lines.append(message, message.find('{'), static_cast<size_t>(size) - message.find('{')) +=
          '\n';
    return test::column(lines, "Target");
  }
  base::Fd socket{::socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0)};
};

}  // namespace

Test(journal, an_entry_is_in_the_file_at_once_and_synced_within_a_second) {
  JournalStage s;
  cr_assert(s.journal.write(test::changeOf("web")));
  cr_expect(test::column(s.text(), "Action") == (Texts{"audit.start", "container.start"}));
  cr_expect_eq(s.journal.syncedHead().sequence, 0);
  s.wait(1100ms);
  cr_expect(s.journal.syncedHead() == s.journal.head());
}

Test(journal, a_failed_write_is_reported_and_the_gap_is_recorded) {
  JournalStage s;
  limitFileSize(s.text().size() + 10);
  const bool isWritten =
      s.journal.write(test::changeOf("a")) || s.journal.write(test::changeOf("b"));
  s.wait(3s);
  const std::string error = s.journal.error();
  limitFileSize(RLIM_INFINITY);
  cr_expect(!isWritten && test::holds(error, "cannot write") && s.journal.failures() == 2);
  s.wait(2s);
  cr_expect(s.journal.error().empty());
  cr_expect(test::column(s.text(), "Action") == (Texts{"audit.start", "audit.gap"}));
  cr_expect(test::holds(s.text(), R"("Lost":"2")"));
  cr_expect(s.check(s.journal.head()).problems.empty());
}

Test(journal, repeated_refusals_are_counted_and_changes_are_not) {
  JournalStage s;
  for (int i = 0; i < 5; i++) {
    cr_expect(s.journal.write(refusalOf("anna", "refused")));
    cr_expect(s.journal.write(test::changeOf("changed")));
  }
  cr_expect_eq(test::occurrences(s.text(), "refused"), 1);
  s.wait(62s);
  cr_expect_eq(test::occurrences(s.text(), "changed"), 5);
  cr_expect(test::holds(s.text(), R"("Target":"refused","Decision":"denied","Count":4)"));
}

Test(repeats, an_anonymous_flood_is_counted_and_hides_no_refusal_of_a_user) {
  audit::Repeats repeats;
  size_t written = 0;
  for (int i = 0; i < 1'000; i++) {
    audit::Entry signIn = refusalOf(std::to_string(i), "");
    signIn.action = "login.finish";
    written += !repeats.absorbs(i % 2 ? signIn : refusalOf("", std::to_string(i)));
  }
  cr_expect_eq(written, audit::Repeats::maxAnonymous);
  cr_expect_not(repeats.absorbs(refusalOf("anna", "web")));
  const auto summaries = repeats.take();
  cr_assert_eq(summaries.size(), 1);
  cr_expect(summaries[0].count == 1'000 - written && summaries[0].entry.action == "audit.overflow");
  cr_expect_not(repeats.absorbs(refusalOf("", "after the window")));
}

Test(repeats, many_users_need_bounded_memory_and_every_refusal_counts) {
  audit::Repeats repeats;
  uint64_t total = 0;
  for (int i = 0; i < 5'000; i++) total += !repeats.absorbs(refusalOf(std::to_string(i), "web"));
  cr_expect_eq(total, audit::Repeats::maxOfUsers);
  const auto summaries = repeats.take();
  cr_expect_leq(summaries.size(), audit::Repeats::maxOfUsers + 1);
  for (const auto& each : summaries) total += each.count;
  cr_expect_eq(total, 5'000);
}

Test(journal, retention_by_size_is_no_truncation_but_a_further_deletion_is) {
  JournalStage s({.auditMaxBytes = 1 << 20});
  for (int i = 0; i < 4'000; i++) s.journal.write(test::changeOf(std::string(200, 'x')));
  s.wait(2s);
  cr_expect(s.text().size() <= 1 << 20 && s.text().size() > 800'000);
  cr_expect_gt(s.files().front().first, 1);
  cr_expect(s.check(s.journal.head()).problems.empty());
  std::filesystem::remove(s.files().front().path);
  cr_expect_eq(s.check(s.journal.head()).problems.size(), 1);
}

Test(journal, retention_by_age_also_empties_an_idle_log) {
  JournalStage s({.auditKeep = 1h});
  s.journal.write(test::changeOf("old"));
  s.wait(2s);
  cr_expect(test::holds(s.text(), "old"));
  faults::letPass(2h);
  s.stage.turns(1);
  s.wait(2s);
  cr_expect(test::column(s.text(), "Action") == Texts{"audit.retention"});
  cr_expect(s.check(s.journal.head()).problems.empty());
}

Test(syslog_export, resumes_after_an_outage_and_after_a_restart) {
  const test::AuditDirectory directory;
  test::Stage stage;
  base::Log log(-1);
  const audit::AuditSettings settings{.auditSyslog = {.path = directory.parent / "log"}};
  auto wait = [&] { stage.run(base::sleepFor(stage.loop, 9s)); };
  {
    audit::Journal journal(stage.loop, log, settings, directory.path, "one");
    const audit::SyslogExport syslog(stage.loop, log, journal, settings, "one");
    journal.write(test::changeOf("early"));
    wait();
    cr_expect(syslog.lag() == 2 && test::holds(syslog.error(), "No such file"));
    const DatagramServer server(settings.auditSyslog.path);
    wait();
    cr_expect(server.take() == (Texts{"", "early"}));
    wait();
    cr_expect(syslog.lag() == 0 && syslog.error().empty());
    journal.write(test::changeOf("late"));
  }
  const DatagramServer server(settings.auditSyslog.path);
  const audit::Journal journal(stage.loop, log, settings, directory.path, "one");
  const audit::SyslogExport syslog(stage.loop, log, journal, settings, "one");
  wait();
  cr_expect(server.take() == (Texts{"late", ""}));
}

Test(syslog_export, a_server_that_does_not_read_is_reported_and_delays_no_entry) {
  JournalStage s;
  const audit::AuditSettings settings{.auditSyslog = {.path = s.parent / "log"}};
  const DatagramServer server(settings.auditSyslog.path);
  const audit::SyslogExport syslog(s.stage.loop, s.log, s.journal, settings, "one");
  for (int second = 0; second < 40; second++) {
    for (int i = 0; i < 50; i++) cr_assert(s.journal.write(test::changeOf("web")));
    s.wait(1s);
  }
  cr_expect(syslog.lag() == 2'001 && test::holds(syslog.error(), "does not read"));
}
