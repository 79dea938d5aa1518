// The part of Planner that makes the revisions of the image watch.

#include <algorithm>

#include "base/text.h"
#include "labels/update_labels.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/planner.h"

namespace apps {
namespace {

constexpr const char* serviceImagePath = "TaskTemplate.ContainerSpec.Image";

// Returns the services that the watch updates to `pinned`, a name with a tag and a digest.
std::vector<std::string> servicesFollowing(const std::string& pinned, const StackSpecs& specs) {
  const auto tagOf = [](const std::string& image) { return image.substr(0, image.find('@')); };
  std::vector<std::string> names;
  for (const auto& [name, text] : specs.services) {
    const JsonEdit spec(text);
    const Labels given = textMembers(spec["TaskTemplate.ContainerSpec.Labels"]);
    const labels::Labels own(given.begin(), given.end());
    const std::string image = plainText(spec[serviceImagePath]);
    // A file that names a digest has it in this label too.
    const bool asksForDigest = base::text(spec["Labels"], stackImageLabel).contains('@');
    if (tagOf(image) == tagOf(pinned) && !asksForDigest && labels::imageWatchOf(own).count() > 0 &&
        !labels::notifiesOfImage(own))
      names.push_back(name);
  }
  return names;
}

// After a failed update of an image, the other services must get neither that image again, nor an
// older one than they run.
void keepLiveImages(const Stacks& stacks, const std::vector<std::string>& updated,
                    StackSpecs& specs) {
  for (auto& [name, spec] : specs.services) {
    const services::Service* live = stacks.service(name);
    if (!live || std::ranges::contains(updated, name)) continue;
    if (isUnfinished(live))
      throw base::ApiError(
          503, (services::isJob(live->asked.mode) ? "job " : "the update of service ") + name +
                   " has not completed; push a working image, or roll the stack back");
    const std::string running = plainText(JsonEdit(live->spec)[serviceImagePath]);
    spec = JsonEdit(spec).setText(serviceImagePath, running).text();
  }
}

// An update whose tasks cannot be placed says nothing about the image.
void requireNodesForTasks(const Site& site, const Stacks& stacks,
                          const std::vector<std::string>& names) {
  std::set<std::string> usable;
  for (const cluster::NodeView& view : site.context.nodes.nodeViews()) {
    const std::optional<cluster::Node> node = site.context.locator.node(view.id);
    if (node && node->up && view.record.availability == "active") usable.emplace(view.id.text());
  }
  for (const std::string& name : names) {
    const services::Service* service = stacks.service(name);
    if (!service) continue;
    for (const auto& [id, task] : site.services.directory.tasksOf(service->id)) {
      const bool isUnplaced = task.node.empty() && !task.error.empty();
      const bool isAway = task.slot != 0 && !task.node.empty() && !usable.contains(task.node);
      if (isLive(task) && (isUnplaced || isAway))
        throw base::ApiError(503,
                             "a task of service " + name + " has no node that is up and active");
    }
  }
}

// A registry that refuses a pull says nothing about the image, so that must not fail a revision.
base::Task<> fetchForTasks(Site site, const Stacks& stacks, std::vector<std::string> names,
                           std::string image, std::string auth) {
  std::set<std::string> nodeIds;
  for (const std::string& name : names) {
    const services::Service* service = stacks.service(name);
    if (!service) continue;
    for (const auto& each : site.services.directory.tasksOf(service->id)) {
      if (each.second.state == services::State::running) nodeIds.insert(each.second.node);
    }
  }
  co_await fetchOnNodes(site, std::move(nodeIds), std::move(image), std::move(auth));
}

}  // namespace

std::string Planner::stackOf(const std::string& name) const {
  const services::Service* service = stacks_.service(name);
  return service ? std::string(base::text(JsonEdit(service->spec)["Labels"], stackLabel)) : "";
}

base::Task<bool> Planner::updateImage(std::string name, std::string image) {
  const services::Service* service = stacks_.service(name);
  const Stack* stack = stacks_.find(stackOf(name));
  if (!service || !stack) co_return false;
  DeployRequest request;
  request.stack = stack->name;
  request.author = imageWatchAuthor;
  request.message = "new image " + image + " for ";
  request.isRestricted = stack->current().isRestricted;
  request.isSync = true;
  request.keepsLink = true;
  const auto hasFailedWithIt = [&request](const Revision& each) {
    return each.state == Revision::State::failed && each.message.starts_with(request.message);
  };
  const auto hasImage = [&](const Revision& each) {
    return std::ranges::any_of(stacks_.content(each).specs.services, [&image](const auto& spec) {
      return plainText(JsonEdit(spec.second)[serviceImagePath]) == image;
    });
  };
  const auto undoesIt = [&hasImage](const Revision& before, const Revision& after) {
    return after.rollbackTo != 0 && hasImage(before) && !hasImage(after);
  };
  if (std::ranges::any_of(stack->revisions, hasFailedWithIt) ||
      std::ranges::adjacent_find(stack->revisions, undoesIt) != stack->revisions.end())
    co_return true;
  const Revision current = stack->current();
  const bool hasOwnFailure =
      current.state == Revision::State::failed && current.author == request.author;
  const auto requireIdle = [&] {
    const services::Service* now = stacks_.service(name);
    // A new revision would also apply the changes of a user's revision that has not succeeded.
    if ((current.state != Revision::State::deployed && !hasOwnFailure) || !now ||
        isStopped(now->spec))
      throw base::ApiError(
          503, "stack " + request.stack + " is stopped, or its last deploy has not succeeded");
    // The deploy that waits for the build would have to begin again.
    if (builds_.isRunning(request.stack))
      throw base::ApiError(503, "stack " + request.stack + " is being built");
  };
  requireIdle();
  Draft draft = begin(request);
  draft.content = stacks_.content(current);
  if (!draft.content.specs.services.contains(name)) co_return false;
  // One revision keeps the order of depends_on, and a failure or a rollback concerns all of them.
  std::vector<std::string> updated = servicesFollowing(image, draft.content.specs);
  if (updated.empty()) co_return true;
  // A rollback to a bare tag would pull the image that has failed.
  const std::string running = hasOwnFailure ? "" : pinOfRunningImage(site_, *service);
  const bool pinsFirst = !running.empty() && running != image;
  if (pinsFirst) {
    image = running;
    request.message = "pin " + image + " for ";
  }
  request.message += base::joined(updated);
  if (hasOwnFailure) keepLiveImages(stacks_, updated, draft.content.specs);
  draft.revision.commit = current.commit;
  draft.revision.origin = current.origin;
  draft.revision.rollsBackOnFailure = current.rollsBackOnFailure;
  draft.revision.takesSnapshots = current.takesSnapshots;
  draft.redaction = redactionFor(current, draft.content.source);
  for (const std::string& each : updated) {
    std::string& spec = draft.content.specs.services.at(each);
    spec = JsonEdit(spec).setText(serviceImagePath, image).text();
  }
  try {
    requireNodesForTasks(site_, stacks_, updated);
    if (!pinsFirst)
      co_await fetchForTasks(site_, stacks_, updated, image, draft.stack.authFor(image));
    requireIdle();
    co_await plan(request, draft);
    co_await store(request, draft);
  } catch (const base::ApiError& error) {
    // The image has not been refused, so the next check tries it on top of the other deploy.
    if (stacks_.copyOf(request.stack).version() != draft.plan.version)
      throw base::ApiError(503, "stack " + request.stack + " has changed during the update");
    throw base::ApiError(error.status(), draft.redaction.apply(error.what()));
  }
  if (pinsFirst)
    throw base::ApiError(503, "the running image is pinned first, and the next check continues");
  co_return true;
}

}  // namespace apps
