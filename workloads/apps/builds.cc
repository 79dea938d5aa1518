#include "workloads/apps/builds.h"

#include <algorithm>

#include "base/url.h"
#include "base/wall_clock.h"
#include "labels/quantity.h"
#include "labels/update_labels.h"

namespace apps {
namespace {

constexpr base::milliseconds buildPoll(50);
constexpr int64_t buildsWithoutStackStay = 24 * 3'600;  // seconds
constexpr size_t maxStoredBuilds = 10;                  // of each stack

bool isLabeledBuilder(const cluster::NodeView& node) {
  for (const auto* given : {&node.record.labels, &node.record.engineLabels}) {
    if (given->contains(labels::builderLabel))
      return labels::parseBoolean(given->at(labels::builderLabel)).value_or(false);
  }
  return false;
}

}  // namespace

Builds::Builds(catalog::Context& c, const Stacks& stacks, Builder& builder)
    : c_(c),
      stacks_(stacks),
      builder_(builder),
      controller_(
          c,
          {.name = "builds", .runsOn = catalog::RunsOn::leader, .delay = std::chrono::seconds(1)},
          [this] { return reconcile(); }),
      sweeper_(c, {.name = "abandoned-builds", .runsOn = catalog::RunsOn::demand},
               [this]() { return endAbandoned(); }) {
  c.store.watch(buildKind, [this](const auto&...) { controller_.wake(); });
  c.routes.addForNodes("POST", Builder::route, [this](const auto& request) {
    return builder_.accept(base::decodeJson<BuildJob>(base::parseJson(request.body)));
  });
  c.routes.addForNodes("GET", "/drover/v1/builds/{id}",
                       [this](const auto& request) { return serveLog(request); });
}

std::vector<StackBuild> Builds::of(const std::string& stack) const {
  std::vector<StackBuild> builds;
  for (auto& each : c_.store.list(buildKind)) {
    if (each.second.stack == stack) builds.push_back(std::move(each.second));
  }
  std::ranges::sort(builds, std::greater<>(), &StackBuild::order);
  return builds;
}

std::optional<StackBuild> Builds::runningOf(const std::string& stack) const {
  const std::vector<StackBuild> builds = of(stack);
  const auto found = std::ranges::find_if(builds, &StackBuild::isRunning);
  return found == builds.end() ? std::nullopt : std::optional(*found);
}

// The last builder has the cache. A node that this commit has filled comes last.
std::vector<cluster::Node> Builds::candidates(const BuildJob& job) const {
  std::string last;
  std::set<std::string, std::less<>> filled;
  for (const StackBuild& each : of(job.stack)) {
    if (last.empty() && each.status < 500) last = each.builder.node;
    if (each.commit == job.commit && each.status == buildOutOfSpaceStatus)
      filled.insert(each.builder.node);
  }
  std::multimap<std::tuple<bool, bool, bool, bool>, cluster::Node, std::greater<>> ranked;
  for (const cluster::NodeView& view : c_.nodes.nodeViews()) {
    const std::optional<cluster::Node> node = c_.locator.node(view.id);
    // A builder may be drained so that it runs no tasks.
    if (node && node->up && (isLabeledBuilder(view) || view.record.availability == "active"))
      ranked.emplace(std::tuple(!filled.contains(view.id.text()), isLabeledBuilder(view),
                                view.id.text() == last, view.self),
                     *node);
  }
  std::vector<cluster::Node> nodes;
  nodes.reserve(ranked.size());
  for (auto& each : ranked) nodes.push_back(std::move(each.second));
  return nodes;
}

base::Task<> Builds::assign(BuildJob job, std::string lostBuilder) {
  std::string refusals;
  const std::vector<cluster::Node> nodes = candidates(job);
  for (const cluster::Node& node : nodes) {
    if (node.id.text() == lostBuilder && nodes.size() > 1) continue;
    base::Status accepted;
    if (node.self) {
      accepted = co_await base::statusOf(builder_.accept(job));
    } else {
      const catalog::NodeReply reply =
          co_await catalog::postToPeer(c_.causality, node, Builder::route, base::encodeJson(job));
      accepted = reply.outcome();
    }
    if (accepted.ok()) co_return;
    refusals += "\n" + node.name + ": " + accepted.why();
  }
  throw base::ApiError(503, "no node can build stack " + job.stack +
                                (refusals.empty() ? ": none is active" : refusals));
}

base::Task<StackBuild> Builds::awaitEnd(std::string id) {
  for (;;) {
    co_await base::sleepFor(c_.loop, buildPoll);
    std::optional<StackBuild> build = c_.store.get(buildKind, id);
    if (!build) throw base::ApiError(buildCanceledStatus, "the build was removed");
    const NodeSession& builder = build->builder;
    if (!build->isRunning() || (!builder.node.empty() && !isAlive(c_.nodes, builder)))
      co_return std::move(*build);
  }
}

base::Task<> Builds::end(std::string id, const char* state, int status, std::string error) {
  const auto change = [&](std::optional<StackBuild>& build) {
    if (!build || !build->isRunning()) return false;
    build->end(state, status, error);
    return true;
  };
  co_await c_.store.update(buildKind, id, change);
}

base::Task<> Builds::cancel(std::string stack, std::string reason) {
  const std::vector<StackBuild> builds = of(stack);
  for (const StackBuild& each : builds) {
    if (each.isRunning())
      co_await end(each.id, "canceled", buildCanceledStatus, "it was canceled, because " + reason);
  }
}

base::Task<BuiltImageMap> Builds::run(BuildJob job) {
  if (!c_.leadership.hasQuorum())
    throw base::ApiError(503, "cannot build stack " + job.stack + ": no quorum");
  const std::string commit = job.commit.substr(0, 12);
  co_await cancel(job.stack, "a build of commit " + commit + " has begun");
  const std::vector<StackBuild> earlier = of(job.stack);
  StackBuild build;
  build.id = job.id = catalog::randomId();
  build.stack = job.stack;
  build.source = job.remote.text();
  build.commit = job.commit;
  build.state = "running";
  build.startedAt = base::unixTime();
  build.order = earlier.empty() ? 1 : earlier.front().order + 1;
  build.requester = sessionOf(c_.nodes, c_.nodes.self().text());
  for (const BuildJob::Target& each : job.targets) build.services.push_back(each.service);
  awaited_.insert(job.id);
  const base::ScopeGuard forget([this, id = job.id] {
    awaited_.erase(id);
    sweeper_.wake();
  });
  co_await c_.store.create(buildKind, job.id, build, catalog::Wait::allNodes, job.stack);

  // A lost builder gets one retry on another node.
  for (int attempt = 0; attempt < 2 && build.isRunning(); attempt++) {
    const base::Status assigned = co_await base::statusOf(assign(job, build.builder.node));
    if (!assigned.ok()) {
      co_await end(job.id, "failed", assigned.code(), assigned.why());
      assigned.throwIfFailed();
    }
    build = co_await awaitEnd(job.id);
  }
  if (build.isRunning()) {
    build.end("failed", 503, "two builders were lost");
    co_await end(job.id, "failed", 503, build.error);
  }
  if (build.state == "succeeded") co_return build.images;
  const int status = deployStatusAfter(build, earlier);
  if (build.state != "failed")
    throw base::ApiError(status, "the build of commit " + commit + " has ended: " + build.error);
  throw base::ApiError(status, "the build has failed on node " + build.node + ": " + build.error +
                                   "; see \"docker drover stack builds " + job.stack + " " +
                                   job.id.substr(0, 12) + "\"");
}

// A deploy ends early if it loses its quorum, or if its client's connection breaks.
base::Task<> Builds::endAbandoned() {
  if (!c_.nodes.clustered()) co_return;
  const std::map<std::string, StackBuild> all = c_.store.list(buildKind);
  for (const auto& each : all) {
    if (each.second.isRunning() &&
        each.second.requester == sessionOf(c_.nodes, c_.nodes.self().text()) &&
        !awaited_.contains(each.first))
      co_await end(each.first, "canceled", buildCanceledStatus, "its deploy has ended");
  }
}

base::Task<> Builds::reconcile() {
  if (!c_.leadership.hasQuorum()) co_return;
  std::set<std::string> names;
  for (const auto& each : c_.store.list(buildKind)) names.insert(each.second.stack);
  for (const std::string& name : names) {
    const std::vector<StackBuild> builds = of(name);
    for (size_t i = 0; i < builds.size(); i++) {
      const StackBuild& build = builds[i];
      if (build.isRunning()) {
        if (isAlive(c_.nodes, build.requester)) continue;
        co_await end(build.id, "interrupted", 503,
                     "the node that was deploying the commit was lost");
        onInterrupted_(name);
      } else if (i >= maxStoredBuilds || (!stacks_.find(name) && base::unixTime() - build.endedAt >
                                                                     buildsWithoutStackStay)) {
        base::Task<> removal = c_.store.erase(buildKind, build.id, catalog::Wait::quorum, name);
        const base::Status removed = co_await base::statusOf(std::move(removal));
        if (removed.code() == 503) co_return;  // the quorum was lost, and a later pass continues
        removed.throwIfFailed();
      }
    }
  }
}

base::Task<std::string> Builds::serveLog(const catalog::ApiRequest& request) {
  const auto offset = static_cast<uint64_t>(request.query.number("offset").value_or(0));
  const api::BuildLog log = co_await builder_.readLog(request.object, offset);
  co_return base::encodeJson(log);
}

base::Task<api::BuildLog> Builds::readLog(std::string stack, std::string id, uint64_t offset) {
  const std::optional<StackBuild> build = c_.store.get(buildKind, id);
  if (!build || build->stack != stack)
    throw base::ApiError(404, "stack " + stack + " has no build " + id);
  if (build->builder.node.empty()) co_return api::BuildLog();
  const std::optional<cluster::Node> node = catalog::nodeCalled(c_.nodes, build->builder.node);
  if (node && node->self) co_return co_await builder_.readLog(id, offset);
  if (!node || !node->up)
    throw base::ApiError(503, "the output is on node " + build->node + ", which is down");
  const catalog::NodeReply reply = co_await c_.nodeClient.get(
      *node, std::string(Builder::route) + "/" + id + "?offset=" + std::to_string(offset));
  if (!reply.done)
    throw base::ApiError(503,
                         "cannot read the output from node " + node->name + ": " + reply.why());
  co_return base::decodeJson<api::BuildLog>(base::parseJson(reply.body));
}

std::vector<std::string> Builds::warnings() const {
  constexpr size_t nodesToSpareOne = 4;
  if (!c_.nodes.clustered() || c_.nodes.nodes().size() < nodesToSpareOne ||
      c_.store.list(buildKind).empty() ||
      std::ranges::any_of(c_.nodes.nodeViews(), isLabeledBuilder))
    return {};
  return {"no node is labeled as a builder, so a build can slow the applications of any node"};
}

}  // namespace apps
