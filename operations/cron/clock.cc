#include "operations/cron/clock.h"

#include <algorithm>

namespace cron {
namespace {

// A run that starts this late is on time, also without a window to catch up.
constexpr int64_t onTimeSeconds = 10, clockCorrectionSeconds = 3600;

}  // namespace

std::optional<Clock> decodeClock(std::string_view json) {
  const auto isTime = [](int64_t time) { return time >= 0 && time <= int64_t{1} << 33; };
  try {
    const rapidjson::Document stored = base::parseJson(json);
    if (!stored.IsObject()) return std::nullopt;
    Clock clock = base::decodeJson<Clock>(stored);
    if (!isTime(clock.through) || !std::ranges::all_of(clock.due, isTime, &DueRun::time) ||
        !std::ranges::all_of(clock.absent, [&](const auto& each) { return isTime(each.second); }))
      return std::nullopt;
    return clock;
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

// A search by halves, because a schedule of seconds has many times in a long outage.
std::optional<int64_t> lastDueTime(const labels::Schedule& schedule, int64_t after, int64_t now) {
  int64_t due = schedule.nextAfter(after, 0);
  if (due > now) return std::nullopt;
  for (int64_t limit = now; due < limit;) {
    const int64_t middle = due + (limit - due) / 2, next = schedule.nextAfter(middle, 0);
    if (next <= now) {
      due = next;
    } else {
      limit = middle;
    }
  }
  return due;
}

bool isMissed(const labels::CronJob& job, int64_t time, int64_t now) {
  return now - time >
         std::max(std::chrono::floor<std::chrono::seconds>(job.catchUp).count(), onTimeSeconds);
}

bool awaitsHealth(const labels::CronJob& job, std::string_view health, int64_t time, int64_t now) {
  constexpr int64_t marginSeconds = 5;
  return health == "starting" && !isMissed(job, time, now + marginSeconds) &&
         !lastDueTime(job.schedule, time, now + marginSeconds);
}

int64_t doneThrough(const Clock& clock, int64_t now) {
  return clock.through > now + clockCorrectionSeconds ? now : clock.through;
}

}  // namespace cron
