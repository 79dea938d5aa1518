#include "workloads/apps/preview_routes.h"

#include <utility>

#include "base/duration.h"
#include "base/wall_clock.h"
#include "workloads/apps/module.h"
#include "workloads/apps/preview_checks.h"

namespace apps {
namespace {

using PreviewChange = std::function<void(PreviewSet&)>;

api::Preview shownPreview(const Module& m, const PreviewSet& set, const Preview& preview) {
  api::Preview shown{previewName(preview.ref),
                     set.stackOf(preview.ref),
                     preview.ref,
                     preview.commit,
                     preview.state,
                     preview.error,
                     preview.warnings,
                     preview.exists() ? preview.updatedAt + set.ttl : 0};
  if (preview.state == "waiting" && m.builds.runningOf(shown.stack)) shown.state = "deploying";
  const Stack* stack = m.stacks.find(shown.stack);
  // `stack sync` may have deployed the commit that had failed.
  const bool isSynced = preview.state == "failed" && stack && stack->id == preview.stackId &&
                        stack->git && stack->git->commit == preview.commit &&
                        stack->git->error.empty();
  if (preview.state != "deployed" && !isSynced) return shown;
  shown.state = !stack                           ? "removed"
                : stack->current().isUnderWay()  ? "deploying"
                : stack->current().error.empty() ? "deployed"
                                                 : "failed";
  if (stack) shown.error = stack->current().error;
  return shown;
}

api::Previews listPreviews(const Module& m, const std::string& stack) {
  const auto found = m.previews.find(stack);
  if (!found) m.stacks.get(stack);
  api::Previews shown;
  if (!found) return shown;
  const PreviewSet& set = found->second;
  shown = {set.isEnabled,
           set.branches,
           {},
           set.max,
           base::durationText(std::chrono::seconds(set.ttl)),
           set.error,
           {}};
  for (const auto& each : set.variables) shown.variables.push_back(each.first);
  for (const Preview& each : set.previews) shown.previews.push_back(shownPreview(m, set, each));
  return shown;
}

// A member could otherwise read any branch with an admin's secret.
GitLink linkForPreviews(const Module& m, const catalog::ApiRequest& request) {
  m.gitSync.requireLink(request.object);
  const GitLink& link = *m.stacks.get(request.object).git;
  if (!request.principal.isAdmin() && !link.remote.isRestricted)
    throw base::ApiError(403, "an admin has linked stack " + request.object +
                                  " to Git, so only an admin can change its previews");
  return link;
}

std::pair<std::string, PreviewSet> enabledPreviews(const Module& m, const std::string& stack) {
  auto found = m.previews.find(stack);
  if (!found || !found->second.isEnabled)
    throw base::ApiError(409, "stack " + stack +
                                  " has no previews; run \"docker drover stack preview enable " +
                                  stack + "\"");
  return std::move(*found);
}

base::Task<> storePreviewRules(Module& m, const catalog::ApiRequest& request,
                               const api::PreviewRules& rules) {
  const PreviewChange change = [&](PreviewSet& set) {
    const PreviewSet before = set;
    setPreviewRules(rules, set);
    const std::string loss = lossByNewRules(before, set, base::unixTime());
    if (!loss.empty() && !rules.isForced)
      throw base::ApiError(409, "these rules replace all earlier ones, and would " + loss +
                                    "; repeat the options that you want to keep (" +
                                    previewOptions(before) + "), or add --force");
    set.stack = request.object;
    set.author = request.principal.name;
    set.isRestricted = !request.principal.isAdmin();
  };
  const auto found = m.previews.find(request.object);
  if (found && !found->second.isEnabled)
    throw base::ApiError(
        409, "the previews of stack " + request.object + " are still being removed; try again");
  if (found) co_return co_await m.previews.update(found->first, change);
  PreviewSet set;
  change(set);
  co_await m.site.context.store.create(previewsKind, catalog::randomId(), set,
                                       catalog::Wait::allNodes, request.object);
}

base::Task<> enablePreviews(Module& m, const catalog::ApiRequest& request,
                            const api::PreviewRules& rules) {
  constexpr size_t maxParentName = 30;
  linkForPreviews(m, request);
  if (isPreview(m.site.context.store, request.object) || request.object.size() > maxParentName)
    throw base::ApiError(
        400, "a preview, or a stack whose name has more than 30 characters, cannot have previews");
  std::function<base::Task<>()> work = [&] { return storePreviewRules(m, request, rules); };
  co_await m.site.context.store.withLease("stack/" + request.object,
                                          "enable previews of stack " + request.object, work);
}

base::Task<> disablePreviews(Module& m, const catalog::ApiRequest& request) {
  const auto found = m.previews.find(request.object);
  if (!found) {
    m.stacks.get(request.object);
    co_return;
  }
  if (!request.principal.isAdmin() && !found->second.isRestricted)
    throw base::ApiError(403, "only an admin can disable the previews that an admin has enabled");
  const PreviewChange change = [](PreviewSet& set) {
    set.isEnabled = false;
    set.refreshes++;
  };
  co_await m.previews.update(found->first, change);
}

base::Task<api::Preview> addPreview(Module& m, const catalog::ApiRequest& request,
                                    const api::PreviewRef& body) {
  const GitLink link = linkForPreviews(m, request);
  const std::string id = enabledPreviews(m, request.object).first,
                    ref = checkedPreviewRef(body.ref);
  std::vector<std::string> wanted{ref};
  const RefCommits refs = co_await m.git.listRefs(link.remote, std::move(wanted));
  if (!refs.contains(ref))
    throw base::ApiError(400, link.remote.url + " has no branch or ref " + ref);
  const Preview added{ref, refs.at(ref), "waiting", "", base::unixTime(), true};
  const PreviewChange change = [&added](PreviewSet& set) {
    Preview* own = set.find(added.ref);
    if (own && own->state == "removing")
      throw base::ApiError(409, "this preview is being removed; try again");
    if (!(own && own->exists()) && set.count() >= set.max)
      throw base::ApiError(409,
                           "stack " + set.stack + " has its maximum of " + std::to_string(set.max) +
                               " previews; remove one, or enable them again with a higher --max");
    Preview& entry = own ? *own : set.previews.emplace_back();
    const std::string stackId = std::exchange(entry, added).stackId;
    entry.stackId = stackId;
    set.refreshes++;
  };
  co_await m.previews.update(id, change);
  co_return shownPreview(m, enabledPreviews(m, request.object).second, added);
}

base::Task<> removePreview(Module& m, const catalog::ApiRequest& request,
                           const api::PreviewRef& body) {
  linkForPreviews(m, request);
  const std::string id = enabledPreviews(m, request.object).first,
                    ref = checkedPreviewRef(body.ref);
  const PreviewChange change = [&ref](PreviewSet& set) {
    Preview* own = set.find(ref);
    if (!own) throw base::ApiError(404, "stack " + set.stack + " has no preview of " + ref);
    if (own->exists()) own->beginRemoval();
    set.refreshes++;
  };
  co_await m.previews.update(id, change);
}

}  // namespace

void addPreviewRoutes(Module& m) {
  using Request = catalog::ApiRequest;
  catalog::ApiRoutes& routes = m.site.context.routes;
  routes.add({"GET", "/drover/stacks/{name}/previews", "stack.read", catalog::Target::viewed,
              "Lists the previews of a stack, and the rules for them."},
             [&m](const Request& request) { return listPreviews(m, request.object); });
  routes.add<api::PreviewRules>(
      {"POST", "/drover/stacks/{name}/previews/enable", "stack.deploy", catalog::Target::stack,
       "Enables previews for a stack from Git, or replaces their rules.", 0, 204},
      [&m](const Request& request, const auto& body) { return enablePreviews(m, request, body); });
  routes.add(
      {"POST", "/drover/stacks/{name}/previews/disable", "stack.remove", catalog::Target::stack,
       "Starts to remove all previews of a stack with their volumes.", 0, 204},
      [&m](const Request& request) { return disablePreviews(m, request); });
  routes.add<api::PreviewRef>(
      {"POST", "/drover/stacks/{name}/previews/add", "stack.deploy", catalog::Target::stack,
       "Starts to deploy the latest commit of a ref as a preview."},
      [&m](const Request& request, const auto& body) { return addPreview(m, request, body); });
  routes.add<api::PreviewRef>(
      {"POST", "/drover/stacks/{name}/previews/remove", "stack.remove", catalog::Target::stack,
       "Starts to remove a preview with its volumes.", 0, 204},
      [&m](const Request& request, const auto& body) { return removePreview(m, request, body); });
}

}  // namespace apps
