#include "operations/cron/command_runs.h"

#include "base/duration.h"
#include "base/http_stream.h"
#include "base/wall_clock.h"
#include "docker/output_frames.h"
#include "operations/cron/clock.h"

namespace cron {
namespace {

using base::milliseconds;

constexpr const char* startRoute = "/drover/v1/cron/start";
constexpr const char* runVariable = "DROVER_CRON_RUN=";
constexpr milliseconds execPoll(250), engineAwayFor(120'000), stopWithin(20'000);

// The engine cannot stop a command. This script finds its processes by their environment, and those
// of another user or with another environment by their parent or their session.
constexpr const char* stopScript = R"sh(
mark=$1 pids=' '
belongs() {
  read -r stat <"/proc/$1/stat" || return
  set -- "$1" ${stat##*) }
  case $pids in *" $3 "* | *" $5 "*) return 0 ;; esac
  while read -r line || [ -n "$line" ]; do
    case $line in *"$mark"*) return 0 ;; esac
  done <"/proc/$1/environ"
  return 1
}
signal() {
  before= found=
  until [ "$before" = "$pids" ]; do
    before=$pids
    for process in /proc/[0-9]*; do
      pid=${process#/proc/}
      case $pids in *" $pid "*) ;; *) belongs "$pid" && pids="$pids$pid " ;; esac
    done
  done
  for pid in $pids; do kill "-$1" "$pid" && found=yes; done
  [ -n "$found" ]
} 2>/dev/null
signal TERM
for second in 1 2 3 4 5 6 7 8 9 10; do signal 0 || exit 0; sleep 1; done
signal KILL
)sh";

// The shell outlives its children, because a server that is process 1 may take the exit of an
// orphan for the crash of a worker, as PostgreSQL does.
std::vector<std::string> withTrap(std::vector<std::string> command) {
  if (command.size() == 3 && command[0] == "/bin/sh" && command[1] == "-c")
    command[2].insert(0, "trap 'exit 143' TERM; ");
  return command;
}

bool hasBegun(const rapidjson::Value& exec) {
  return base::isTrue(exec, "Running") || base::child(exec, "ExitCode").IsInt();
}

int64_t nowMs() {
  return base::unixTime<milliseconds>();
}

}  // namespace

CommandRuns::CommandRuns(catalog::Context& context, Jobs& jobs, History& history)
    : context_(context),
      jobs_(jobs),
      history_(history),
      controller_(
          context, {.name = "cron-commands", .resync = std::chrono::hours(1)},
          [this] { reconcile(); }, [this] { active_.clear(); }) {
  context.routes.addForNodes("POST", startRoute, [this](const catalog::ApiRequest& request) {
    return base::encodeJson(
        startHere(base::decodeJson<std::vector<Run>>(base::parseJson(request.body))));
  });
}

// Continues the runs of an earlier process.
void CommandRuns::reconcile() {
  if (!context_.leadership.isSynced(context_.leadership.enteredAt() + std::chrono::seconds(10)))
    return controller_.wakeAfter(milliseconds(250));
  for (const Run& run : history_.activeRuns()) {
    if (!active_.contains(run.job)) launch(run);
  }
  if (!context_.leadership.isDegraded())
    history_.forget([this](const std::string& job) { return !jobs_.find(job); });
}

std::string CommandRuns::nodeFor(const Job& job, const std::string& avoided) const {
  const auto containers = jobs_.containersOf(job);
  if (containers.empty()) return {};
  std::string active = history_.activeNodeOf(job.id);
  if (!active.empty()) return active;
  const auto other = std::ranges::find_if(
      containers, [&avoided](const auto* each) { return each->second.owner.text() != avoided; });
  return other == containers.end() ? avoided : std::string((*other)->second.owner.text());
}

base::Task<CommandRuns::Started> CommandRuns::startOn(std::string node, std::vector<Run> runs) {
  const std::optional<cluster::NodeId> id = cluster::NodeId::parse(node);
  const std::optional<cluster::Node> peer = id ? context_.locator.node(*id) : std::nullopt;
  if (!peer || !peer->up) co_return Started{{}, false, true, "its node is down"};
  std::vector<std::string> taken;
  if (peer->self) {
    taken = startHere(std::move(runs));
  } else {
    const catalog::NodeReply reply = co_await catalog::postToPeer(
        context_.causality, *peer, startRoute, base::encodeJson(runs), catalog::listTimeout);
    if (!reply.done)
      co_return Started{{}, false, reply.unreachable, "node " + peer->name + ": " + reply.why()};
    taken = base::decodeJson<std::vector<std::string>>(base::parseJson(reply.body));
  }
  co_return Started{{taken.begin(), taken.end()}, true};
}

std::vector<std::string> CommandRuns::startHere(std::vector<Run> runs) {
  for (const Run& run : history_.activeRuns()) {
    if (!active_.contains(run.job)) launch(run);
  }
  const std::optional<cluster::Node> self = context_.locator.node(context_.nodes.self());
  std::vector<std::string> taken;
  std::vector<Run> saved;
  for (Run& run : runs) {
    const Job* job = jobs_.find(run.job);
    const bool isKnown = history_.has(run);
    if (isKnown) taken.push_back(run.id);
    if (isKnown || !job || !job->isCommand() || !self) continue;
    if (active_.contains(run.job) && active_[run.job]->mayHaveEnded) continue;
    run.node = self->name;
    if (active_.contains(run.job) && !job->asked.replaces) {
      saved.push_back(
          endedRun(run, state::skipped, "run " + active_[run.job]->run.id + " was still active"));
      taken.push_back(run.id);
      continue;
    }
    for (const auto* entry : jobs_.containersOf(*job)) {
      if (entry->second.owner != self->id || !run.containerId.empty()) continue;
      if (isStopping && isStopping(entry->first)) continue;
      // After a reboot, the leader may have chosen this node by its earlier records.
      if (run.scheduledAt != 0 &&
          awaitsHealth(job->asked, entry->second.health, run.scheduledAt / 1000, base::unixTime()))
        continue;
      run.containerId = entry->first;
      run.container = entry->second.names.empty() ? "" : entry->second.names.front();
    }
    // Without the engine, the run goes to another node or waits.
    if (run.containerId.empty() || !context_.state.facts()) continue;
    run.startedAt = nowMs();
    run.deadline = run.startedAt + job->asked.timeout.count();
    saved.push_back(run);
    taken.push_back(run.id);
  }
  history_.save(saved);
  for (const Run& run : saved) {
    if (run.isActive()) launch(run);
  }
  return taken;
}

void CommandRuns::launch(const Run& run) {
  auto active = std::make_shared<Active>();
  active->run = run;
  active->mayHaveEnded = !run.exec.empty();
  std::shared_ptr<Active> replaced = std::exchange(active_[run.job], active);
  controller_.spawn(carryOut(std::move(active), std::move(replaced)));
}

const std::string* CommandRuns::outputOf(const std::string& job, const std::string& run) const {
  const auto found = active_.find(job);
  return found != active_.end() && found->second->run.id == run ? &found->second->output : nullptr;
}

bool CommandRuns::runsIn(const std::string& container) const {
  return std::ranges::any_of(active_, [&container](const auto& each) {
    return each.second->run.containerId == container;
  });
}

base::Task<> CommandRuns::carryOut(std::shared_ptr<Active> active,
                                   std::shared_ptr<Active> replaced) {
  co_await context_.loop.nextTurn();
  if (replaced) {
    replaced->interruption = state::replaced;
    replaced->changed.fire();
    while (replaced->run.isActive()) co_await base::sleepFor(context_.loop, milliseconds(50));
  }
  Run& run = active->run;
  try {
    co_await execute(*active);
  } catch (const std::exception& error) {
    run = endedRun(run, active->interruption ? active->interruption : state::failed, error.what());
  }
  if (active_[run.job] == active) active_.erase(run.job);
  history_.save({run}, active->output);
  if (run.hasFailed())
    context_.log.warn("scheduled job failed",
                      {{"job", run.job}, {"container", run.container}, {"reason", run.error}});
}

base::Task<std::string> CommandRuns::createExec(std::string container,
                                                std::vector<std::string> command, std::string run) {
  base::JsonWriter json;
  json.object().member("AttachStdout", true).member("AttachStderr", true).members("Cmd", command);
  if (!run.empty()) json.members("Env", std::vector{runVariable + run});
  base::HttpCall call =
      catalog::changeCall("POST", "/containers/" + container + "/exec", json.endObject().text());
  // This waits while the container is paused for a snapshot.
  const catalog::NodeReply reply = co_await context_.nodeClient.change(
      catalog::NodeClient::here(), std::move(call), docker::Effect::none, container);
  if (!reply.done) throw std::runtime_error("cannot start the command: " + reply.why());
  co_return std::string(base::text(base::parseJson(reply.body), "Id"));
}

base::Task<rapidjson::Document> CommandRuns::inspectExec(std::string id) {
  for (const base::Time until = context_.loop.now() + engineAwayFor;;) {
    const catalog::NodeReply reply =
        co_await context_.nodeClient.get(catalog::NodeClient::here(), "/exec/" + id + "/json");
    if (reply.done) co_return base::parseJson(reply.body);
    if (reply.status == 404 || context_.loop.now() > until)
      throw std::runtime_error(
          "its outcome is unknown, because its container or the engine has stopped");
    co_await base::sleepFor(context_.loop, std::chrono::seconds(1));
  }
}

base::Task<> CommandRuns::stream(Active& active) {
  docker::OutputFrames frames(
      [&active](bool, std::string_view bytes) { appendOutput(active.output, bytes); });
  base::TakePiece take = std::bind_front(
      [](docker::OutputFrames* into, std::string piece) -> base::Task<> {
        into->push(piece);
        co_return;
      },
      &frames);
  const std::string request =
      "POST /exec/" + active.run.exec +
      "/start HTTP/1.1\r\nHost: docker\r\nContent-Type: application/json\r\n"
      "Content-Length: 2\r\n\r\n{}";
  try {
    co_await base::streamResponse(context_.nodeClient.clientFor(catalog::NodeClient::here()),
                                  request, std::move(take));
  } catch (const std::exception& error) {
    appendOutput(active.output,
                 std::string("(the rest of the output is lost: ") + error.what() + ")\n");
  }
  active.isStreaming = false;
  active.changed.fire();
}

// The exec is stored before it starts, so that a restart of droverd neither repeats nor loses it.
base::Task<> CommandRuns::execute(Active& active) {
  Run& run = active.run;
  bool isUnderWay = false;
  if (run.exec.empty()) {
    co_await jobs_.requireTrustedCommand(run.job, run.containerId);
    run.environment = co_await jobs_.memberEnvironmentOf(run.job);
    const Job* job = jobs_.find(run.job);
    if (!job || active.interruption) throw std::runtime_error("it had not started yet");
    run.exec = co_await createExec(run.containerId, withTrap(job->asked.command), run.id);
    history_.save({run});
  } else {
    const rapidjson::Document earlier = co_await inspectExec(run.exec);
    isUnderWay = hasBegun(earlier);
    active.mayHaveEnded = isUnderWay && !base::isTrue(earlier, "Running");
    if (isUnderWay)
      active.output = "(droverd was restarted during this run, so its output is lost)\n";
  }
  base::Timer timer(context_.loop);
  base::Scope reading([](const std::exception_ptr&) {});
  active.isStreaming = !isUnderWay;
  if (active.isStreaming) reading.spawn(stream(active));
  rapidjson::Document exec;
  for (;;) {
    if (!active.isStreaming) {
      exec = co_await inspectExec(run.exec);
      if (!base::isTrue(exec, "Running")) break;
    }
    if (!active.interruption && nowMs() >= run.deadline) active.interruption = state::timedOut;
    if (active.interruption) break;
    timer.start(active.isStreaming ? milliseconds(run.deadline - nowMs() + 1) : execPoll,
                [&active] { active.changed.fire(); });
    co_await active.changed.wait();
    co_await context_.loop.nextTurn();
  }
  if (active.interruption) co_return co_await interrupt(active);
  if (!hasBegun(exec))
    throw std::runtime_error(
        "the engine did not start the command; its container may have stopped");
  run.exitCode = base::child(exec, "ExitCode").GetInt();
  run = run.exitCode == 0 ? endedRun(run, state::succeeded)
                          : endedRun(run, state::failed,
                                     "it exited with status " + std::to_string(*run.exitCode));
}

base::Task<> CommandRuns::interrupt(Active& active) {
  Run& run = active.run;
  std::string why = active.interruption == state::replaced
                        ? "the next run has replaced it"
                        : "it did not finish within " +
                              base::shortDuration(milliseconds(run.deadline - run.startedAt));
  const std::vector<std::string> command{"/bin/sh", "-c", stopScript, "sh", runVariable + run.id};
  const std::string stopper = co_await createExec(run.containerId, command, "");
  co_await context_.nodeClient.call(
      catalog::NodeClient::here(),
      catalog::changeCall("POST", "/exec/" + stopper + "/start", R"({"Detach":true})"));
  for (const base::Time until = context_.loop.now() + stopWithin;;) {
    const rapidjson::Document exec = co_await inspectExec(run.exec);
    if (!base::isTrue(exec, "Running")) break;
    if (context_.loop.now() > until) {
      why += ", and it could not be stopped; the container may lack /bin/sh";
      break;
    }
    co_await base::sleepFor(context_.loop, execPoll);
  }
  run = endedRun(run, active.interruption, std::move(why));
}

}  // namespace cron
