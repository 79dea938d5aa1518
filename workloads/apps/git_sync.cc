#include "workloads/apps/git_sync.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/fault.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/preview_checks.h"

namespace apps {
namespace {

// For a stack that does not poll, after its webhook's sync has failed for another cause than the
// commit.
constexpr std::chrono::seconds retrySyncEvery(60);

// Compose takes what follows a $ in a password for the name of a variable.
std::string withoutVariableName(std::string warning) {
  static const RE2 name(R"(The "[^"]*" variable)");
  RE2::GlobalReplace(&warning, name, "A variable");
  return warning;
}

}  // namespace

GitSync::GitSync(Site site, Stacks& stacks, Git& git, Planner& planner, Builds& builds,
                 Previews& previews, const StackAccess& access, ReportFailure reportFailure)
    : site_(site),
      stacks_(stacks),
      git_(git),
      planner_(planner),
      builds_(builds),
      previews_(previews),
      access_(access),
      reportFailure_(std::move(reportFailure)),
      controller_(site.context, {.name = "git", .runsOn = catalog::RunsOn::leader},
                  [this] { poll(); }),
      tasks_(base::tellFaults(site.context.log, "Git syncs")) {
  stacks.onChange([this] { controller_.wake(); });
  site.services.webhooks.setGitStacks(*this);
  builds.onInterrupted([this](const std::string& stack) {
    if (!isPreview(site_.context.store, stack)) lookForCommit(stack);
  });
}

void GitSync::requireLink(const std::string& stack) const {
  if (!stacks_.get(stack).git)
    throw base::ApiError(409, "stack " + stack +
                                  " is not linked to Git; deploy it with \"docker drover stack "
                                  "deploy --git URL\"");
}

void GitSync::poll() {
  std::erase_if(polledAt_, [this](const auto& each) { return !stacks_.find(each.first); });
  std::erase_if(unreachable_, [this](const std::string& each) { return !stacks_.find(each); });
  if (!site_.context.leadership.hasQuorum()) return;
  const base::Time now = site_.context.loop.now();
  for (const auto& [name, stack] : stacks_.all()) {
    if (!stack.git) continue;
    const bool polls = stack.git->poll.count() > 0;
    if (!polls && (stack.git->error.empty() || stack.git->hasErrorOfCommit())) {
      polledAt_.erase(name);
      continue;
    }
    const std::chrono::seconds interval = polls ? stack.git->poll : retrySyncEvery;
    base::Time& last = polledAt_.try_emplace(name, now).first->second;
    if (now >= last + interval) {
      last = now;
      if (!polls) requested_.insert(name);
      if (!syncing_.contains(name) || builds_.runningOf(name)) lookForCommit(name);
    }
    controller_.wakeAt(last + interval);
  }
}

void GitSync::startSync(const std::string& stack) {
  // The caller can then repeat its request, or send it to another node.
  if (!site_.context.leadership.hasQuorum())
    throw base::ApiError(503, "cannot sync stack " + stack + ": no quorum");
  requested_.insert(stack);
  lookForCommit(stack);
  tasks_.spawn(previews_.refresh(stack));
}

void GitSync::lookForCommit(const std::string& stack) {
  if (syncing_.insert_or_assign(stack, true).second) return tasks_.spawn(keepSyncing(stack));
  tasks_.spawn(cancelOutdatedBuild(stack));
}

// The sync that waits for the build then continues with the new commit.
base::Task<> GitSync::cancelOutdatedBuild(std::string name) {
  const std::optional<GitLink> link = stacks_.copyOf(name).git;
  const std::optional<StackBuild> before = builds_.runningOf(name);
  if (!link || !before || before->source != link->remote.text()) co_return;
  try {
    const Git::Head head = co_await git_.resolve(link->remote);
    const std::optional<StackBuild> build = builds_.runningOf(name);
    if (build && build->id == before->id && build->commit != head.commit)
      co_await builds_.cancel(name, "commit " + head.commit.substr(0, 12) + " has arrived");
  } catch (const base::ApiError& error) {
    site_.context.log.debug("failed to look for a commit during a build",
                            {{"stack", name}, {"reason", error.what()}});
  }
}

// A push during a sync may come too late for it.
base::Task<> GitSync::keepSyncing(std::string name) {
  while (std::exchange(syncing_[name], false)) {
    try {
      co_await syncNewCommit(name);
    } catch (const std::exception& error) {
      site_.context.log.warn("failed to sync a stack", {{"stack", name}, {"reason", error.what()}});
    }
  }
  syncing_.erase(name);
}

base::Task<> GitSync::syncNewCommit(std::string name) {
  const bool isRequested = requested_.erase(name) > 0;
  const Stack stack = stacks_.copyOf(name);
  auto services = stacks_.services(name);
  // A push does not undo `stack stop` or `docker stack rm`.
  const bool isRemoved =
      services.empty() && stack.git &&
      (stack.current().error.empty() || stack.current().error == servicesRemovedError);
  if (!stack.git || isRemoved ||
      std::ranges::any_of(services[name], [](const auto* each) { return isStopped(each->spec); }))
    co_return;
  DeployRequest request;
  request.stack = name;
  request.author = stack.git->author;
  request.version = stack.version();
  request.isSync = true;
  request.keepsReportedImages = true;
  request.isRestricted = stack.git->isRestricted;
  request.git = stack.git;
  request.git->error.clear();
  std::string commit = stack.git->commit, error;
  // CI calls when an image is ready, and an earlier call may have deployed its commit without it.
  const bool awaitsImages = isRequested && stack.git->poll.count() == 0 && stack.canRepeatCommit();
  bool isDeploying = false;
  try {
    const Git::Head head = co_await git_.resolve(stack.git->remote);
    unreachable_.erase(name);
    // The request has the earlier link, which it would store again.
    if (differInSettings(stacks_.copyOf(name).git, stack.git)) {
      syncing_[name] = true;
      if (isRequested) requested_.insert(name);
      co_return;
    }
    // Another node is deploying this commit, or a user is linking the stack to another source.
    if (const std::optional<StackBuild> build = builds_.runningOf(name);
        build && (build->commit == head.commit || build->source != stack.git->remote.text()))
      co_return;
    if (head.commit != commit || awaitsImages) {
      request.git->commit = head.commit;
      request.keepsBuiltImages = head.commit == commit;
      isDeploying = true;
      const api::Plan plan = co_await planner_.deploy(request);
      // This build may have canceled that of a newer commit on another node.
      if (plan.builds) syncing_[name] = true;
      for (const std::string& each : plan.warnings)
        site_.context.log.warn(
            "a commit was deployed with a warning",
            {{"stack", name}, {"commit", head.commit}, {"warning", withoutVariableName(each)}});
      co_return;
    }
    if (isRequested && stack.git->poll.count() == 0)
      site_.context.log.warn("a webhook deploys no new image while a rollback holds",
                             {{"stack", name}});
    // An error that names the commit stays until the next one.
    if (stack.git->hasErrorOfCommit()) co_return;
  } catch (const base::ApiError& failure) {
    if (failure.status() == buildCanceledStatus) co_return;
    // Another deploy has overtaken this one, and no poll may come to repeat it.
    if (const Stack* now = stacks_.find(name);
        isDeploying && failure.status() == 409 && now && now->version() != stack.version()) {
      syncing_[name] = true;
      if (isRequested) requested_.insert(name);
      co_return;
    }
    error = failure.what();
    // A failure of the server or of the cluster is not the commit's, which is tried again.
    if (failure.status() < 500 && isDeploying) {
      commit = request.git->commit;
      error = GitLink::errorPrefix(commit) + error;
    } else if (stack.git->hasErrorOfCommit()) {
      // The next sync that reaches the server would clear this error, and skip the failed commit.
      if (awaitsImages && !stack.current().commit.ends_with("@" + commit)) commit.clear();
      if (!isDeploying && stack.git->poll.count() > 0) {
        if (unreachable_.insert(name).second) reportFailure_(name, error);
        co_return;
      }
    }
  }
  if (error != stack.git->error) co_await recordResult(stack, commit, error);
}

base::Task<> GitSync::recordResult(Stack stack, std::string commit, std::string error) {
  bool isNews = false;
  const std::function<bool(Stack&)> change = [&](Stack& now) {
    if (now.version() != stack.version() && !now.hasOnlyWatchRevisionsAfter(stack.version()))
      return false;
    if (differInSettings(now.git, stack.git) || now.git->commit != stack.git->commit) return false;
    // The text of a server's failure may differ each time.
    const GitLink before = *now.git;
    now.git->commit = commit;
    now.git->error = error;
    isNews = before.commit != commit || before.error.empty() != error.empty() ||
             before.hasErrorOfCommit() != now.git->hasErrorOfCommit();
    return isNews;
  };
  co_await stacks_.update(stack.id, change);
  if (isNews && !error.empty()) reportFailure_(stack.name, error);
}

base::Task<api::Plan> GitSync::sync(DeployRequest request) {
  requireLink(request.stack);
  if (request.origin) throw base::ApiError(400, "a sync cannot name a template");
  request.git = stacks_.get(request.stack).git;
  // An admin who asks for a sync has not seen the commit.
  request.isRestricted = request.isRestricted || request.git->isRestricted;
  request.git->commit.clear();
  request.git->error.clear();
  request.isSync = stacks_.get(request.stack).current().error.empty();
  return planner_.deploy(std::move(request));
}

}  // namespace apps
