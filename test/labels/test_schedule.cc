#include "labels/schedule.h"

#include <criterion/criterion.h>

#include <algorithm>
#include <string>

#include "base/duration.h"
#include "labels/problem.h"
#include "test/texts.h"

namespace {

int64_t utcSeconds(const std::string& time) {
  return base::parseTime(time + "Z", 0).value();
}

template <class T>
std::string whyUnparsable(const char* text) {
  try {
    T::parse(text);
    return "";
  } catch (const labels::BadValue& bad) {
    return bad.what + " " + bad.nearest;
  }
}

// Returns "x" for each time that is kept and "-" for the others.
std::string keptMarks(const char* retention, const std::vector<const char*>& times) {
  std::vector<int64_t> seconds(times.size());
  std::ranges::transform(times, seconds.begin(), utcSeconds);
  std::string marks;
  for (bool isKept : labels::Retention::parse(retention).keeps(seconds))
    marks += isKept ? 'x' : '-';
  return marks;
}

}  // namespace

// The first six are examples of crontab(5). January 1, 2026 is a Thursday.
Test(schedule, cron_fields_match_as_in_crontab) {
  const std::pair<const char*, std::vector<const char*>> cases[] = {
      {"5 0 * * *", {"2026-01-01T00:05", "2026-01-02T00:05"}},
      {"15 14 1 * *", {"2026-01-01T14:15", "2026-02-01T14:15"}},
      {"0 22 * * 1-5", {"2026-01-01T22:00", "2026-01-02T22:00", "2026-01-05T22:00"}},
      {"23 0-23/2 * * *", {"2026-01-01T00:23", "2026-01-01T02:23"}},
      {"5 4 * * sun", {"2026-01-04T04:05", "2026-01-11T04:05"}},
      {"30 4 1,15 * 5",
       {"2026-01-01T04:30", "2026-01-02T04:30", "2026-01-09T04:30", "2026-01-15T04:30"}},
      {"0 0 */2 * sun", {"2026-01-11", "2026-01-25", "2026-02-01"}},
      {"0 0 * * 7", {"2026-01-04"}},
      {"0 0 * * Sat-SUN", {"2026-01-03", "2026-01-04", "2026-01-10"}},
      {" 0\t0  1 MARCH, dec * ", {"2026-03-01", "2026-12-01", "2027-03-01"}},
      {"10/25 0 * * *", {"2026-01-01T00:10", "2026-01-01T00:35", "2026-01-02T00:10"}},
      {"0 0 29 2 *", {"2028-02-29", "2032-02-29"}},
      {"0 0 29 2 */7", {"2032-02-29", "2060-02-29", "2088-02-29", "2128-02-29"}},
      {"0 0 30 2 mon", {"2026-02-02"}},
      {"@hourly", {"2026-01-01T01:00"}},
      {" @Daily", {"2026-01-02"}},
      {"@weekly", {"2026-01-04"}},
      {"@monthly", {"2026-02-01"}}};
  for (const auto& [text, runs] : cases) {
    int64_t time = utcSeconds("2026-01-01");
    for (const char* run : runs) {
      time = labels::Schedule::parse(text).nextAfter(time, 12'345);
      cr_expect_eq(time, utcSeconds(run), "%s: %s", text, run);
    }
  }
}

Test(schedule, durations_repeat_at_the_spread) {
  const std::pair<const char*, int64_t> cases[] = {
      {"5m", 300},       {" 1 H 30m ", 5'400}, {"7d", 604'800},   {"1.5d", 129'600},
      {"1w1d", 691'200}, {"Hourly", 3'600},    {"daily", 86'400}, {"weekly", 604'800}};
  for (const auto& [text, period] : cases) {
    const labels::Schedule schedule = labels::Schedule::parse(text);
    cr_expect_eq(schedule.nextAfter(0, 7), 7, "%s", text);
    cr_expect_eq(schedule.nextAfter(7, 7), period + 7, "%s", text);
    cr_expect_leq(schedule.nextAfter(0, UINT64_MAX), period, "%s", text);
  }
}

Test(schedule, off_and_extreme_times_are_safe) {
  cr_expect(!labels::Schedule::parse(" OFF ").isOn());
  cr_expect_eq(labels::Schedule().nextAfter(0, 0), INT64_MAX);
  for (const char* text : {"1h", "@monthly"}) {
    cr_expect_eq(labels::Schedule::parse(text).nextAfter(INT64_MAX, 1), INT64_MAX);
    cr_expect_lt(labels::Schedule::parse(text).nextAfter(INT64_MIN, 1), 0);
  }
}

Test(schedule, mistakes_are_explained) {
  const std::pair<const char*, const char*> cases[] = {{"", "not a schedule"},
                                                       {"4m", "at least 5m"},
                                                       {"0", "at least 5m"},
                                                       {"60", "not a schedule"},
                                                       {"1 2h", "not a schedule"},
                                                       {"9999w", "not a schedule"},
                                                       {"0 0 0 * * *", "five cron fields"},
                                                       {"60 * * * *", "minute; use 0 to 59"},
                                                       {"0 0 0 * *", "day of the month"},
                                                       {"0 0 * * 8", "such as mon"},
                                                       {"0 1,,2 * * *", "hour"},
                                                       {"*/0 * * * *", "step"},
                                                       {"0 5-1 * * *", "ends before"},
                                                       {"0 0 30 2 *", "never matches"},
                                                       {"0 0 31 apr,jun *", "never matches"}};
  for (const auto& [text, words] : cases)
    cr_expect(test::holds(whyUnparsable<labels::Schedule>(text), words), "%s", text);
}

Test(retention, counts_are_read_or_explained) {
  const labels::Retention read = labels::Retention::parse(" Last = 2, YEARLY=3,");
  cr_expect(read.last == 2 && read.yearly == 3 && read.hourly == 0);
  const std::pair<const char*, const char*> cases[] = {
      {"", "keeps nothing"},        {"daily=0", "keeps nothing"}, {"7", "period=count"},
      {"dayly=7", "daily"},         {"daily=-1", "not a number"}, {"daily=1,daily=2", "twice"},
      {"last=4294967296", "number"}};
  for (const auto& [text, words] : cases)
    cr_expect(test::holds(whyUnparsable<labels::Retention>(text), words), "%s", text);
}

// From "Removing backup snapshots" in restic's documentation: a backup on each of twelve Sundays.
Test(retention, only_periods_with_a_snapshot_count) {
  cr_expect_eq(keptMarks("daily=4", {"2019-09-01", "2019-09-08", "2019-09-15", "2019-09-22",
                                     "2019-09-29", "2019-10-06", "2019-10-13", "2019-10-20",
                                     "2019-10-27", "2019-11-03", "2019-11-10", "2019-11-17"}),
               "--------xxxx");
}

// From the same page: daily backups for 100 years. These end on Sunday, June 28, 2026, so 7 days
// are kept, 4 more weeks, 10 more months (May ends on a Sunday) and 73 more years.
Test(retention, rules_overlap) {
  std::vector<int64_t> times(36'525, utcSeconds("2026-06-28"));
  for (size_t i = 0; i < times.size(); i++) times[i] -= static_cast<int64_t>(i) * 86'400;
  const std::vector<bool> kept =
      labels::Retention::parse("daily=7,weekly=5,monthly=12,yearly=75").keeps(times);
  cr_expect_eq(std::count(kept.begin(), kept.end(), true), 7 + 4 + 10 + 73);
}

Test(retention, weeks_start_on_monday_and_span_the_new_year) {
  cr_expect_eq(keptMarks("weekly=3", {"2026-01-05", "2025-12-28T23:59", "2026-01-04T23:59",
                                      "2025-12-29", "2025-12-01"}),
               "xxx--");
}

Test(retention, the_oldest_is_kept_while_a_count_is_not_reached) {
  const std::vector<const char*> times{"2026-01-01T01:00", "2026-01-01T02:00", "2026-01-01T02:30"};
  cr_expect_eq(keptMarks("daily=2", times), "x-x");
  cr_expect_eq(keptMarks("daily=1", times), "--x");
  cr_expect_eq(keptMarks("last=2", times), "-xx");
}

Test(retention, the_newest_is_always_kept) {
  const int64_t times[] = {5, 9, 9, 1};
  cr_expect(labels::Retention().keeps(times) == (std::vector{false, false, true, false}));
  cr_expect(labels::Retention().keeps({}).empty());
}
