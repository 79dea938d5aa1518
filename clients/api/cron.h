#pragma once

// Scheduled jobs and their runs. Times are in RFC 3339, or empty.

#include "clients/api/common.h"

namespace api {

struct CronRun {
  Text id, scheduledAt, startedAt, finishedAt, state, node, container, error;
  std::optional<int64_t> exitCode;
  void fields(Fields& f) {
    f("ID", id)("ScheduledAt", scheduledAt, "Empty for a run on request.");
    f("StartedAt", startedAt)("FinishedAt", finishedAt);
    f("State", state).oneOf("running succeeded failed timed-out replaced skipped missed");
    f("ExitCode", exitCode)("Node", node)("Container", container)("Error", error);
  }
};

struct CronJob {
  Text id, name, kind, schedule, timeZone, nextRunAt;
  std::optional<CronRun> lastRun;
  void fields(Fields& f) {
    f("ID", id)("Name", name)("Kind", kind).oneOf("command service");
    f("Schedule", schedule)("TimeZone", timeZone)("NextRunAt", nextRunAt);
    f("LastRun", lastRun, "The active run, or else the last one that was not skipped.");
  }
};

struct CronHistory {
  std::vector<CronRun> runs;
  Texts warnings;
  void fields(Fields& f) { f("Runs", runs, "The newest first.")("Warnings", warnings); }
};

}  // namespace api
