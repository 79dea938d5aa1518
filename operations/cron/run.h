#pragma once

// One run of a job. Times are milliseconds since 1970. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "clients/api/cron.h"

namespace cron {

namespace state {
inline constexpr const char* running = "running";
inline constexpr const char* succeeded = "succeeded";
inline constexpr const char* failed = "failed";
inline constexpr const char* timedOut = "timed-out";
inline constexpr const char* replaced = "replaced";
inline constexpr const char* skipped = "skipped";
inline constexpr const char* missed = "missed";
}  // namespace state

// How much of the end of a run's output is kept.
inline constexpr size_t maxOutput = 64 * 1024;

struct Run {
  std::string id, job;
  int64_t scheduledAt = 0;  // 0 for a run on request
  int64_t startedAt = 0, finishedAt = 0;
  std::string state = state::running;
  std::optional<int64_t> exitCode = {};
  std::string error = {}, node = {}, container = {};  // names
  // The environment whose members may read its output, or empty if only admins may.
  std::string environment = {};

  // ---- what a restart of droverd needs to continue a command
  std::string containerId = {}, exec = {};
  int64_t deadline = 0;

  bool isActive() const { return state == state::running; }
  bool hasFailed() const {
    return state == state::failed || state == state::timedOut || state == state::missed;
  }
  void fields(base::Fields& f) {
    f("ID", id)("Job", job)("Scheduled", scheduledAt)("Started", startedAt)("Finished", finishedAt);
    f("State", state)("ExitCode", exitCode)("Error", error)("Node", node)("Container", container);
    f("Environment", environment)("ContainerID", containerId)("Exec", exec)("Deadline", deadline);
  }
};

// Every node computes the same ID for a scheduled time, which is in seconds.
Run scheduledRun(const std::string& job, int64_t time);
// Returns the run with this state and error, and with the present as its times if it has none.
Run endedRun(Run run, const char* state, std::string error = {});
// Returns nothing for text that is no run.
std::optional<Run> decodeRun(std::string_view json);
api::CronRun shownRun(const Run& run);

void appendOutput(std::string& output, std::string_view bytes);

}  // namespace cron
