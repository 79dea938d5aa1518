#include "clients/cli/jobs.h"

#include <algorithm>
#include <ostream>
#include <sstream>
#include <utility>

#include "clients/api/storage.h"

namespace cli {
namespace {

constexpr std::chrono::milliseconds firstJobPoll(100), slowestJobPoll(500);
// After about five seconds, the user is told how to cancel the job.
constexpr size_t pollsBeforeJobHint = 12;

std::string jobPath(const std::string& id) {
  return "/drover/jobs/" + escaped(id);
}

Reply<api::Job> pollJob(Client& client, const std::string& id) {
  try {
    return client.get<api::Job>(jobPath(id));
  } catch (const std::exception& error) {
    const auto* refusal = dynamic_cast<const ApiError*>(&error);
    const std::string advice =
        refusal && refusal->status == 404
            ? "Its node may have restarted. Check the result with \"docker drover volume ls\"."
            : "It may still be running. Check it with \"docker drover job inspect " + id + "\".";
    throw std::runtime_error(printable("cannot follow job " + id + ": " + error.what()) + "\n" +
                             printable(advice));
  }
}

// Returns the job once it has ended.
Reply<api::Job> followJob(Context& context, Reply<api::Job> job) {
  const std::string id = job.id;
  std::string shownProgress;
  Words shownWarnings;
  std::chrono::milliseconds pause = firstJobPoll;
  for (size_t polls = 0;; polls++) {
    for (const std::string& each : job.warnings) {
      if (std::ranges::find(shownWarnings, each) != shownWarnings.end()) continue;
      shownWarnings.push_back(each);
      printWarnings(context, {each});
    }
    const std::string progress = printable(job.progress);
    if (!progress.empty() && std::exchange(shownProgress, progress) != progress)
      context.err << progress << std::endl;
    if (job.state != "running") return job;
    if (polls == pollsBeforeJobHint)
      context.err << "The job continues if you interrupt this command. To stop it, run \"docker "
                  << "drover job cancel " << printable(id) << "\"." << std::endl;
    std::this_thread::sleep_for(pause);
    pause = std::min(pause + firstJobPoll, slowestJobPoll);
    job = pollJob(context.client, id);
  }
}

int inspectJob(Context& context) {
  const auto job = context.client.get<api::Job>(jobPath(context.operands[0]));
  Rows rows{{"ID", job.id},       {"Kind", job.kind},         {"Volume", job.volume},
            {"State", job.state}, {"Progress", job.progress}, {"Result", job.result},
            {"Error", job.error}};
  for (const std::string& each : job.warnings) rows.push_back({"Warning", each});
  printDetails(context, job.sent, std::move(rows));
  return exitSuccess;
}

int cancelJob(Context& context) {
  context.client.call({"DELETE", jobPath(context.operands[0])});
  context.out << context.operands[0] << "\n";
  return exitSuccess;
}

}  // namespace

std::vector<Option> jobOptions(std::initializer_list<Option> more) {
  std::vector<Option> options(more);
  options.push_back({"-d,--detach", "", "Print the job's ID instead of waiting for it"});
  options.push_back(formatOption);
  return options;
}

int runJob(Context& context, std::string target, std::string body) {
  auto started = context.client.post<api::Job>(std::move(target), std::move(body));
  const std::string id = printable(started.id);
  if (id.empty()) throw std::runtime_error("the daemon's response does not describe a job");
  if (context.has("detach")) {
    printWarnings(context, started.warnings);
    if (!printedAsJson(context, started.sent)) context.out << id << "\n";
    return exitSuccess;
  }
  const Reply<api::Job> job = followJob(context, std::move(started));
  const bool isPrinted = printedAsJson(context, job.sent);
  if (job.state != "done")
    throw std::runtime_error(
        printable(job.error.empty() ? "job " + id + ": " + job.state : job.error));
  std::istringstream result(isPrinted ? "" : job.result);
  for (std::string line; std::getline(result, line);) context.out << printable(line) << "\n";
  return exitSuccess;
}

Commands jobCommands() {
  return {{"job inspect", "JOB", "Show the state of a job", {formatOption}, inspectJob},
          {"job cancel", "JOB", "Cancel a running job", {}, cancelJob}};
}

}  // namespace cli
