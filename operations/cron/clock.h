#pragma once

// The object cron-clock, which says how far the schedules of the cluster have been carried out. One
// write covers all runs that are due together. Times are seconds since 1970. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/fields.h"
#include "cluster/catalog/object_kind.h"
#include "labels/cron.h"

namespace cron {

// A run that is due, and is not known to have started.
struct DueRun {
  std::string job;
  int64_t time = 0;
  std::string node = {};  // that may have been asked to run the command
  bool operator==(const DueRun&) const = default;
  void fields(base::Fields& f) { f("Job", job)("Time", time)("Node", node); }
};

struct Clock {
  int64_t through = 0;  // every scheduled time up to this one is in `due`, or is done
  std::vector<DueRun> due;
  // The nodes whose containers are unknown, as after a restart of the cluster. Each has the value
  // that `through` had when the clock moved on without their jobs.
  std::map<std::string, int64_t> absent = {};
  bool operator==(const Clock&) const = default;
  void fields(base::Fields& f) { f("Through", through)("Due", due)("Absent", absent); }
};

std::optional<Clock> decodeClock(std::string_view json);

inline constexpr catalog::ObjectKind<Clock> clockKind{
    "cron-clock", [](std::string_view, const auto& stored) { return decodeClock(stored.value); },
    [](const Clock& clock) { return base::encodeJson(clock); }};

// Returns the last scheduled time after `after` and up to `now`. Earlier ones are not made up.
std::optional<int64_t> lastDueTime(const labels::Schedule& schedule, int64_t after, int64_t now);
// Whether it is too late to start the run.
bool isMissed(const labels::CronJob& job, int64_t time, int64_t now);
// Whether the run waits for a container with this health status. After a reboot, a database is
// still starting when its job is made up. The run never waits so long that it would be missed.
bool awaitsHealth(const labels::CronJob& job, std::string_view health, int64_t time, int64_t now);
// Returns the time after which runs are due. A leader's clock can be behind that of its
// predecessor, but one that is far behind has been corrected.
int64_t doneThrough(const Clock& clock, int64_t now);

}  // namespace cron
