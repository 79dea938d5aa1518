#include "workloads/apps/revision_data.h"

#include "workloads/apps/checks.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/services/spec/spec_json.h"

namespace apps {
namespace {

constexpr std::chrono::minutes stackStopsWithin(10);
constexpr base::milliseconds stopPoll(200);

}  // namespace

base::Task<std::string> RevisionData::prepare(Stack stack, std::function<bool()> isWanted) {
  if (stack.current().needsSnapshot()) {
    try {
      co_await takeSnapshot(stack);
    } catch (const std::exception& error) {
      co_return std::string("nothing was changed, because the snapshot of its data failed: ") +
          error.what() + "; to deploy without one, pass --no-snapshot";
    }
  }
  if (!stack.current().needsRestore()) co_return std::string();
  if (!stack.current().isRestoreBegun) {
    try {
      co_await fetchImages(stack);
      co_await site_.data.rehearse(*stack.current().restores);
    } catch (const std::exception& error) {
      co_return std::string("nothing was changed, because the rollback would fail: ") +
          error.what();
    }
    if (!isWanted()) co_return std::string();
    std::function<void(Revision&)> begin = [](Revision& each) { each.isRestoreBegun = true; };
    co_await edit(stack, std::move(begin));
  }
  base::Task<> work = restore(stack, isWanted);
  const base::Status restored = co_await base::statusOf(std::move(work));
  if (restored.code() == 503) restored.throwIfFailed();
  if (restored.ok() || !isWanted()) co_return std::string();
  co_await setStopped(stack.name, false);
  co_return "its data was not restored: " + restored.why();
}

base::Task<> RevisionData::edit(const Stack& stack, std::function<void(Revision&)> change) {
  const std::function<bool(Stack&)> update = [&](Stack& now) {
    for (Revision& each : now.revisions) {
      if (each.number == stack.version()) change(each);
    }
    return true;
  };
  co_await stacks_.update(stack.id, update);
}

base::Task<> RevisionData::takeSnapshot(const Stack& stack) {
  const StackSpecs wanted = stacks_.content(stack.current()).specs;
  const services::StackSnapshot snapshot = co_await site_.data.take(
      stack.name, wanted.services, "before-deploy-" + std::to_string(stack.version()));
  // A former leader may have applied a part of the revision after its own snapshot.
  std::function<void(Revision&)> store = [&](Revision& revision) {
    if (!revision.snapshot) revision.snapshot = snapshot;
  };
  co_await edit(stack, std::move(store));
}

// A service with data starts where its last tasks were. Any other gets the image from there.
base::Task<> RevisionData::fetchImages(const Stack& stack) {
  const StackSpecs wanted = stacks_.content(stack.current()).specs;
  for (const auto& each : wanted.services) {
    const std::string image = plainText(JsonEdit(each.second)["TaskTemplate.ContainerSpec.Image"]);
    std::set<std::string> nodes;
    if (const services::Service* service = stacks_.service(each.first)) {
      for (const auto& [id, task] : site_.services.directory.tasksOf(service->id)) {
        if (isWanted(task) && !task.node.empty()) nodes.insert(task.node);
      }
    }
    if (nodes.empty() && !isInCluster(site_.context.locator, image))
      nodes.emplace(site_.context.nodes.self().text());
    base::Task<> fetch = fetchOnNodes(site_, std::move(nodes), image, stack.authFor(image));
    const base::Status fetched = co_await base::statusOf(std::move(fetch));
    if (!fetched.ok())
      throw base::ApiError(409, ("image " + image).append(": ").append(fetched.why()));
  }
}

// The tasks of the newer revision must not start on the restored data, which they would migrate
// again. The revision that follows starts the services.
base::Task<> RevisionData::restore(const Stack& stack, const std::function<bool()>& isWanted) {
  const services::StackSnapshot snapshot = *stack.current().restores;
  co_await setStopped(stack.name, true);
  co_await awaitNoTasks(stack.name);
  if (!isWanted()) co_return;
  co_await site_.data.restore(snapshot);
  std::function<void(Revision&)> store = [](Revision& revision) { revision.isDataRestored = true; };
  co_await edit(stack, std::move(store));
}

// A job cannot be stopped, so one that has not completed is removed.
base::Task<> RevisionData::setStopped(std::string stack, bool isStopped) {
  const StackSpecs live = stacks_.live(stack).specs;
  for (const auto& each : live.services) {
    const services::Service& service = site_.services.edits.service(each.first);
    const bool mayRun = service.asked.isScheduled ? service.run.isActive : !service.isCompleted;
    if (isStopped && services::isJob(service.asked.mode) && mayRun) {
      co_await site_.services.edits.removeService(each.first);
      continue;
    }
    const std::string text = isStopped ? stoppedSpec(service.spec) : startedSpec(service.spec);
    if (text == service.spec) continue;
    services::ServiceEdits::Update update{.version = service.index};
    services::ServiceSpec spec(text);
    co_await site_.services.edits.updateService(each.first, std::move(spec), std::move(update));
  }
}

base::Task<> RevisionData::awaitNoTasks(std::string stack) {
  const auto isActive = [&](const auto& container) {
    const catalog::ContainerFacts& facts = container.second->second;
    const std::string* name = catalog::findLabel(facts.labels, stackLabel);
    return facts.running && name && *name == stack;
  };
  const auto hasTasks = [&](const cluster::Node& node) {
    return node.up && std::ranges::any_of(site_.context.index.of(node.id), isActive);
  };
  const base::Time deadline = site_.context.loop.now() + stackStopsWithin;
  while (std::ranges::any_of(site_.context.nodes.nodes(), hasTasks)) {
    if (site_.context.loop.now() > deadline)
      throw base::ApiError(409, "its tasks did not stop within 10 minutes");
    co_await base::sleepFor(site_.context.loop, stopPoll);
  }
}

}  // namespace apps
