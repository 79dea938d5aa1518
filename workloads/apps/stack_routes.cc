#include "workloads/apps/stack_routes.h"

#include <algorithm>

#include "workloads/apps/model/export.h"
#include "workloads/apps/module.h"

namespace apps {
namespace {

constexpr std::string_view deployMembers =
    "Files BinaryFiles ComposeFiles EnvFiles OuterEnvFile Mounts KeepLive UseLocal Git Template "
    "Variables Environment Profiles Message OnFailure RegistryAuth ...";
// Files of 512 KiB can be several times as long in JSON.
constexpr size_t maxDeployBody = size_t{4} << 20, maxRollbackBody = 65'536;

std::string_view stateOfStack(const Stack* stack, const std::vector<ServiceProgress>& services) {
  if (stack && stack->current().isUnderWay()) return "deploying";
  if (std::ranges::count(services, ServiceProgress::State::stopped, &ServiceProgress::state) > 0)
    return "stopped";
  if (!stack) return "unmanaged";
  const Revision::State state = stack->current().state;
  return services.empty() && state == Revision::State::deployed ? "removed" : nameOf(state);
}

// Leaves the object open.
void writeStack(base::JsonWriter& json, Module& module, const std::string& name,
                const std::vector<const services::Service*>& services) {
  constexpr const char* states[] = {"ready", "waiting", "waiting", "waiting", "failed", "stopped"};
  const Stack* stack = module.stacks.find(name);
  const std::vector<ServiceProgress> progress = module.stacks.progress(name, services);
  std::string updated = stack ? stack->current().created : "";
  for (const services::Service* each : services) updated = std::max(updated, each->updated);
  json.object().member("Name", name).member("Revision", stack ? stack->version() : 0);
  json.member("State", stateOfStack(stack, progress)).member("UpdatedAt", updated);
  json.member("Error", stack ? stack->current().error : "").list("Services");
  for (const ServiceProgress& each : progress) {
    json.object()
        .member("Name", each.name)
        .member("State", states[static_cast<size_t>(each.state)]);
    json.member("Message", each.message).member("Running", each.running);
    json.member("Desired", each.desired).endObject();
  }
  json.endList();
  if (!stack) return;
  if (const auto& git = stack->git) {
    const int64_t poll = git->poll.count();
    writeGitRemote(json.object("Git"), git->remote);
    writeGitFiles(json, *git);
    json.member("Commit", git->commit).member("Error", git->error);
    json.member("Poll", poll == 0   ? "off"
                        : poll % 60 ? std::to_string(poll) + "s"
                                    : std::to_string(poll / 60) + "m");
    json.endObject();
  }
  if (const auto& origin = stack->current().origin) {
    json.object("Template").member("Catalog", origin->catalog).member("Name", origin->name);
    json.member("Version", origin->version).member("Upgrade", module.catalogs.upgradeFor(*origin));
    json.endObject();
  }
}

std::string listStacks(Module& module) {
  auto all = module.stacks.services("");
  for (const auto& each : module.stacks.all()) all[each.first];
  base::JsonWriter json;
  json.list();
  for (const auto& [name, services] : all) {
    writeStack(json, module, name, services);
    json.endObject();
  }
  return json.endList().text();
}

Redaction redactionOf(const Stacks& stacks, const Revision& revision, Redaction more = {}) {
  return redactionFor(revision, stacks.content(revision).source, std::move(more));
}

std::string inspectStack(Module& module, const std::string& name) {
  const Stacks& stacks = module.stacks;
  auto services = stacks.services(name);
  const Stack* stack = services.empty() ? &stacks.get(name) : stacks.find(name);
  base::JsonWriter json;
  writeStack(json, module, name, services[name]);
  // Clients poll this during a deploy, when there is no drift to tell.
  if (stack && !stack->current().isUnderWay()) {
    writeChanges(json, "Drift", findDrift(stacks.live(name).specs, stacks.sinceDeployed(*stack)),
                 redactionOf(stacks, stack->current()));
  } else {
    json.list("Drift").endList();
  }
  return json.endObject().text();
}

std::string listRevisions(const Stacks& stacks, const std::string& name) {
  base::JsonWriter json;
  json.list();
  if (!stacks.find(name) && !stacks.services(name).empty()) return json.endList().text();
  const std::vector<Revision>& revisions = stacks.get(name).revisions;
  for (auto each = revisions.rbegin(); each != revisions.rend(); ++each) {
    const auto& origin = each->origin;
    json.object().member("Number", each->number).member("CreatedAt", each->created);
    json.member("Author", each->author).member("Message", each->message);
    json.member("State", nameOf(each->state)).member("Error", each->error);
    json.member("RollbackTo", each->rollbackTo);
    json.member("Source", origin ? "template" : each->commit.empty() ? "files" : "git");
    json.member("Origin", origin ? origin->catalog + "/" + origin->name + "@" + origin->version
                                 : each->commit);
    json.endObject();
  }
  return json.endList().text();
}

base::Task<std::string> showFiles(const Module& module, const catalog::ApiRequest& request) {
  const Stacks& stacks = module.stacks;
  const bool isAdmin = request.principal.isAdmin();
  if (!isAdmin) co_await module.access.requireUnprotected(request.object);
  const Revision revision =
      stacks.revision(request.object, revisionParameter(request.query, "revision").value_or(0));
  if (!isAdmin) co_await module.access.requireReadable(request.object, revision);
  const Source source = stacks.content(revision).source;
  base::JsonWriter json;
  writeSource(json.object().member("Revision", revision.number), source);
  co_return json.members("Secrets", secretVariables(revision, source)).endObject().text();
}

std::string diffRevisions(const Stacks& stacks, const catalog::ApiRequest& request) {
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
  base::JsonWriter json;
  writeChanges(json.object(), "Changes", compareSpecs(before, stacks.content(to).specs), redaction);
  return json.endObject().text();
}

base::Task<std::string> exportFile(const Module& module, const catalog::ApiRequest& request) {
  const std::string& name = request.object;
  if (!request.principal.isAdmin()) co_await module.access.requireUnprotected(name);
  const StackSpecs live = module.stacks.live(name).specs;
  if (live.services.empty()) throw base::ApiError(404, "stack " + name + " has no services");
  base::JsonWriter json;
  co_return json.object().member("File", exportStack(name, live)).endObject().text();
}

base::Task<std::string> receiveObjects(Module& module, const catalog::ApiRequest& request) {
  constexpr size_t maxListings = 256, maxMissingNames = 4096;
  if (!request.principal.isAdmin()) co_await module.access.requireUnprotected(request.object);
  Names listings;
  for (const auto& [name, value] : request.query.parameters) {
    if (name == "listing") listings.insert(value);
  }
  if (listings.size() > maxListings || !std::ranges::all_of(listings, docker::isHash))
    throw base::ApiError(400, "listing must be a SHA-256 in hexadecimal, at most 256 times");
  const Names missing = co_await module.copies.receive(request.object, listings, request.body);
  std::vector<std::string> first(missing.begin(), missing.end());
  first.resize(std::min(first.size(), maxMissingNames));
  co_return JsonEdit().setTexts("Missing", first).text();
}

base::Task<std::string> withoutBody(base::Task<> work) {
  co_await work;
  co_return "";
}

}  // namespace

void addStackRoutes(Module& m) {
  using Request = catalog::ApiRequest;
  catalog::ApiRoutes& routes = m.site.context.routes;
  routes.add({"GET", "/drover/stacks", "stack.read",
              "Lists the stacks with their revision, source and services."},
             [&m](const Request&) { return listStacks(m); });
  routes.add({"GET", "/drover/stacks/{name}", "stack.read",
              "Returns a stack, the progress of its services, and its manual changes."},
             [&m](const Request& request) { return inspectStack(m, request.object); });
  routes.add({"GET", "/drover/stacks/{name}/revisions", "stack.read",
              "Lists a stack's revisions, the newest first."},
             [&m](const Request& request) { return listRevisions(m.stacks, request.object); });
  routes.add({"GET", "/drover/stacks/{name}/diff", "stack.read",
              "Returns the changes between two revisions. Query: `from`, `to`."},
             [&m](const Request& request) { return diffRevisions(m.stacks, request); });
  routes.add({"GET", "/drover/stacks/{name}/files", "stack.deploy",
              "Returns the files and variables of a revision, passwords included. Query: "
              "`revision`."},
             [&m](const Request& request) { return showFiles(m, request); });
  routes.add({"GET", "/drover/stacks/{name}/export", "stack.deploy",
              "Returns a Compose file that is generated from the running services."},
             [&m](const Request& request) { return exportFile(m, request); });
  routes.add({"POST", "/drover/stacks/{name}/objects", "stack.deploy",
              "Stores the mounted files of a deploy, and returns the hashes that are still "
              "`Missing`. Query: `listing`, repeated. Body: a "
              "[pack](../design/stacks.md#trees-and-objects), or nothing.",
              docker::maxPackBytes},
             [&m](const Request& request) { return receiveObjects(m, request); });
  routes.add({"POST", "/drover/stacks/{name}/deploy", "stack.deploy",
              "Stores a revision and returns its plan. Query: `dry-run`, `force`, `version`, "
              "`resolve-image`. Body: at most one of `Files` (with `BinaryFiles`, "
              "`ComposeFiles`, `EnvFiles`, `OuterEnvFile` and `Mounts`), `Git` and `Template`; and "
              "`Variables`, `Environment`, `Profiles`, "
              "`Message`, `OnFailure`, `RegistryAuth`, `KeepLive`, `UseLocal`.",
              maxDeployBody},
             [&m](const Request& request) { return m.planner.deploy(readDeployRequest(request)); });
  routes.declareMembers(deployMembers);
  routes.add({"POST", "/drover/stacks/{name}/rollback", "stack.deploy",
              "Stores an earlier revision as a new one, and returns its plan. Query: `to`, "
              "`dry-run`, `force`, `version`. Body: `Message`, `KeepLive`, `UseLocal`.",
              maxRollbackBody},
             [&m](const Request& request) {
               return m.planner.rollBack(readDeployRequest(request),
                                         revisionParameter(request.query, "to"));
             });
  routes.declareMembers(deployMembers);
  routes.add({"POST", "/drover/stacks/{name}/sync", "stack.deploy",
              "Deploys the latest commit of a stack from Git. Query as for a deploy. Body: "
              "`Message`, `OnFailure`, `RegistryAuth`, `KeepLive`, `UseLocal`.",
              maxDeployBody},
             [&m](const Request& request) { return m.gitSync.sync(readDeployRequest(request)); });
  routes.declareMembers(deployMembers);
  routes.add({"POST", "/drover/stacks/{name}/stop", "stack.update",
              "Removes all tasks of a stack, and keeps the replica counts.", 0, 204},
             [&m](const Request& request) {
               return withoutBody(m.edits.setStopped(request.object, true, request.liftsProtection,
                                                     services::rightsOf(request.principal)));
             });
  routes.add(
      {"POST", "/drover/stacks/{name}/start", "stack.update", "Starts a stopped stack.", 0, 204},
      [&m](const Request& request) {
        return withoutBody(m.edits.setStopped(request.object, false, request.liftsProtection,
                                              services::rightsOf(request.principal)));
      });
  routes.add({"DELETE", "/drover/stacks/{name}", "stack.remove",
              "Removes a stack's services, networks, secrets, configs and revisions. Volumes stay.",
              0, 204},
             [&m](const Request& request) {
               const Stack* stack = m.stacks.find(request.object);
               if (stack && !request.principal.isAdmin()) requireAdminsLinkStays(*stack, {});
               return withoutBody(m.edits.remove(request.object, request.liftsProtection,
                                                 services::rightsOf(request.principal)));
             });
}

}  // namespace apps
