#include "workloads/apps/previews.h"

#include <algorithm>

#include "base/url.h"
#include "base/wall_clock.h"
#include "cluster/catalog/volume_record.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {
namespace {

constexpr std::chrono::seconds previewRetry(5), listBranchesEvery(60), previewTasksEndWithin(120);
constexpr size_t maxPreviewWarnings = 10;

void countRefresh(PreviewSet& set) {
  set.refreshes++;
}

base::milliseconds listingInterval(const Stack* parent) {
  const bool polls = parent && parent->git && parent->git->poll.count() > 0;
  return polls ? std::min(parent->git->poll, listBranchesEvery) : listBranchesEvery;
}

}  // namespace

Previews::Previews(Site site, const Stacks& stacks, Git& git, Planner& planner, Builds& builds,
                   StackEdits& edits, ReportFailure reportFailure)
    : site_(site),
      stacks_(stacks),
      git_(git),
      planner_(planner),
      builds_(builds),
      edits_(edits),
      reportFailure_(std::move(reportFailure)),
      controller_(
          site.context, {.name = "previews", .runsOn = catalog::RunsOn::leader},
          [this] { reconcile(); },
          [this] {
            controller_.cancelTasks();
            busy_.clear();
            listings_.clear();
          }) {
  site.context.store.watch(previewsKind, [this](const auto&...) { controller_.wake(); });
}

std::optional<std::pair<std::string, PreviewSet>> Previews::find(const std::string& stack) const {
  for (auto& each : site_.context.store.list(previewsKind)) {
    if (each.second.stack == stack) return std::move(each);
  }
  return std::nullopt;
}

base::Task<> Previews::update(std::string id, std::function<void(PreviewSet&)> change) {
  const auto apply = [&change](std::optional<PreviewSet>& set) {
    const std::optional<PreviewSet> before = set;
    if (set) change(*set);
    return set != before;
  };
  co_await site_.context.store.update(previewsKind, id, apply);
}

base::Task<> Previews::refresh(std::string stack) {
  const auto found = find(stack);
  if (!found) co_return;
  const base::Status stored = co_await base::statusOf(update(found->first, countRefresh));
  if (!stored.ok())
    site_.context.log.warn("failed to refresh previews",
                           {{"stack", stack}, {"reason", stored.why()}});
}

void Previews::reconcile() {
  const std::map<std::string, PreviewSet> all = site_.context.store.list(previewsKind);
  std::erase_if(listings_, [&](const auto& each) { return !all.contains(each.first); });
  if (!site_.context.leadership.hasQuorum()) return;
  const base::Time now = site_.context.loop.now();
  for (const auto& [id, set] : all) {
    const base::milliseconds interval = listingInterval(stacks_.find(set.stack));
    const auto last = listings_.find(id);
    const bool isDue = last == listings_.end() || last->second.refreshes != set.refreshes ||
                       now >= last->second.at + interval || (!set.isEnabled && set.count() == 0);
    if (isDue && busy_.insert(id).second) {
      listings_[id] = {now, set.refreshes};
      controller_.spawn(guarded(id, list(id, set)));
    }
    if (!busy_.contains(id)) controller_.wakeAt(listings_.at(id).at + interval);
    for (const Preview& each : set.previews) {
      const std::string stack = set.stackOf(each.ref);
      if ((each.state == "waiting" || each.state == "removing") && busy_.insert(stack).second)
        controller_.spawn(guarded(
            stack, each.state == "waiting" ? deploy(id, set, each) : remove(id, set, each)));
    }
  }
}

base::Task<> Previews::guarded(std::string key, base::Task<> work) {
  co_await site_.context.loop.nextTurn();
  bool hasFailed = false;
  try {
    co_await work;
  } catch (const std::exception& error) {
    hasFailed = true;
    site_.context.log.warn("failed to update a preview, retrying",
                           {{"stack", key}, {"reason", error.what()}});
  }
  if (hasFailed) co_await base::sleepFor(site_.context.loop, previewRetry);
  busy_.erase(key);
  controller_.wake();
}

base::Task<> Previews::list(std::string id, PreviewSet set) {
  if (!set.isEnabled && set.count() == 0)
    co_return co_await site_.context.store.erase(previewsKind, id, catalog::Wait::allNodes,
                                                 set.stack);
  const std::optional<GitLink> link = stacks_.copyOf(set.stack).git;
  std::optional<RefCommits> refs;
  std::string error = "the stack no longer follows a repository";
  if (link && set.isEnabled) {
    std::vector<std::string> others;
    for (const Preview& each : set.previews) {
      if (each.ref.starts_with("refs/")) others.push_back(each.ref);
    }
    try {
      refs = co_await git_.listRefs(link->remote, std::move(others));
      error = "the repository has no branches";
    } catch (const base::ApiError& failure) {
      error = failure.what();
    }
  }
  // A server that has lost its data does not mean that the branches were deleted.
  if (refs && refs->empty()) refs.reset();
  const std::function<void(PreviewSet&)> plan = [&](PreviewSet& now) {
    // A preview that was added meanwhile may have a ref that is not in the list.
    if (now.refreshes != set.refreshes) return;
    if (!refs) now.error = now.isEnabled ? error : "";
    planPreviews(now, refs, link ? link->remote.ref : "", base::unixTime());
  };
  co_await update(id, plan);
  const PreviewSet planned = site_.context.store.get(previewsKind, id).value_or(PreviewSet());
  for (const Preview& each : planned.previews) {
    const std::string stack = planned.stackOf(each.ref);
    const std::optional<StackBuild> build = builds_.runningOf(stack);
    if (build && (each.state == "removing" || build->commit != each.commit))
      co_await builds_.cancel(stack, "its branch has changed");
  }
}

// The variables and env files of the parent may have the passwords of production.
DeployRequest Previews::requestFor(const PreviewSet& set, const Preview& preview) const {
  const Stack& parent = stacks_.get(set.stack);
  if (!parent.git)
    throw base::ApiError(409, "stack " + set.stack + " no longer follows a repository");
  DeployRequest request;
  request.stack = set.stackOf(preview.ref);
  request.author = set.author;
  request.message = "preview of " + preview.ref;
  request.isRestricted = set.isRestricted || parent.git->isRestricted;
  request.registryAuth = parent.registryAuth;
  request.git = GitLink{parent.git->remote,  parent.git->files, std::chrono::seconds(0),
                        set.author,          preview.commit,    "",
                        request.isRestricted};
  request.git->remote.ref = preview.ref;
  const Source source = stacks_.content(parent.current()).source;
  request.hasProfiles = true;
  request.source.profiles = source.profiles;
  request.buildsAll = source.buildsAll;
  for (const auto& [name, value] : set.variables)
    request.source.variables[name] = replaced(value, "{name}", previewName(preview.ref));
  if (const Stack* own = stacks_.find(request.stack)) {
    request.isSync = own->current().error.empty();
    request.keepsReportedImages = true;
    for (const auto& each : stacks_.content(own->current()).source.variables) {
      if (!set.variables.contains(each.first)) request.unset.insert(each.first);
    }
  }
  return request;
}

base::Task<> Previews::deploy(std::string id, PreviewSet set, Preview preview) {
  const std::string stack = set.stackOf(preview.ref);
  base::Status result;
  try {
    if (!isOwnStack(set, preview)) throw base::ApiError(409, "another stack has the name " + stack);
    DeployRequest request = requestFor(set, preview);
    const api::Plan plan = co_await planner_.deploy(std::move(request));
    preview.warnings = plan.warnings;
    preview.warnings.resize(std::min(plan.warnings.size(), maxPreviewWarnings));
  } catch (const base::ApiError& error) {
    result = {error.status(), error.what()};
  }
  bool isNews = false;
  const std::function<void(PreviewSet&)> record = [&](PreviewSet& now) {
    Preview* own = now.find(preview.ref);
    if (own && stacks_.find(stack) && isOwnStack(set, preview))
      own->stackId = stacks_.get(stack).id;
    if (!own || own->state != "waiting" || own->commit != preview.commit ||
        now.variables != set.variables)
      return;
    isNews = !result.ok() && own->error.empty();
    own->error = result.why();
    own->warnings = preview.warnings;
    // A failure of the server or of the cluster is not the commit's, which is tried again.
    if (result.code() < 500) own->state = result.ok() ? "deployed" : "failed";
  };
  co_await update(id, record);
  if (isNews) reportFailure_(stack, result.why());
  if (result.code() >= 500)
    co_await base::sleepFor(site_.context.loop, listingInterval(stacks_.find(set.stack)));
}

// Nothing is deployed over, or removed from, a stack that merely has the preview's name.
bool Previews::isOwnStack(const PreviewSet& set, const Preview& preview) const {
  const std::string name = set.stackOf(preview.ref);
  const Stack* stack = stacks_.find(name);
  if (!stack) return stacks_.services(name).empty() || preview.state == "removing";
  // The ID is recorded after the first deploy, whose revision is dropped in time.
  return stack->id == preview.stackId ||
         std::ranges::contains(stack->revisions, "preview of " + preview.ref, &Revision::message);
}

base::Task<> Previews::removeVolumes(std::string stack) {
  catalog::Context& c = site_.context;
  const std::string filter =
      "filters=" +
      base::encodeQueryValue(JsonEdit().setTexts("label", {stackLabel + ("=" + stack)}).text());
  const base::Time deadline = c.loop.now() + previewTasksEndWithin;
  const std::vector<cluster::Node> nodes = c.nodes.nodes();
  for (const cluster::Node& node : nodes) {
    if (!node.up) continue;
    const catalog::NodeReply listed = co_await c.nodeClient.get(node, "/volumes?" + filter);
    if (!listed.done)
      throw base::ApiError(503,
                           "cannot list the volumes of node " + node.name + ": " + listed.why());
    const JsonEdit volumes(listed.body);
    for (const Json& each : base::elements(volumes["Volumes"])) {
      const std::string name(base::text(each, "Name"));
      // The containers of the tasks take some time to go.
      while (name.starts_with(stack + "_")) {
        base::HttpCall call =
            catalog::changeCall("DELETE", "/volumes/" + base::encodeQueryValue(name));
        const catalog::NodeReply reply =
            co_await c.nodeClient.change(node, std::move(call), docker::Effect::none, name);
        if (reply.done || reply.status == 404) break;
        if (reply.status != 409 || c.loop.now() >= deadline)
          throw base::ApiError(503, "cannot remove volume " + name + ": " + reply.why());
        co_await base::sleepFor(c.loop, base::milliseconds(500));
      }
    }
  }
  for (const cluster::Node& node : nodes) {
    bool hasVolumes = false;
    c.records.eachOf(node.id, std::string(catalog::volumeKind.prefix) + stack + "_",
                     [&hasVolumes](const auto&, const auto&) { hasVolumes = true; });
    if (!node.up && hasVolumes)
      throw base::ApiError(503, "node " + node.name + " has volumes of it, and is down");
  }
}

base::Task<> Previews::remove(std::string id, PreviewSet set, Preview preview) {
  const std::string stack = set.stackOf(preview.ref);
  base::Status removed;
  if (isOwnStack(set, preview)) {
    removed = co_await base::statusOf(edits_.remove(stack, true, services::Rights::admin));
    if (removed.ok() || removed.code() == 404)
      removed = co_await base::statusOf(removeVolumes(stack));
  }
  const std::function<void(PreviewSet&)> record = [&](PreviewSet& now) {
    Preview* own = now.find(preview.ref);
    if (!own) return;
    own->error = removed.why();
    if (!removed.ok()) return;
    own->state = "removed";
    now.refreshes++;  // another branch may have waited for its place
  };
  co_await update(id, record);
  if (!removed.ok()) co_return co_await base::sleepFor(site_.context.loop, previewRetry);
  site_.context.log.info("preview removed", {{"stack", stack}, {"ref", preview.ref}});
}

}  // namespace apps
