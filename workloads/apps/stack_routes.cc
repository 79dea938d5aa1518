#include "workloads/apps/stack_routes.h"

#include <algorithm>

#include "workloads/apps/model/export.h"
#include "workloads/apps/module.h"

namespace apps {
namespace {

// Files of 512 KiB can be several times as long in JSON.
constexpr size_t maxDeployBody = size_t{4} << 20, maxRollbackBody = 65'536;

std::string_view stateOfStack(const Stack* stack, const std::vector<ServiceProgress>& services) {
  if (stack && stack->current().isUnderWay()) return "deploying";
  if (std::ranges::contains(services, ServiceProgress::State::stopped, &ServiceProgress::state))
    return "stopped";
  if (!stack) return "unmanaged";
  const Revision::State state = stack->current().state;
  return services.empty() && state == Revision::State::deployed ? "removed" : nameOf(state);
}

api::GitLink shownLink(const GitLink& git) {
  api::GitLink shown{shownRemote(git.remote, git.commit, git.error), git.files, {}, {}, "off"};
  if (!git.envFiles.empty()) shown.envFiles = git.envFiles;
  if (!git.included.empty()) shown.included = git.included;
  if (const int64_t poll = git.poll.count(); poll != 0)
    shown.poll = poll % 60 ? std::to_string(poll) + "s" : std::to_string(poll / 60) + "m";
  return shown;
}

api::Stack shownStack(Module& module, const std::string& name,
                      const std::vector<const services::Service*>& services) {
  constexpr const char* states[] = {"ready", "waiting", "waiting", "waiting", "failed", "stopped"};
  const Stack* stack = module.stacks.find(name);
  const std::vector<ServiceProgress> progress = module.stacks.progress(name, services);
  api::Stack shown;
  shown.name = name;
  shown.state = stateOfStack(stack, progress);
  if (stack) shown.updatedAt = stack->current().created;
  for (const services::Service* each : services)
    shown.updatedAt = std::max(shown.updatedAt, each->updated);
  for (const ServiceProgress& each : progress)
    shown.services.push_back({each.name, states[static_cast<size_t>(each.state)], each.message,
                              each.running, each.desired, each.isPending});
  if (!stack) return shown;
  shown.revision = stack->version();
  shown.error = stack->current().error;
  if (stack->git) shown.git = shownLink(*stack->git);
  if (const auto& origin = stack->current().origin)
    shown.origin = {origin->catalog, origin->name, origin->version,
                    module.catalogs.upgradeFor(*origin)};
  return shown;
}

std::vector<api::Stack> listStacks(Module& module) {
  auto all = module.stacks.services("");
  for (const auto& each : module.stacks.all()) all[each.first];
  std::vector<api::Stack> shown;
  shown.reserve(all.size());
  for (const auto& [name, services] : all) shown.push_back(shownStack(module, name, services));
  return shown;
}

Redaction redactionOf(const Stacks& stacks, const Revision& revision, Redaction more = {}) {
  return redactionFor(revision, stacks.content(revision).source, std::move(more));
}

api::Stack inspectStack(Module& module, const std::string& name) {
  const Stacks& stacks = module.stacks;
  auto services = stacks.services(name);
  const Stack* stack = services.empty() ? &stacks.get(name) : stacks.find(name);
  api::Stack shown = shownStack(module, name, services[name]);
  shown.drift.emplace();
  // Clients poll this during a deploy, when there is no drift to tell.
  if (stack && !stack->current().isUnderWay())
    shown.drift = shownChanges(findDrift(stacks.live(name).specs, stacks.sinceDeployed(*stack)),
                               redactionOf(stacks, stack->current()));
  return shown;
}

std::vector<api::Revision> listRevisions(const Stacks& stacks, const std::string& name) {
  std::vector<api::Revision> all;
  if (!stacks.find(name) && !stacks.services(name).empty()) return all;
  for (const Revision& each : stacks.get(name).revisions) {
    const auto& origin = each.origin;
    all.push_back({.number = each.number,
                   .rollbackTo = each.rollbackTo,
                   .createdAt = each.created,
                   .author = each.author,
                   .message = each.message,
                   .state = std::string(nameOf(each.state)),
                   .error = each.error,
                   .source = origin                ? "template"
                             : each.commit.empty() ? "files"
                                                   : "git",
                   .origin = origin ? origin->catalog + "/" + origin->name + "@" + origin->version
                                    : each.commit,
                   .snapshot = each.snapshot ? each.snapshot->id : ""});
  }
  std::ranges::reverse(all);
  return all;
}

base::Task<api::StackFiles> showFiles(const Module& module, const catalog::ApiRequest& request) {
  const Stacks& stacks = module.stacks;
  const Revision revision =
      stacks.revision(request.object, revisionParameter(request.query, "revision").value_or(0));
  if (!request.principal.isAdmin())
    co_await module.access.requireReadable(request.object, revision);
  const Source source = stacks.content(revision).source;
  api::StackFiles shown;
  shown.revision = revision.number;
  std::tie(shown.files, shown.binaryFiles) = textAndBinaryFiles(source);
  shown.composeFiles = source.composeFiles;
  shown.profiles = source.profiles;
  shown.variables = source.variables;
  shown.environment = source.environment;
  shown.envFiles = source.envFiles.named;
  if (!source.envFiles.outer.empty()) shown.outerEnvFile = source.envFiles.outer;
  shown.secrets = secretVariables(revision, source);
  co_return shown;
}

api::RevisionDiff diffRevisions(const Stacks& stacks, const catalog::ApiRequest& request) {
  const Revision& to =
      stacks.revision(request.object, revisionParameter(request.query, "to").value_or(0));
  const uint64_t number = revisionParameter(request.query, "from").value_or(to.number - 1);
  LiveStack before;
  Redaction redaction = redactionOf(stacks, to);
  if (number != 0) {
    const Revision& from = stacks.revision(request.object, number);
    before.specs = stacks.content(from).specs;
    redaction = redactionOf(stacks, from, std::move(redaction));
  }
  return {shownChanges(compareSpecs(before, stacks.content(to).specs), redaction)};
}

api::ExportedStack exportFile(const Stacks& stacks, const std::string& name) {
  const StackSpecs live = stacks.live(name).specs;
  if (live.services.empty()) throw base::ApiError(404, "stack " + name + " has no services");
  return {exportStack(name, live)};
}

base::Task<api::MissingObjects> receiveObjects(Module& module, const catalog::ApiRequest& request) {
  constexpr size_t maxListings = 256, maxMissingNames = 4096;
  Names listings;
  for (const auto& [name, value] : request.query.parameters) {
    if (name == "listing") listings.insert(value);
  }
  if (listings.size() > maxListings || !std::ranges::all_of(listings, docker::isHash))
    throw base::ApiError(400, "listing must be a SHA-256 in hexadecimal, at most 256 times");
  const Names missing = co_await module.copies.receive(request.object, listings, request.body);
  api::MissingObjects first{{missing.begin(), missing.end()}};
  first.missing.resize(std::min(missing.size(), maxMissingNames));
  co_return first;
}

std::vector<api::Build> listBuilds(const Module& module, const std::string& name) {
  const std::vector<StackBuild> builds = module.builds.of(name);
  if (builds.empty() && module.stacks.services(name).empty()) module.stacks.get(name);
  return {builds.begin(), builds.end()};
}

// The revision of a build that ends later would undo these changes.
base::Task<> stopStack(Module& module, const catalog::ApiRequest& request) {
  co_await module.edits.setStopped(request.object, true, request.liftsProtection,
                                   services::rightsOf(request.principal));
  co_await module.builds.cancel(request.object, "the stack was stopped");
}

base::Task<api::Plan> rollBackStack(Module& module, const catalog::ApiRequest& request,
                                    const api::Deploy& body) {
  DeployRequest asked = readDeployRequest(request, body);
  asked.restoresData = request.query.flag("with-data");
  api::Plan plan =
      co_await module.planner.rollBack(std::move(asked), revisionParameter(request.query, "to"));
  if (plan.revision != 0)
    co_await module.builds.cancel(request.object, "the stack was rolled back");
  co_return plan;
}

base::Task<> removeStack(Module& module, const catalog::ApiRequest& request) {
  const std::string& name = request.object;
  const Stack* stack = module.stacks.find(name);
  if (stack && !request.principal.isAdmin()) requireAdminsLinkStays(*stack, {});
  if (const auto previews = module.previews.find(name); previews && previews->second.isEnabled)
    throw base::ApiError(
        409, "stack " + name +
                 " has previews; remove them with \"docker drover stack preview disable " + name +
                 "\"");
  // The first deploy of a stack may still be building.
  const bool isOnlyBuilding =
      !stack && module.stacks.services(name).empty() && module.builds.runningOf(name);
  if (!isOnlyBuilding)
    co_await module.edits.remove(name, request.liftsProtection,
                                 services::rightsOf(request.principal));
  co_await module.builds.cancel(name, "the stack was removed");
}

}  // namespace

void addStackRoutes(Module& m) {
  using Request = catalog::ApiRequest;
  catalog::ApiRoutes& routes = m.site.context.routes;
  routes.guard(catalog::Target::stack,
               std::bind_front(&StackAccess::requireUnprotected, &m.access));
  routes.add({"GET", "/drover/stacks", "stack.read", catalog::Target::viewed,
              "Lists the stacks with their revision, source and services."},
             [&m](const Request&) { return listStacks(m); });
  routes.add({"GET", "/drover/stacks/{name}", "stack.read", catalog::Target::viewed,
              "Returns a stack, the progress of its services, and its manual changes."},
             [&m](const Request& request) { return inspectStack(m, request.object); });
  routes.add({"GET", "/drover/stacks/{name}/revisions", "stack.read", catalog::Target::viewed,
              "Lists a stack's revisions, the newest first."},
             [&m](const Request& request) { return listRevisions(m.stacks, request.object); });
  routes.add({"GET", "/drover/stacks/{name}/diff?from:integer&to:integer", "stack.read",
              catalog::Target::viewed, "Returns the changes between two revisions."},
             [&m](const Request& request) { return diffRevisions(m.stacks, request); });
  routes.add({"GET", "/drover/stacks/{name}/files?revision:integer", "stack.deploy",
              catalog::Target::stack,
              "Returns the files and variables of a revision, passwords included."},
             [&m](const Request& request) { return showFiles(m, request); });
  routes.add({"GET", "/drover/stacks/{name}/builds", "stack.read", catalog::Target::viewed,
              "Lists the last ten builds of a stack from Git, the newest first."},
             [&m](const Request& request) { return listBuilds(m, request.object); });
  routes.add({"GET", "/drover/stacks/{name}/build-log?build!&offset:integer", "service.logs",
              catalog::Target::stack, "Returns the output of a build."},
             [&m](const Request& request) {
               const auto offset =
                   static_cast<uint64_t>(request.query.number("offset").value_or(0));
               return m.builds.readLog(request.object, request.query.value("build"), offset);
             });
  routes.add({"GET", "/drover/stacks/{name}/export", "stack.deploy", catalog::Target::stack,
              "Returns a Compose file that is generated from the running services."},
             [&m](const Request& request) { return exportFile(m.stacks, request.object); });
  routes.add(
      {.method = "POST",
       .pattern = "/drover/stacks/{name}/objects?listing:array",
       .action = "stack.deploy",
       .target = catalog::Target::stack,
       .help = "Stores the mounted files of a deploy. The body is a pack of objects, or empty.",
       .maxBody = docker::maxPackBytes,
       .requestMedia = "application/octet-stream"},
      [&m](const Request& request) { return receiveObjects(m, request); });
  routes.add<api::Deploy>(
      {.method = "POST",
       .pattern = "/drover/stacks/{name}/deploy?dry-run:boolean&force:boolean&version:integer"
                  "&resolve-image&without-project:boolean",
       .action = "stack.deploy",
       .target = catalog::Target::stack,
       .help = "Stores a revision and returns its plan. With `without-project`, a dry run assumes "
               "that the Compose project of this name has been removed, and fails if the stack "
               "would differ from it.",
       .maxBody = maxDeployBody,
       .wireVersion = 3},
      [&m](const Request& request, const auto& body) {
        return m.planner.deploy(readDeployRequest(request, body));
      });
  routes.add<api::Deploy>(
      {.method = "POST",
       .pattern =
           "/drover/stacks/{name}/"
           "rollback?to:integer&with-data:boolean&dry-run:boolean&force:boolean&version:integer",
       .action = "stack.deploy",
       .target = catalog::Target::stack,
       .help = "Stores an earlier revision as a new one, and returns its plan.",
       .maxBody = maxRollbackBody,
       .wireVersion = 3},
      [&m](const Request& request, const auto& body) { return rollBackStack(m, request, body); });
  routes.add<api::Deploy>(
      {.method = "POST",
       .pattern =
           "/drover/stacks/{name}/sync?dry-run:boolean&force:boolean&version:integer&resolve-image",
       .action = "stack.deploy",
       .target = catalog::Target::stack,
       .help = "Deploys the latest commit of a stack from Git.",
       .maxBody = maxDeployBody,
       .wireVersion = 3},
      [&m](const Request& request, const auto& body) {
        return m.gitSync.sync(readDeployRequest(request, body));
      });
  routes.add({"POST", "/drover/stacks/{name}/stop", "stack.update", catalog::Target::stack,
              "Removes all tasks of a stack, and keeps the replica counts.", 0, 204},
             [&m](const Request& request) { return stopStack(m, request); });
  routes.add({"POST", "/drover/stacks/{name}/start", "stack.update", catalog::Target::stack,
              "Starts a stopped stack.", 0, 204},
             [&m](const Request& request) {
               return m.edits.setStopped(request.object, false, request.liftsProtection,
                                         services::rightsOf(request.principal));
             });
  routes.add({"DELETE", "/drover/stacks/{name}", "stack.remove", catalog::Target::stack,
              "Removes a stack's services, networks, secrets, configs and revisions. Volumes stay.",
              0, 204},
             [&m](const Request& request) { return removeStack(m, request); });
}

}  // namespace apps
