#include "workloads/apps/builder.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/base64.h"
#include "base/fault.h"
#include "base/offload.h"
#include "base/private_file.h"
#include "base/size.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/tools/bake.h"
#include "workloads/apps/tools/git_checkout.h"

namespace apps {
namespace {

constexpr const char* checkoutParent = "/var/tmp";
constexpr std::chrono::seconds storeResultAgainAfter(2);

Redaction redactionOfJob(const BuildJob& job) {
  Redaction redaction;
  for (const std::string& each : job.hidden) redaction.add(base::fromBase64(each).value_or(""));
  return redaction;
}

std::vector<std::string> secretLinesOf(const BuildJob& job) {
  Redaction lines;
  for (const std::string& each : job.secrets) lines.addLines(base::fromBase64(each).value_or(""));
  return lines.secrets();
}

// A step prints the error itself, shortly before the build ends.
bool endsWithFullDisk(std::string_view output) {
  constexpr size_t searchedBytes = 8'192;
  output.remove_prefix(output.size() - std::min(output.size(), searchedBytes));
  return base::reportsFullDisk(output);
}

// Blocks.
void removeOtherLogs(const std::string& directory, const std::set<std::string>& kept) {
  std::error_code ignored;
  for (const auto& each : std::filesystem::directory_iterator(directory, ignored)) {
    if (!kept.contains(each.path().stem())) std::filesystem::remove(each.path(), ignored);
  }
}

}  // namespace

NodeSession sessionOf(const cluster::Nodes& nodes, std::string_view node) {
  for (const cluster::Node& each : nodes.nodes()) {
    if (each.up && each.id.text() == node) return {std::string(node), each.session};
  }
  return {};
}

bool isAlive(const cluster::Nodes& nodes, const NodeSession& process) {
  const NodeSession known = sessionOf(nodes, process.node);
  // A node that has joined or restarted knows the session of another one only after some time.
  return !known.node.empty() && (known.session == 0 || known == process);
}

Builder::Builder(catalog::Context& c, Git& git, BuiltImages& images,
                 orchestrator::BaseImages& baseImages, overlay::PreviewBuilds& previewBuilds,
                 const StackSettings& settings, const std::string& stateDir)
    : c_(c),
      git_(git),
      images_(images),
      baseImages_(baseImages),
      previewBuilds_(previewBuilds),
      settings_(settings),
      logDirectory_(stateDir + "/builds"),
      controller_(
          c, {.name = "builder", .resync = std::chrono::hours(1), .wakesOnNodes = false},
          [this] { return reconcile(); }, [this] { runs_.clear(); }) {
  c.store.watch(buildKind, [this](const auto&...) { controller_.wake(); });
}

base::Task<> Builder::requireRoom() const {
  const catalog::NodeReply info = co_await c_.nodeClient.get(catalog::NodeClient::here(), "/info");
  if (!info.done) throw base::ApiError(503, "its engine does not respond: " + info.why());
  for (const std::string& each :
       {plainText(JsonEdit(info.body)["DockerRootDir"]), std::string(checkoutParent)}) {
    std::error_code error;
    const uint64_t free = std::filesystem::space(each, error).available;
    if (!error && free < settings_.buildMinFree)
      throw base::ApiError(
          507, each + " has only " + base::shortSize(free) + " free (the setting build_min_free)");
  }
}

base::Task<> Builder::accept(BuildJob job) {
  findBuildx(settings_.buildxProgram);
  co_await requireRoom();
  const std::string id = job.id;
  const auto take = [this](std::optional<StackBuild>& build) {
    if (!build || !build->isRunning()) throw base::ApiError(503, "it does not know the build");
    build->builder = sessionOf(c_.nodes, c_.nodes.self().text());
    build->node = c_.locator.node(c_.nodes.self())->name;
    return true;
  };
  co_await c_.store.update(buildKind, id, take);
  const Redaction redaction = redactionOfJob(job);
  std::unique_ptr<Run>& run = runs_[id];
  BuildOutput output(redaction, secretLinesOf(job));
  run.reset(
      new Run{std::move(job), std::move(output), base::Scope(base::tellFaults(c_.log, "builds"))});
  run->task.spawn(execute(*run));
  controller_.wake();
}

base::Task<BuiltImageMap> Builder::build(Run& run) {
  const BuildJob& job = run.job;
  if (runs_.size() > 1) run.output.append("Waiting for the other builds of this node.\n");
  const base::Semaphore::Permit turn = co_await turns_.acquire(c_.loop);
  auto checkout = std::make_shared<const base::SandboxDirectory>(checkoutParent, builderUser);
  const std::string root = checkout->path();
  // Deleting a large checkout would hold the loop.
  const base::ScopeGuard discard([this, &checkout] {
    base::startOffLoop(c_.loop, [directory = std::move(checkout)]() mutable { directory.reset(); });
  });
  GitCommit commit = co_await git_.fetch(job.remote, job.commit);
  co_await checkOut(c_.loop, commit, job.paths, checkout);
  for (const std::string& each : job.baseImages) co_await baseImages_.fetch(each);
  std::optional<base::ScopeGuard> confined;
  if (job.isPreview) {
    base::ScopeGuard guard = co_await previewBuilds_.confine();
    confined.emplace(std::move(guard));
  }
  BakeRun options{findBuildx(settings_.buildxProgram), root, settings_.buildTimeout};
  const std::string metadata =
      co_await bake(c_.engine, baseImages_, job, std::move(options), run.output);

  const JsonEdit results(metadata);
  BuiltImageMap images;
  for (const BuildJob::Target& target : job.targets) {
    const Json& own = base::child(results.json(), target.name.c_str());
    BuiltImages::Result result{target.tag, {}, !job.isRestricted};
    for (const char* name : {"containerimage.digest", "containerimage.config.digest"})
      result.ids.emplace_back(base::text(own, name));
    const std::optional<cluster::Node> self = c_.locator.node(c_.nodes.self());
    BuiltImage image = co_await images_.name(*self, std::move(result));
    images[target.service] = std::move(image);
  }
  co_return images;
}

base::Task<> Builder::execute(Run& run) {
  BuiltImageMap images;
  base::Status result;
  try {
    images = co_await build(run);
  } catch (const base::ApiError& error) {
    result = {error.status(), error.what()};
  } catch (const std::exception& error) {
    result = {503, error.what()};
  }
  if (!result.ok() && result.code() < 500) {
    const catalog::NodeReply ping =
        co_await c_.nodeClient.get(catalog::NodeClient::here(), "/_ping");
    if (!ping.done) result = {503, "its engine has stopped: " + result.why()};
  }
  // Another node may have room, and the commit is not at fault.
  if (!result.ok() && endsWithFullDisk(run.output.encode() + result.why()))
    result = {buildOutOfSpaceStatus, "it ran out of disk space: " + result.why()};
  const auto finish = [&](std::optional<StackBuild>& build) {
    if (!build || !build->isRunning() || build->builder.node != c_.nodes.self().text())
      return false;
    build->images = images;
    build->end(result.ok() ? "succeeded" : "failed", result.code(),
               redactionOfJob(run.job).apply(result.why()));
    return true;
  };
  for (;;) {
    const base::Status stored =
        co_await base::statusOf(c_.store.update(buildKind, run.job.id, finish));
    if (stored.ok()) break;
    co_await base::sleepFor(c_.loop, storeResultAgainAfter);
  }
}

base::Task<> Builder::saveLog(std::string id, std::string text) const {
  std::function<void()> write = [directory = logDirectory_, id, text = std::move(text)] {
    std::filesystem::create_directories(directory);
    base::writePrivateFile(directory + "/" + id + ".log", text);
  };
  try {
    co_await base::runOffLoop(c_.loop, std::move(write));
  } catch (const std::exception& error) {
    c_.log.warn("failed to store the output of a build", {{"build", id}, {"reason", error.what()}});
  }
}

base::Task<> Builder::reconcile() {
  std::vector<std::string> ended;
  for (const auto& [id, run] : runs_) {
    const std::optional<StackBuild> build = c_.store.get(buildKind, id);
    if (build && build->isRunning() && build->builder.node == c_.nodes.self().text()) continue;
    run->task.cancelAll();
    ended.push_back(id);
  }
  for (const std::string& id : ended) {
    if (const Run& run = *runs_.at(id); run.output.hasPrintedSecret())
      c_.log.warn(printedSecretWarning, {{"stack", run.job.stack}, {"build", id}});
    co_await saveLog(id, runs_.at(id)->output.encode());
    runs_.erase(id);
  }
  std::set<std::string> kept;
  for (const auto& each : c_.store.list(buildKind)) kept.insert(each.first);
  std::function<void()> prune = [directory = logDirectory_, kept = std::move(kept)] {
    removeOtherLogs(directory, kept);
  };
  if (std::filesystem::exists(logDirectory_)) co_await base::runOffLoop(c_.loop, std::move(prune));
}

// `id` is that of an object, so it is a plain file name.
base::Task<api::BuildLog> Builder::readLog(std::string id, uint64_t offset) const {
  if (runs_.contains(id)) co_return runs_.at(id)->output.read(offset);
  if (!c_.store.get(buildKind, id)) throw base::ApiError(404, "no such build: " + id);
  auto read = [path = logDirectory_ + "/" + id + ".log", offset] {
    std::ostringstream file;
    file << std::ifstream(path).rdbuf();
    return BuildOutput::decode(file.str()).read(offset);
  };
  co_return co_await base::offload(c_.loop, std::move(read));
}

}  // namespace apps
