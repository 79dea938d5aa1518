// Schedules of jobs and the stored clock are parsed or refused, and a schedule moves forward.

#include <string>

#include "labels/cron.h"
#include "operations/cron/clock.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr int64_t beforeClocksChange = 1'792'886'400;
  const std::string input(reinterpret_cast<const char*>(data), size);
  cron::decodeClock(input);
  const labels::CronJobs found = labels::cronJobsOf({{"io.drover.cron.schedule", input}});
  for (const labels::CronJob& job : found.jobs)
    fuzz::require(job.schedule.nextAfter(beforeClocksChange, 0) > beforeClocksChange);
  return 0;
}
