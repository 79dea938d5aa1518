// The expected times follow the EU's rule: clocks change at 01:00 UTC on the last Sundays of March
// and October, which are March 29 and October 25 in 2026.

#include <criterion/criterion.h>

#include "base/rfc3339.h"
#include "labels/problem.h"
#include "labels/schedule.h"

namespace {

int64_t midnightOf(int month, int day) {
  const std::chrono::sys_days date = std::chrono::year(2026) / month / day;
  return std::chrono::sys_seconds(date).time_since_epoch().count();
}

// Returns the next runs in UTC, as "MM-DDTHH:MM:SS" with spaces between them.
std::string runsAfter(const char* schedule, int64_t time, int count) {
  const labels::Schedule parsed = labels::Schedule::parseForJob(schedule);
  std::string all;
  for (int i = 0; i < count; i++) {
    time = parsed.nextAfter(time, 0);
    all.append(all.empty() ? "" : " ").append(base::timeText(time).substr(5, 14));
  }
  return all;
}

void expectRuns(const char* schedule, int64_t after, const std::string& expected) {
  const auto count = static_cast<int>(std::ranges::count(expected, 'T'));
  const std::string actual = runsAfter(schedule, after, count);
  cr_expect(actual == expected, "%s: %s", schedule, actual.c_str());
}

}  // namespace

Test(job_schedule, a_skipped_time_is_due_when_the_clocks_change) {
  expectRuns("CRON_TZ=Europe/Berlin 30 2 * * *", midnightOf(3, 28),
             "03-28T01:30:00 03-29T01:00:00 03-30T00:30:00");
}

Test(job_schedule, a_repeated_time_is_due_once) {
  expectRuns("CRON_TZ=Europe/Berlin 30 2 * * *", midnightOf(10, 24),
             "10-24T00:30:00 10-25T00:30:00 10-26T01:30:00");
  expectRuns("CRON_TZ=Europe/Berlin 30 2 * * *", midnightOf(10, 25) + 4000, "10-26T01:30:00");
}

Test(job_schedule, an_hourly_schedule_runs_every_hour_across_both_changes) {
  expectRuns("CRON_TZ=Europe/Berlin 15 * * * *", midnightOf(10, 25),
             "10-25T00:15:00 10-25T01:15:00 10-25T02:15:00");
  expectRuns("CRON_TZ=Europe/Berlin 15 * * * *", midnightOf(3, 29),
             "03-29T00:15:00 03-29T01:15:00 03-29T02:15:00");
}

Test(job_schedule, the_day_is_that_of_the_zone) {
  // January 5, 2026 is a Monday, and Tokyo is nine hours ahead.
  expectRuns("CRON_TZ=Asia/Tokyo 0 1 * * 1", midnightOf(1, 1), "01-04T16:00:00 01-11T16:00:00");
}

Test(job_schedule, six_fields_start_with_the_second) {
  expectRuns("*/20 * * * * *", midnightOf(1, 1), "01-01T00:00:20 01-01T00:00:40 01-01T00:01:00");
  expectRuns("@every 90s", midnightOf(1, 1), "01-01T00:01:30 01-01T00:03:00");
}

Test(job_schedule, malformed_schedules_and_unknown_zones_are_refused) {
  for (const char* text : {"", "* * * *", "61 * * * *", "* * * * * * *", "@every", "@every 0s",
                           "CRON_TZ=Mars/Olympus 0 0 * * *", "CRON_TZ=Europe/Berlin"})
    cr_expect_throw(labels::Schedule::parseForJob(text), labels::BadValue, "%s", text);
  for (const char* name : {"", "Europe", "../../etc/passwd", "/etc/localtime", "localtime"})
    cr_expect_throw(labels::TimeZone::parse(name), labels::BadValue, "%s", name);
}
