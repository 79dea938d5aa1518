// cron.

#include <ostream>

#include "base/duration.h"
#include "base/wall_clock.h"
#include "clients/api/cron.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

std::string cronPath(const Context& context, const char* action) {
  if (context.operands[0].empty()) throw UsageError("the job's name is empty");
  return "/drover/cron/" + escaped(context.operands[0]) + "/" + action;
}

std::string runDate(const std::string& text) {
  const std::optional<int64_t> time = base::parseTime(text, 0);
  return time && !text.empty() ? dateOf(static_cast<uint64_t>(*time)) : "";
}

std::string runDuration(const api::CronRun& run) {
  if (run.state == "skipped" || run.state == "missed") return "";
  const int64_t now = base::unixTime();
  const int64_t end =
      run.finishedAt.empty() ? now : base::parseTime(run.finishedAt, 0).value_or(now);
  return base::ageOf(std::max<int64_t>(end - base::parseTime(run.startedAt, 0).value_or(end), 0));
}

auto ofLastRun(std::function<std::string(const api::CronRun&)> text) {
  return [text = std::move(text)](const api::CronJob& job) {
    return job.lastRun ? text(*job.lastRun) : "";
  };
}

int listCronJobs(Context& context) {
  const auto all = context.client.get<std::vector<api::CronJob>>("/drover/cron");
  printList(
      context, all.items(),
      {{"NAME", &api::CronJob::name, SIZE_MAX},
       {"KIND", &api::CronJob::kind},
       {"SCHEDULE", &api::CronJob::schedule},
       {"TIME ZONE", &api::CronJob::timeZone},
       {"NEXT RUN", [](const api::CronJob& job) { return runDate(job.nextRunAt); }},
       {"LAST RUN", ofLastRun([](const api::CronRun& run) { return runDate(run.startedAt); })},
       {"STATE", ofLastRun(&api::CronRun::state)},
       {"ERROR", ofLastRun(&api::CronRun::error)}});
  return exitSuccess;
}

int listCronRuns(Context& context) {
  const auto history = context.client.get<api::CronHistory>(cronPath(context, "runs"));
  printList(context, history.items(history.runs),
            {{"RUN", &api::CronRun::id},
             {"SCHEDULED",
              [](const api::CronRun& run) {
                return run.scheduledAt.empty() ? "on request" : runDate(run.scheduledAt);
              }},
             {"STARTED",
              [](const api::CronRun& run) {
                return runDuration(run).empty() ? "" : runDate(run.startedAt);
              }},
             {"DURATION", runDuration},
             {"STATE", &api::CronRun::state},
             {"EXIT", &api::CronRun::exitCode},
             {"NODE", &api::CronRun::node},
             {"ERROR", &api::CronRun::error}});
  printWarnings(context, history.warnings);
  return history.warnings.empty() ? exitSuccess : exitPartial;
}

// The output is written as the job wrote it, as `docker logs` does.
void printRunOutput(Context& context, const std::string& run) {
  context.out << context.client.call({"GET", cronPath(context, "output?run=") + escaped(run)}).body
              << std::flush;
}

int showCronOutput(Context& context) {
  printRunOutput(context, context.operands.size() > 1 ? context.operands[1] : "");
  return exitSuccess;
}

api::CronRun awaitCronRun(Context& context, const std::string& id) {
  constexpr std::chrono::milliseconds poll(250);
  constexpr int longestAbsence = 120;  // polls
  const Progress progress(context, "Waiting for run " + id);
  for (int absences = 0; absences < longestAbsence; std::this_thread::sleep_for(poll)) {
    const auto history = context.client.get<api::CronHistory>(cronPath(context, "runs"));
    const auto run = std::ranges::find(history.runs, id, &api::CronRun::id);
    if (run != history.runs.end() && run->state != "running") return *run;
    absences = run == history.runs.end() ? absences + 1 : 0;
  }
  throw std::runtime_error("no node reports run " + id + "; see \"docker drover cron history\"");
}

int runCronJob(Context& context) {
  const std::string id = context.client.post<api::CronRun>(cronPath(context, "run")).id;
  if (context.has("detach")) {
    context.out << id << "\n";
    return exitSuccess;
  }
  const api::CronRun run = awaitCronRun(context, id);
  printRunOutput(context, id);
  if (run.state != "succeeded")
    throw std::runtime_error("run " + id + " did not succeed: " + run.error);
  return exitSuccess;
}

}  // namespace

Commands cronCommands() {
  return {{"cron ls", "", "List the scheduled jobs", listOptions(), listCronJobs},
          {"cron history", "JOB", "List the runs of a job, the newest first", listOptions(),
           listCronRuns},
          {"cron logs",
           "JOB [RUN]",
           "Show the output of a run, by default of the last one",
           {},
           showCronOutput},
          {"cron run",
           "JOB",
           "Run a job now, wait for it, and show its output",
           {{"-d,--detach", "", "Print the run's ID, and do not wait"}},
           runCronJob}};
}

}  // namespace cli
