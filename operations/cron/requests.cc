#include "operations/cron/requests.h"

#include "base/digest.h"
#include "base/fault.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "cluster/agent/environments.h"
#include "cluster/catalog/unprotected.h"

namespace cron {
namespace {

constexpr const char* runsRoute = "/drover/v1/cron/runs";
constexpr const char* outputRoute = "/drover/v1/cron/output";

}  // namespace

Requests::Requests(catalog::Context& context, Jobs& jobs, History& history, CommandRuns& commands,
                   ServiceRuns& services)
    : context_(context), jobs_(jobs), history_(history), commands_(commands), services_(services) {
  using Request = const catalog::ApiRequest&;
  catalog::ApiRoutes& routes = context.routes;
  routes.add({"GET", "/drover/cron", "cron.read", catalog::Target::viewed,
              "Lists the scheduled jobs, with their next and last runs."},
             [this](Request) { return list(); });
  routes.add({"GET", "/drover/cron/{name}/runs", "cron.read", catalog::Target::viewed,
              "Lists the runs of a job."},
             std::bind_front(&Requests::history, this));
  routes.add(
      {.method = "GET",
       .pattern = "/drover/cron/{name}/output?run",
       .action = "service.logs",
       .target = catalog::Target::inBody,
       .help =
           "Returns the end of the output of a run, by default of the last one that was started.",
       .responseMedia = "application/octet-stream"},
      std::bind_front(&Requests::output, this));
  routes.add({"POST", "/drover/cron/{name}/run", "cron.run", catalog::Target::inBody,
              "Starts a run of a job now.", 0, 202},
             std::bind_front(&Requests::runNow, this));
  routes.addForNodes("POST", runsRoute, [this](Request request) {
    return base::encodeJson(history_.runsOf(request.query.value("job")));
  });
  routes.addForNodes("POST", outputRoute,
                     [this](Request request) { return outputHere(request.query); });
}

std::vector<api::CronJob> Requests::list() {
  std::vector<api::CronJob> all;
  for (const auto& [id, job] : jobs_.all()) {
    const labels::Schedule& schedule = job.asked.schedule;
    const bool hasNext = schedule.isOn() && !job.isStopped;
    const LatestRuns latest = history_.latestOf(id);
    std::optional<Run> run = job.isCommand() ? latest.active : services_.activeRunOf(job);
    if (!run) run = latest.last;
    all.push_back({id, job.name, job.isCommand() ? "command" : "service", job.asked.scheduleText,
                   schedule.zone.name(),
                   hasNext ? base::timeText(schedule.nextAfter(base::unixTime(), 0)) : "",
                   run ? std::optional(shownRun(*run)) : std::nullopt});
  }
  std::ranges::stable_sort(all, {}, &api::CronJob::name);
  return all;
}

std::map<std::string, std::string> Requests::failures() {
  std::map<std::string, std::string> reasons;
  for (const auto& [id, job] : jobs_.all()) {
    const std::optional<Run> last = history_.latestOf(id).last;
    if (last && last->hasFailed() && !job.isStopped) reasons[job.name] = last->error;
  }
  return reasons;
}

base::Task<> Requests::addRunsOn(cluster::Node node, std::string job, Runs& runs) {
  try {
    if (!node.up) throw std::runtime_error("it is down");
    std::vector<Run> found;
    if (node.self) {
      found = history_.runsOf(job);
    } else {
      const catalog::NodeReply reply = co_await catalog::postToPeer(
          context_.causality, node, std::string(runsRoute) + "?job=" + job, "{}",
          catalog::listTimeout);
      reply.outcome().throwIfFailed();
      found = base::decodeJson<std::vector<Run>>(base::parseJson(reply.body));
    }
    for (Run& each : found) runs.all.emplace_back(std::move(each), node);
  } catch (const std::exception& error) {
    runs.warnings.push_back("the runs on node " + node.name + " are missing: " + error.what());
  }
}

// A run that a leader has given up can have run on a node that was cut off. That node's word
// counts.
base::Task<Requests::Runs> Requests::runsOf(Job job) {
  Runs found;
  const std::optional<Run> active = services_.activeRunOf(job);
  base::Scope lists(base::tellFaults(context_.log, "runs of a scheduled job"));
  for (const cluster::Node& node : context_.nodes.nodes())
    lists.spawn(addRunsOn(node, job.id, found));
  while (!lists.empty()) co_await lists.taskEnded().wait();
  if (active) found.all.emplace_back(*active, cluster::Node());
  std::ranges::stable_sort(found.all, {},
                           [](const auto& each) { return each.first.state == state::missed; });
  std::set<std::string> seen;
  std::erase_if(found.all, [&](const auto& each) { return !seen.insert(each.first.id).second; });
  std::ranges::stable_sort(found.all, std::greater(), [](const auto& each) {
    const Run& run = each.first;
    return std::pair(run.state == state::missed ? run.scheduledAt : run.startedAt,
                     run.isActive() ? INT64_MAX : run.finishedAt);
  });
  co_return found;
}

base::Task<api::CronHistory> Requests::history(const catalog::ApiRequest& request) {
  Job job = co_await awaitJob(request.object);
  Runs runs = co_await runsOf(std::move(job));
  api::CronHistory shown{{}, std::move(runs.warnings)};
  for (const auto& each : runs.all) shown.runs.push_back(shownRun(each.first));
  co_return shown;
}

// The record of a container's start arrives a moment after the start has returned.
base::Task<Job> Requests::awaitJob(std::string reference) {
  for (int attempt = 0; attempt < 20; attempt++) {
    try {
      co_return jobs_.get(reference);
    } catch (const base::ApiError& error) {
      if (error.status() != 404) throw;
    }
    co_await base::sleepFor(context_.loop, base::milliseconds(50));
  }
  co_return jobs_.get(reference);
}

base::Task<Job> Requests::admit(const catalog::ApiRequest& request) {
  const Job job = co_await awaitJob(request.object);
  if (!request.principal.isAdmin())
    co_await catalog::requireUnprotected(context_.restrictions, jobs_.ownersOf(job));
  co_return job;
}

std::string Requests::outputHere(const docker::Query& query) {
  const std::string job = query.value("job"), run = query.value("run");
  if (const std::string* active = commands_.outputOf(job, run)) return *active;
  const std::optional<std::string> stored = history_.outputOf(job, run);
  if (!stored) throw base::ApiError(404, "the output of run " + run + " was not stored");
  return *stored;
}

base::Task<catalog::Content<>> Requests::output(const catalog::ApiRequest& request) {
  const Job job = co_await admit(request);
  const Runs runs = co_await runsOf(job);
  const std::string wanted = request.query.value("run");
  const auto found = std::ranges::find_if(runs.all, [&](const auto& each) {
    const Run& run = each.first;
    return wanted.empty() ? run.state != state::skipped && run.state != state::missed
                          : run.id == wanted;
  });
  if (found == runs.all.end() && !runs.warnings.empty())
    throw base::ApiError(503, runs.warnings.front());
  if (found == runs.all.end())
    throw base::ApiError(
        404, "job " + job.name + (wanted.empty() ? " has not run yet" : " has no run " + wanted));
  const Run run = found->first;
  const cluster::Node node = found->second;
  catalog::Content<> content;
  if (run.isActive() && !job.isCommand()) {
    content.bytes = co_await services_.outputOf(job.service);
    co_return content;
  }
  if (!request.principal.isAdmin() &&
      run.environment != cluster::ownEnvironmentName(context_.agent))
    throw base::ApiError(403, "only an admin can read the output of run " + run.id +
                                  ", because members could not use the job then");
  docker::Query query;
  query.add("job", job.id);
  query.add("run", run.id);
  if (node.self) co_return catalog::Content<>{outputHere(query)};
  catalog::NodeReply reply = co_await catalog::postToPeer(
      context_.causality, node, std::string(outputRoute) + "?" + query.text(), "{}",
      catalog::askTimeout);
  if (!reply.done) catalog::refusalOf(reply).throwIfFailed();
  content.bytes = std::move(reply.body);
  co_return content;
}

base::Task<api::CronRun> Requests::runNow(const catalog::ApiRequest& request) {
  const Job job = co_await admit(request);
  if (job.isStopped)
    throw base::ApiError(
        409, "stack " + job.group + " is stopped; start it with \"docker drover stack start\"");
  const std::optional<Run> active =
      job.isCommand() ? history_.latestOf(job.id).active : services_.activeRunOf(job);
  if (active && !job.asked.replaces)
    throw base::ApiError(409, "run " + active->id + " of job " + job.name + " is still active");
  Run run{base::sha256(catalog::randomId()).substr(0, 12), job.id};
  if (!job.isCommand()) {
    run = co_await services_.start(job, run);
    co_return shownRun(run);
  }
  const std::string node = commands_.nodeFor(job);
  const std::vector<Run> runs{run};
  CommandRuns::Started started{{}, true};
  if (!node.empty()) started = co_await commands_.startOn(node, runs);
  if (!started.isKnown)
    throw base::ApiError(503, "cannot start job " + job.name + ": " + started.error);
  if (node.empty()) throw base::ApiError(409, "job " + job.name + " has no running container");
  if (started.taken.empty())
    throw base::ApiError(409, "the container of job " + job.name +
                                  " cannot run a command now, as during a snapshot that stops it; "
                                  "try again later");
  co_return shownRun(run);
}

}  // namespace cron
