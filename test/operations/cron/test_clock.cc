#include <criterion/criterion.h>

#include "operations/cron/clock.h"

Test(cron_clock, only_the_last_time_of_an_outage_is_due) {
  const auto schedule = labels::Schedule::parseForJob("*/10 * * * * *");
  cr_expect(cron::lastDueTime(schedule, 1000, 1009) == std::nullopt);
  cr_expect(cron::lastDueTime(schedule, 1000, 1010) == 1010);
  cr_expect(cron::lastDueTime(schedule, 1000, 90'000'017) == 90'000'010);
}

Test(cron_clock, a_run_is_missed_after_its_window) {
  labels::CronJob job;
  cr_expect_not(cron::isMissed(job, 100, 3700));
  cr_expect(cron::isMissed(job, 100, 3701));
  job.catchUp = {};
  cr_expect_not(cron::isMissed(job, 100, 103));
  cr_expect(cron::isMissed(job, 100, 160));
}

Test(cron_clock, a_leader_with_a_slow_clock_repeats_nothing) {
  cr_expect_eq(cron::doneThrough({100'030, {}}, 100'000), 100'030);
}

Test(cron_clock, a_clock_that_was_far_ahead_does_not_stop_all_jobs) {
  cr_expect_eq(cron::doneThrough({900'000, {}}, 100'000), 100'000);
}

Test(cron_clock, the_stored_object_is_read_or_refused) {
  const cron::Clock expected{7, {{"shop_web", 5, "n1"}}};
  cr_expect(cron::decodeClock(R"({"Through":7,"Due":[{"Job":"shop_web","Time":5,"Node":"n1"}]})") ==
            expected);
  for (const char* json : {"", R"({"Through":99999999999})", R"({"Due":[{"Time":99999999999}]})"})
    cr_expect_not(cron::decodeClock(json).has_value(), "%s", json);
}

Test(cron_clock, a_run_waits_for_a_health_check_until_it_would_be_missed) {
  labels::CronJob job;
  job.schedule = labels::Schedule::parseForJob("@daily");
  cr_expect(cron::awaitsHealth(job, "starting", 86'400, 86'400 + 3000));
  cr_expect_not(cron::awaitsHealth(job, "starting", 86'400, 86'400 + 3599));
  cr_expect_not(cron::awaitsHealth(job, "unhealthy", 86'400, 86'400));
}
