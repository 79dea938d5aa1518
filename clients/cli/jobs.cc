#include "clients/cli/jobs.h"

#include <algorithm>
#include <ostream>
#include <sstream>
#include <utility>

namespace cli {
namespace {

constexpr std::chrono::milliseconds firstJobPoll(100), slowestJobPoll(500);
// After about five seconds, the user is told how to cancel the job.
constexpr size_t pollsBeforeJobHint = 12;

std::string jobPath(const std::string& id) {
  return "/drover/jobs/" + escaped(id);
}

rapidjson::Document pollJob(Client& client, const std::string& id) {
  try {
    return client.get(jobPath(id));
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
rapidjson::Document followJob(Context& context, rapidjson::Document job) {
  const std::string id = textOf(job, "ID");
  std::string shownProgress;
  Words shownWarnings;
  std::chrono::milliseconds pause = firstJobPoll;
  for (size_t polls = 0;; polls++) {
    for (const std::string& each : base::texts(job, "Warnings")) {
      if (std::ranges::find(shownWarnings, each) != shownWarnings.end()) continue;
      shownWarnings.push_back(each);
      printWarnings(context, {each});
    }
    const std::string progress = printable(textOf(job, "Progress"));
    if (!progress.empty() && std::exchange(shownProgress, progress) != progress)
      context.err << progress << std::endl;
    if (base::text(job, "State") != "running") return job;
    if (polls == pollsBeforeJobHint)
      context.err << "The job continues if you interrupt this command. To stop it, run \"docker "
                  << "drover job cancel " << printable(id) << "\"." << std::endl;
    std::this_thread::sleep_for(pause);
    pause = std::min(pause + firstJobPoll, slowestJobPoll);
    pollJob(context.client, id).Swap(job);
  }
}

int inspectJob(Context& context) {
  const rapidjson::Document job = context.client.get(jobPath(context.operands[0]));
  if (printedAsJson(context, job)) return exitSuccess;
  Rows rows;
  for (const char* name : {"ID", "Kind", "Volume", "State", "Progress", "Result", "Error"}) {
    const std::string text = printable(textOf(job, name));
    if (!text.empty()) rows.push_back({std::string(name) + ":", text});
  }
  for (const std::string& each : base::texts(job, "Warnings"))
    rows.push_back({"Warning:", printable(each)});
  context.out << aligned(rows);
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
  rapidjson::Document started = context.client.post(std::move(target), std::move(body));
  const std::string id = printable(textOf(started, "ID"));
  if (id.empty()) throw std::runtime_error("the daemon's response does not describe a job");
  if (context.has("detach")) {
    printWarnings(context, base::texts(started, "Warnings"));
    if (!printedAsJson(context, started)) context.out << id << "\n";
    return exitSuccess;
  }
  const rapidjson::Document job = followJob(context, std::move(started));
  const bool isPrinted = printedAsJson(context, job);
  const std::string state = textOf(job, "State"), error = textOf(job, "Error");
  if (state != "done")
    throw std::runtime_error(printable(error.empty() ? "job " + id + ": " + state : error));
  std::istringstream result(isPrinted ? "" : textOf(job, "Result"));
  for (std::string line; std::getline(result, line);) context.out << printable(line) << "\n";
  return exitSuccess;
}

Commands jobCommands() {
  return {{"job inspect", "JOB", "Show the state of a job", {formatOption}, inspectJob},
          {"job cancel", "JOB", "Cancel a running job", {}, cancelJob}};
}

}  // namespace cli
