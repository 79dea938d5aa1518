#include "workloads/apps/planner.h"

#include <algorithm>
#include <set>

#include "base/sandbox.h"
#include "docker/project_search.h"
#include "workloads/apps/anonymous_volumes.h"
#include "workloads/apps/model/edited_lines.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/loopback.h"
#include "workloads/apps/model/lost_variables.h"
#include "workloads/apps/preview_checks.h"
#include "workloads/apps/registry_credentials.h"
#include "workloads/apps/tools/compose.h"

namespace apps {
namespace {

[[noreturn]] void throwNewerRevision(const Stack& stack) {
  throw base::ApiError(409, "stack " + stack.name + " has changed and is at revision " +
                                std::to_string(stack.version()) +
                                "; review the plan again before you deploy");
}

std::string whyDriftBlocks(const Draft& draft) {
  std::string list;
  for (const Change& each : draft.plan.drift) {
    std::string fields;
    for (const FieldChange& field : each.fields)
      fields += (fields.empty() ? "" : ", ") + field.name;
    list += (list.empty() ? "" : "; ") + each.kind + " " + each.name + " (" +
            (fields.empty() ? "not in the files" : fields) + ")";
  }
  return "this would undo manual changes to stack " + draft.stack.name + ": " + list +
         "; add them to the files, or overwrite them with --force";
}

std::set<std::string> variablesOf(const std::string& stack, const Source& source) {
  return docker::searchFiles(source.files, optionsOf(stack, source)).variables();
}

void warnOfExistingVolumes(const catalog::ObjectIndex& held, std::string_view risk, Draft& draft) {
  std::set<std::string> warned;
  for (const auto& service : draft.content.specs.services) {
    const JsonEdit spec(service.second);
    for (const Json& mount : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      const std::string name(base::text(mount, "Source"));
      if (base::member(at(mount, "VolumeOptions.Labels"), stackLabel) &&
          !held.holders(docker::ObjectKind::volume, name).empty() && warned.insert(name).second)
        draft.plan.warnings.push_back(("volume " + name + " exists, and ").append(risk));
    }
  }
}

// A member who rolls back to such a revision chooses none of what the next commit is deployed with.
bool restoresAdminsCommit(const Draft& draft) {
  const Revision* earlier = draft.stack.find(draft.revision.rollbackTo);
  return earlier && !earlier->isRestricted &&
         earlier->commit.starts_with(draft.stack.git->remote.text() + "@");
}

}  // namespace

Draft Planner::begin(const DeployRequest& request) const {
  Draft draft{stacks_.copyOf(request.stack)};
  if (request.version && *request.version != draft.stack.version()) throwNewerRevision(draft.stack);
  draft.earlierLink = draft.stack.git;
  draft.plan.stack = request.stack;
  draft.plan.version = draft.stack.version();
  for (const auto& [registry, auth] : request.registryAuth)
    draft.stack.registryAuth[registry] = auth;
  return draft;
}

void Planner::checkVariables(const DeployRequest& request, const std::vector<std::string>& warnings,
                             Draft& draft) const {
  if (draft.revision.origin) return;
  for (auto each = draft.stack.revisions.rbegin(); each != draft.stack.revisions.rend(); ++each) {
    const Source before = stacks_.content(*each).source;
    std::string names;
    for (const std::string& name :
         lostVariables(request.stack, before, draft.content.source, warnings)) {
      if (!request.unset.contains(name)) names.append(names.empty() ? "" : ", ").append(name);
    }
    if (!names.empty())
      draft.plan.needsForce.push_back("revision " + std::to_string(each->number) +
                                      " has a value for " + names +
                                      ", but this deploy has none; provide it in .env, in your "
                                      "shell or with --set, or deploy with --force");
    // A rollback drops the variables that the undone revision has set.
    if (!names.empty() || !each->rollbackTo) return;
  }
}

void Planner::checkEdits(const DeployRequest& request, Draft& draft) const {
  Source& source = draft.content.source;
  const bool keepsFiles = !request.git && !request.origin && request.source.files.empty();
  if (keepsFiles || draft.revision.rollbackTo != 0) return;
  if (request.unedited) return recordEdit(request.stack, *request.unedited, source);
  if (source.uneditedLines.empty()) return;
  source.uneditedLines.clear();
  std::string why =
      whyEditIsUndone(request.stack, stacks_.content(draft.stack.current()).source, source);
  // The files may have the same changes in another notation.
  if (!why.empty() && draft.plan.changesAnything()) draft.plan.needsForce.push_back(std::move(why));
}

base::Task<> Planner::load(const DeployRequest& request, Draft& draft) {
  const docker::ComposeProject project = co_await sources_.read(request, draft);
  try {
    co_await interpret(request, project, draft);
  } catch (const base::ApiError& error) {
    // An image such as "app:" does not tell which variable is missing.
    const std::string hint =
        error.status() == 400 ? unsetVariablesHint(request.stack, draft.content.source) : "";
    if (hint.empty()) throw;
    throw base::ApiError(400, error.what() + hint);
  }
}

base::Task<> Planner::interpret(const DeployRequest& request, const docker::ComposeProject& project,
                                Draft& draft) {
  const LoadedProject loaded =
      co_await loadProject(site_.context.loop, composeProgram_, request.stack, project);
  for (const auto* each : {&project.warnings, &loaded.warnings})
    draft.plan.warnings.insert(draft.plan.warnings.end(), each->begin(), each->end());
  checkVariables(request, loaded.warnings, draft);
  if (const Stack* stored = stacks_.find(request.stack); stored && draft.stack.git) {
    std::string why = whyRelinkRisksPreviews(site_.context.store, *stored, draft.stack.git->remote);
    if (!why.empty()) draft.plan.needsForce.push_back(std::move(why));
  }
  const ProjectBuilds builds =
      takeBuilds(request.stack, loaded.json, draft.content.source.buildsAll);
  co_await mounts_.map(request, project, builds.json, draft);
  const BuildPlanner::Project built{project, loaded.json, builds.services,
                                    isPreview(site_.context.store, request.stack)};
  if (built.isPreview) confinePreview(site_, access_, draft);
  co_await builds_.provide(request, built, draft);
  draft.commit.reset();
  // The client has built with them, and they may be its user's own.
  if (!draft.stack.git && !draft.revision.origin)
    forgetBuildSecrets(request.stack, builds.json, draft.content.source);
  co_await checks_.resolveImages(draft.stack, request, draft.content.specs, draft.plan);
  if (!request.registryAuth.empty() && request.resolve != ResolveImages::never) {
    std::set<std::string> images = draft.plan.images;
    images.insert(draft.plan.baseImages.begin(), draft.plan.baseImages.end());
    const std::string why = co_await whyCredentialsLoseAccess(
        site_, stacks_, request.stack, request.registryAuth, std::move(images));
    if (!why.empty()) throw base::ApiError(409, why);
  }
  checks_.pinLoopbackPorts(draft.content.specs, draft.plan);
  if (draft.revision.origin && draft.stack.revisions.empty())
    warnOfExistingVolumes(site_.context.objects,
                          "its data may need the passwords of an earlier "
                          "installation; give them with --set, or remove the volume",
                          draft);
  if (site_.context.restrictions.hasDeployers && !request.isRestricted &&
      draft.stack.revisions.empty())
    warnOfExistingVolumes(site_.context.objects,
                          "a member may have changed it or may still use it; check with \"docker "
                          "ps --filter volume=NAME\"",
                          draft);
  const std::vector<StackSpecs> deployed = stacks_.sinceDeployed(draft.stack);
  draft.revision.replicas =
      changedReplicas(draft.content.specs, deployed.empty() ? nullptr : &deployed.back());
  // A revision that did not succeed may not have set its counts.
  if (deployed.size() > 1)
    draft.revision.replicas.merge(changedReplicas(draft.content.specs, &deployed.front()));
  draft.revision.rollsBackOnFailure = request.rollsBackOnFailure.value_or(
      !draft.stack.revisions.empty() && draft.stack.current().rollsBackOnFailure);
  draft.revision.takesSnapshots = request.takesSnapshots.value_or(
      !draft.stack.revisions.empty() && draft.stack.current().takesSnapshots);
  std::ranges::move(site_.data.missingTargets(draft.content.specs.services),
                    std::back_inserter(draft.plan.warnings));
  if (draft.revision.takesSnapshots)
    std::ranges::move(site_.data.leftOut(request.stack, draft.content.specs.services),
                      std::back_inserter(draft.plan.warnings));
}

// A dry run lists the refusals in its plan.
base::Task<> Planner::judge(const DeployRequest& request, const StackSpecs& wanted, Draft& draft) {
  if (const Stack* stored = stacks_.find(request.stack))
    requireAdminsLinkStays(*stored, draft.stack.git);
  draft.plan.refusals = co_await access_.refusalsOf(wanted, draft.plan.changes);
  if (!draft.plan.refusals.empty() && !request.isDryRun) {
    throw base::ApiError(403, joinedRefusals(draft.plan.refusals) + request.hintOnRestrictedLink());
  }
  access_.requireRoom(wanted, draft.plan.changes, encode(draft.content).size());
  draft.revision.isRestricted = true;
}

base::Task<> Planner::plan(const DeployRequest& request, Draft& draft) {
  // A loopback port pins a service to one node, where a second replica could not start.
  for (const auto& [name, spec] : draft.content.specs.services) {
    const services::Service* running = stacks_.service(name);
    if (running && running->asked.replicas > 1 && hasLoopbackPin(JsonEdit(spec)))
      draft.revision.replicas.emplace(name, 1);
  }
  LiveStack live = stacks_.live(request.stack);
  const StackSpecs wanted =
      withKeptValues(draft.content.specs, live.specs, draft.revision.replicas);
  live.specs = managedPart(std::move(live.specs), wanted, stacks_.history(draft.stack));
  for (const auto& [name, network] : wanted.networks) {
    const overlay::Network* existing = site_.overlay.networks.find(name);
    if (live.specs.networks.contains(name) || !existing) continue;
    live.specs.networks[name] = network;
    if (request.omitsProject && existing->labels.contains("com.docker.compose.project")) continue;
    draft.plan.warnings.push_back("network " + name +
                                  " exists outside this stack, and is used as it is");
  }
  draft.plan.changes = compareSpecs(live, wanted);
  checkEdits(request, draft);
  for (std::string& each : volumeWarnings(draft.plan.changes))
    draft.plan.warnings.push_back(std::move(each));
  draft.plan.drift = overwrittenDrift(findDrift(live.specs, stacks_.sinceDeployed(draft.stack)),
                                      draft.plan.changes);
  if (request.isRestricted) co_await judge(request, wanted, draft);
  if (!request.isRestricted && isPreview(site_.context.store, request.stack))
    access_.requireRoom(wanted, draft.plan.changes, encode(draft.content).size());
  if (!draft.plan.refusals.empty()) co_return;
  const std::string absentProject = request.omitsProject ? draft.plan.stack : std::string();
  co_await checks_.check(wanted, live.specs, request.liftsProtection, draft.plan, absentProject);
  if (!request.isRestricted) {
    std::vector<std::string> warnings = co_await access_.warningsOf(draft.stack, wanted);
    std::ranges::move(warnings, std::back_inserter(draft.plan.warnings));
  }
  // One error names everything that --force would override. A dry run lists the drift separately.
  if (!draft.plan.drift.empty() && !request.overwritesDrift && !request.isDryRun)
    draft.plan.needsForce.insert(draft.plan.needsForce.begin(), whyDriftBlocks(draft));
  co_await mounts_.check(request, live.specs, draft);
  for (const Change& each : draft.plan.changes) {
    if (each.kind != "service" || each.action == Change::Action::remove) continue;
    if (each.action != Change::Action::none || isUnfinished(stacks_.service(each.name)))
      draft.revision.changed.push_back(each.name);
  }
}

base::Task<> Planner::create(Draft& draft) {
  if (const Stack* other = stacks_.find(draft.stack.name)) throwNewerRevision(*other);
  draft.stack.id = catalog::randomId();
  draft.stack.add(draft.revision);
  co_await site_.context.store.create(stackKind, draft.stack.id, draft.stack,
                                      catalog::Wait::allNodes, draft.stack.name);
}

base::Task<> Planner::store(const DeployRequest& request, Draft& draft) {
  catalog::ObjectStore& store = site_.context.store;
  Revision& revision = draft.revision;
  revision.author = request.author;
  revision.message = request.message;
  bool isNeeded =
      draft.stack.revisions.empty() || draft.plan.changesAnything() || revision.restores;
  if (!isNeeded && !request.isSync) {
    const Revision& current = draft.stack.current();
    isNeeded = current.state != Revision::State::deployed || current.origin != revision.origin ||
               current.rollsBackOnFailure != revision.rollsBackOnFailure ||
               current.takesSnapshots != revision.takesSnapshots ||
               stacks_.content(current).source != draft.content.source;
    // An admin's revision takes over the templates of a protected stack.
    if (!isNeeded && !request.isRestricted && access_.hasMembersTemplate(draft.content.specs))
      isNeeded = co_await access_.isProtected(request.stack);
  } else if (!isNeeded) {
    // A later --set applies to the files of the current revision.
    isNeeded = variablesOf(request.stack, stacks_.content(draft.stack.current()).source) !=
               variablesOf(request.stack, draft.content.source);
  }
  if (request.isRestricted && draft.stack.git && (isNeeded || !request.isSync) &&
      !restoresAdminsCommit(draft))
    draft.stack.git->isRestricted = true;
  if (!site_.context.leadership.hasQuorum())
    throw base::ApiError(503, "cannot change stack " + request.stack +
                                  ": no quorum; restore the nodes that are down, or remove them "
                                  "with \"docker node rm\"");
  co_await mounts_.secure(draft);
  // A deploy that has been overtaken must not replace the credentials either.
  if (const Stack* now = stacks_.find(request.stack); now && now->version() != draft.plan.version)
    throwNewerRevision(*now);
  co_await renewCredentials(site_, stacks_, request.stack, request.registryAuth);
  if (isNeeded && revision.content.empty()) {
    revision.content = catalog::randomId();
    co_await store.create(contentKind, revision.content, draft.content, catalog::Wait::allNodes,
                          request.stack);
  }
  if (draft.stack.revisions.empty()) {
    std::function<base::Task<>()> work = [this, &draft] { return create(draft); };
    co_await store.withLease("stack/" + request.stack, "create stack " + request.stack, work);
  } else {
    bool exists = false;
    std::function<bool(Stack&)> change = [&](Stack& stack) {
      if (stack.version() != draft.plan.version) throwNewerRevision(stack);
      if (isNeeded && stack.current().isUnderWay() && stack.current().needsRestore())
        throw base::ApiError(409, "the data of stack " + stack.name +
                                      " is being restored; try again when that has ended");
      exists = true;
      const std::string before = encode(stack);
      if (!request.keepsLink && differInSettings(stack.git, draft.earlierLink))
        throw base::ApiError(503, "another deploy has changed the Git link of stack " + stack.name +
                                      " meanwhile; try again");
      if (!request.keepsLink) stack.git = draft.stack.git;
      if (isNeeded) stack.add(revision);
      return encode(stack) != before;
    };
    co_await stacks_.update(draft.stack.id, change);
    if (!exists) throw base::ApiError(409, "stack " + request.stack + " was removed meanwhile");
  }
  if (isNeeded) draft.plan.revision = draft.plan.version + 1;
}

base::Task<api::Plan> Planner::deploy(DeployRequest request) {
  if (!base::hasLandlock() && isPreview(site_.context.store, request.stack))
    throw base::ApiError(403,
                         "this node cannot deploy previews, because without Landlock in its kernel "
                         "a branch could read the host's files");
  if (request.isRestricted && !base::hasLandlock())
    throw base::ApiError(
        403,
        "only admins can deploy stacks through this node, because without Landlock "
        "in its kernel Compose can read the host's files; use \"docker stack "
        "deploy\" instead");
  // The image watch changes no file, so its revisions are no reason to review the plan again.
  const auto isOvertaken = [&](uint64_t version) {
    const Stack* stack = stacks_.find(request.stack);
    return stack && stack->hasOnlyWatchRevisionsAfter(version);
  };
  for (;;) {
    if (request.version && isOvertaken(*request.version))
      request.version = stacks_.get(request.stack).version();
    // A later revision than the one that is checked here fails the check of the version.
    Draft draft = begin(request);
    if (request.isRestricted) co_await access_.requireUnprotected(request.stack);
    try {
      co_await load(request, draft);
      co_await plan(request, draft);
      if (!request.isDryRun) co_await store(request, draft);
      co_return shownPlan(draft.plan, draft.redaction);
    } catch (const base::ApiError& error) {
      // The first attempt has removed the temporary tags of the images that a client has built.
      if (error.status() != 409 || !request.builtImages.empty() || !isOvertaken(draft.plan.version))
        throw base::ApiError(error.status(), draft.redaction.apply(error.what()));
    }
  }
}

base::Task<api::Plan> Planner::rollBack(DeployRequest request, std::optional<uint64_t> to) {
  if (request.isRestricted) co_await access_.requireUnprotected(request.stack);
  // The same command repeats a rollback whose data could not be restored.
  if (const Revision& last = stacks_.get(request.stack).current();
      !to && request.restoresData && last.needsRestore())
    to = last.rollbackTo;
  const Revision* earlier =
      to ? &stacks_.revision(request.stack, *to) : stacks_.get(request.stack).lastGood();
  if (!earlier)
    throw base::ApiError(409,
                         "stack " + request.stack + " has no earlier revision that was deployed");
  Draft draft = begin(request);
  // The next sync would use that revision's variables, which a member may have set.
  const std::optional<GitLink>& link = draft.stack.git;
  if (request.isRestricted && link && link->remote.hasAdminsSecret() &&
      !earlier->commit.starts_with(link->remote.text() + "@"))
    throw base::ApiError(403, "stack " + request.stack + " follows " + link->remote.text() +
                                  " with an admin's secret, so only an admin can roll it back to a "
                                  "revision from another source");
  const Revision& current = draft.stack.current();
  draft.revision = rollbackTo(*earlier);
  draft.revision.rollsBackOnFailure = current.rollsBackOnFailure;
  draft.revision.takesSnapshots = current.takesSnapshots;
  if (request.restoresData) {
    draft.revision.restores = draft.stack.dataAfter(earlier->number);
    std::ranges::move(site_.data.restoreWarnings(request.stack, *draft.revision.restores),
                      std::back_inserter(draft.plan.warnings));
    if (const Revision* newer = draft.stack.newerDataThan(*draft.revision.restores))
      draft.plan.warnings.push_back(
          "this is not the newest snapshot; for that one and its revision, pass --to " +
          std::to_string(newer->number));
  }
  draft.content = stacks_.content(*earlier);
  draft.redaction = redactionFor(*earlier, draft.content.source,
                                 redactionFor(current, stacks_.content(current).source));
  if (!request.restoresData)
    draft.plan.warnings.push_back(std::string("a rollback does not restore the data in volumes") +
                                  (current.takesSnapshots ? " unless you pass --with-data" : ""));
  if (link && !earlier->commit.starts_with(link->remote.text() + "@"))
    draft.plan.warnings.push_back("revision " + std::to_string(earlier->number) +
                                  " is from another source, but the stack still follows " +
                                  link->remote.text() +
                                  " and will deploy its next commit; to change that, deploy with "
                                  "--git, or choose Change repository in the web UI");
  // The rollback ends the deploy of that commit, and the next poll must not take it for a new one.
  if (const std::string pending = builds_.pendingCommit(draft.stack); !pending.empty()) {
    draft.stack.git->commit = pending;
    draft.stack.git->error.clear();
    draft.plan.warnings.push_back(
        "commit " + pending.substr(0, 12) +
        " is being built, and will not be deployed until you run \"docker drover stack sync " +
        request.stack + "\"");
  }
  std::optional<std::string> restoredData;
  try {
    if (draft.revision.restores)
      restoredData = co_await site_.data.describe(request.stack, *draft.revision.restores,
                                                  request.isRestricted);
    const StackSpecs stopped =
        request.restoresData ? stacks_.live(request.stack).specs : StackSpecs();
    for (const auto& each : stopped.services)
      co_await refuseToStopAnonymousDatabase(site_, stacks_, each.first);
    co_await builds_.requireImages(draft.content.specs);
    co_await plan(request, draft);
    if (!request.isDryRun) co_await store(request, draft);
  } catch (const base::ApiError& error) {
    throw base::ApiError(error.status(), draft.redaction.apply(error.what()));
  }
  api::Plan shown = shownPlan(draft.plan, draft.redaction);
  shown.restoredData = std::move(restoredData);
  co_return shown;
}

}  // namespace apps
