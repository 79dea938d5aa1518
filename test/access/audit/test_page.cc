#include "access/audit/page.h"

#include <sys/times.h>

#include <algorithm>
#include <set>

#include "base/api_error.h"
#include "test/access/audit/logs.h"

using test::Texts;

namespace {

// The logs of nodes a and b, and the steps of GET /drover/audit.
struct TwoLogs {
  audit::Page get(const std::string& parameters, const std::string& responding = "ab") {
    const auto query =
        audit::PageQuery::parse(docker::parseQuery(parameters), test::auditEpoch.count() + now);
    std::map<std::string, audit::ScanResult> parts;
    for (const char letter : responding) {
      const std::string node(1, letter);
      const audit::ScanResult part =
          stage.run(audit::scanLog(stage.loop, (letter == 'a' ? a : b).path,
                                   audit::decodeScan(audit::encode(query.scanFor(node)))));
      parts.emplace(node, audit::decodeScanResult(audit::encode(part)).value());
    }
    return audit::mergePage(query, parts);
  }
  Texts targets(const std::string& parameters, const std::string& responding = "ab") {
    return test::column(get(parameters, responding).lines, "Target");
  }
  static void add(const test::AuditDirectory& log, int second, const audit::Entry& entry) {
    log.writer().append(entry, 0, test::auditEpoch + std::chrono::seconds(second));
  }

  test::Stage stage;
  test::AuditDirectory a, b;
  int64_t now = 100;
};

std::string secondText(int second) {
  return std::to_string(test::auditEpoch.count() + second);
}

}  // namespace

Test(page, has_the_newest_entries_of_all_nodes_by_time) {
  TwoLogs logs;
  cr_expect(logs.targets("").empty());
  logs.a.fill(9);
  TwoLogs::add(logs.b, 7, test::changeOf("b7"));
  TwoLogs::add(logs.b, 20, test::changeOf("b20"));
  cr_expect(logs.targets("limit=5") == (Texts{"7", "b7", "8", "9", "b20"}));
  cr_expect(logs.targets("limit=2&after=0") == (Texts{"1", "2"}));
  cr_expect(logs.targets("since=" + secondText(6) + "&until=" + secondText(7)) ==
            (Texts{"6", "7", "b7"}));
}

Test(page, filters_match_whole_values_and_heads_of_other_nodes_are_hidden) {
  TwoLogs logs;
  TwoLogs::add(logs.a, 1, {.user = "ann", .environment = "dev", .target = "1"});
  TwoLogs::add(logs.b, 2, {.user = "anna", .environment = "dev2", .target = "2"});
  TwoLogs::add(logs.a, 3,
               {.decision = audit::Entry::Decision::denied, .user = "ann", .target = "3"});
  TwoLogs::add(logs.a, 4, audit::witnessEntry({"id", "run", {1}}, "b"));
  cr_expect(logs.targets("") == (Texts{"1", "2", "3"}));
  cr_expect(logs.targets("user=ann") == (Texts{"1", "3"}));
  cr_expect(logs.targets("environment=dev") == Texts{"1"});
  cr_expect(logs.targets("user=ann&denied=1") == Texts{"3"});
}

Test(page, cursors_lose_and_repeat_nothing_although_clocks_jump_and_entries_arrive) {
  for (const bool isForward : {false, true}) {
    for (const int limit : {1, 3, 7, 100}) {
      TwoLogs logs;
      audit::ChainWriter writers[] = {logs.a.writer(), logs.b.writer()};
      std::multiset<std::string> expected, seen;
      for (int i = 0; i < 40; i++) {
        const bool matches = i % 5 != 0;
        writers[i % 3 == 0].append(test::changeOf(std::to_string(i), matches ? "anna" : "bert"), 0,
                                   test::auditEpoch + std::chrono::seconds(i / 4 % 6 * 2));
        if (matches) expected.insert(std::to_string(i));
      }
      const std::string query = "user=anna&limit=" + std::to_string(limit);
      audit::Page page = logs.get(query + (isForward ? "&after=0" : ""));
      const audit::Cursor newest = page.after;
      writers[1].append(test::changeOf("new"), 0, test::auditEpoch);
      if (isForward) expected.insert("new");
      while (!page.lines.empty()) {
        for (const std::string& each : test::column(page.lines, "Target")) seen.insert(each);
        std::string next = query;
        next.append(isForward ? "&after=" : "&before=");
        page = logs.get(next.append((isForward ? page.after : page.before).text()));
      }
      cr_expect(seen == expected, "forward %d, limit %d", isForward, limit);
      if (!isForward) cr_expect(logs.targets("after=" + newest.text()) == Texts{"new"});
    }
  }
}

Test(page, the_entries_of_a_node_that_did_not_respond_come_with_the_next_pages) {
  TwoLogs logs;
  logs.a.fill(1);
  logs.b.fill(12);
  logs.now = 10;
  const audit::Page first = logs.get("", "a");
  cr_expect(logs.targets("after=" + first.after.text()) == (Texts{"11", "12"}));
  cr_expect_eq(logs.targets("before=" + first.before.text()).size(), 10);
}

Test(page, a_damaged_line_is_not_returned) {
  TwoLogs logs;
  logs.a.fill(3);
  logs.a.editLine(R"("Target":"2")", [](std::string line) { return line.insert(70, "\"\x1b"); });
  cr_expect(logs.targets("") == (Texts{"1", "3"}));
}

Test(page, bad_queries_are_refused) {
  for (const char* each : {"limit=0", "limit=1001", "limit=x", "since=soon", "until=-", "after=x",
                           "after=1.", "after=1.a", "before=1.a-", "before=1.%0d%0a-1", "user=%zz",
                           "after=99999999999", "before=0&after=0"})
    cr_expect_throw(audit::PageQuery::parse(docker::parseQuery(each), 0), base::ApiError, "%s",
                    each);
}

// The clocks of the test are virtual, apart from times() and the CPU time.
Test(measured, the_first_page_over_a_million_entries_takes_less_than_two_seconds, .timeout = 600) {
  TwoLogs logs;
  audit::ChainWriter writer = logs.a.writer(audit::maxFileSize);
  audit::Entry entry{audit::Entry::Decision::finished,
                     std::string(25, 'r'),
                     "early",
                     std::string(32, 'C'),
                     "10.20.30.40",
                     "prod",
                     "POST /containers/{id}/start",
                     "container.start",
                     "shop-web-1",
                     "",
                     204,
                     312,
                     {{"Image", "shop/web:1.2"}}};
  for (int i = 0; i < 1'000'000; i++) {
    writer.append(entry, 0, test::auditEpoch + std::chrono::milliseconds(i));
    entry.user = "anna";
  }
  auto loopMilliseconds = [] {
    timespec time{};
    ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return time.tv_sec * 1'000 + time.tv_nsec / 1'000'000;
  };
  for (const auto& [query, count] :
       {std::pair{"limit=1000", 1'000}, {"user=early", 1}, {"environment=prod&denied=1", 0}}) {
    tms unused{};
    const clock_t began = ::times(&unused);
    const long loopBefore = loopMilliseconds();
    const audit::Page page = logs.get(query);
    const long onLoop = loopMilliseconds() - loopBefore;
    const long took = (::times(&unused) - began) * 1'000 / ::sysconf(_SC_CLK_TCK);
    cr_log_info("%s: %ld ms, and %ld ms in all turns of the loop", query, took, onLoop);
    cr_expect_eq(std::ranges::count(page.lines, '\n'), count);
#ifdef NDEBUG  // the goals are for the release build
    cr_expect_lt(took, 2'000, "%s: %ld ms", query, took);
    cr_expect_lt(onLoop, 50, "%s: %ld ms on the loop", query, onLoop);
#endif
  }
}
