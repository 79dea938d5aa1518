#include "operations/cron/run.h"

#include "base/digest.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace cron {

Run scheduledRun(const std::string& job, int64_t time) {
  return {base::sha256(job + "@" + std::to_string(time)).substr(0, 12), job, time * 1000};
}

Run endedRun(Run run, const char* state, std::string error) {
  run.state = state;
  run.error = std::move(error);
  run.finishedAt = base::unixTime<std::chrono::milliseconds>();
  if (run.startedAt == 0) run.startedAt = run.finishedAt;
  return run;
}

std::optional<Run> decodeRun(std::string_view json) {
  constexpr int64_t latest = int64_t{1} << 43;
  try {
    Run run = base::decodeJson<Run>(base::parseJson(json));
    for (const int64_t each : {run.scheduledAt, run.startedAt, run.finishedAt, run.deadline}) {
      if (each < 0 || each > latest) return std::nullopt;
    }
    return run.id.empty() ? std::nullopt : std::optional(std::move(run));
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

api::CronRun shownRun(const Run& run) {
  const auto shown = [](int64_t time) {
    return time == 0 ? "" : base::rfc3339(std::chrono::milliseconds(time));
  };
  return {run.id,
          shown(run.scheduledAt),
          shown(run.startedAt),
          shown(run.finishedAt),
          run.state,
          run.node,
          run.container,
          run.error,
          run.exitCode};
}

void appendOutput(std::string& output, std::string_view bytes) {
  output.append(bytes);
  if (output.size() > maxOutput) output.erase(0, output.size() - maxOutput);
}

}  // namespace cron
