#include "workloads/apps/stack_edits.h"

#include <algorithm>
#include <set>

#include "base/base64.h"
#include "base/wall_clock.h"
#include "cluster/catalog/unprotected.h"
#include "overlay/model/network_request.h"
#include "workloads/apps/anonymous_volumes.h"
#include "workloads/apps/checks.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/removals.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/port_checks.h"
#include "workloads/apps/second_writers.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/services/spec/port_address.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/store/dependencies.h"

namespace apps {
namespace {

constexpr base::milliseconds tasksLeaveWithin(60'000), tasksPoll(200), taskStartsWithin(1000);
constexpr int networkRemovalAttempts = 5;

// Leaves out a port whose address only the later template has; it would be open on all addresses.
std::string withEarlierTemplate(const std::string& text, const std::string& taskTemplate) {
  const JsonEdit later(text), earlier(taskTemplate);
  JsonEdit spec(text);
  spec.set("TaskTemplate", JsonEdit(taskTemplate)).erase("EndpointSpec.Ports");
  for (const Json& each : base::elements(later["EndpointSpec.Ports"])) {
    const services::ServicePort port = services::readPort(each);
    if (!services::bindsToAddress(later["TaskTemplate"], port) ||
        services::bindsToAddress(earlier.json(), port))
      spec.append("EndpointSpec.Ports", JsonEdit(jsonText(each)));
  }
  return spec.text();
}

// Only its tasks show which version a service runs while its update is unfinished, and a stop
// removes them. Returns the spec with that version, so that a start does not run the one that has
// failed.
std::string specAsItRuns(const services::Service& service,
                         const services::ServiceDirectory& directory) {
  if (!service.status.isPaused() && service.status.state != services::UpdateStatus::State::updating)
    return service.spec;
  for (const services::Template& each : service.templates) {
    const auto runsIt = [&each](const auto& task) {
      return task.second.revision == each.revision && isLive(task.second);
    };
    if (each.revision != service.revision &&
        std::ranges::any_of(directory.tasksOf(service.id), runsIt))
      return withEarlierTemplate(service.spec, each.json);
  }
  return service.spec;
}

using Author = services::ServiceEdits::Author;

services::Rights rightsFor(const Stack& stack) {
  return stack.current().isRestricted ? services::Rights::member : services::Rights::admin;
}

std::optional<cluster::Node> nodeThatRuns(const Site& site, const services::Service& service) {
  for (const auto& [id, task] : site.services.directory.tasksOf(service.id)) {
    for (const cluster::Node& node : site.context.nodes.nodes()) {
      if (task.state == services::State::running && node.up && node.id.text() == task.node)
        return node;
    }
  }
  return std::nullopt;
}

void refuseToStartAfterFailedJob(const services::Service& service,
                                 const services::ServiceDirectory& directory) {
  const std::string job = services::failedJobBefore(service, directory);
  if (!job.empty() && isStopped(service.spec))
    throw base::ApiError(409,
                         "service " + service.asked.name + " would wait for " + job +
                             ", which has failed; roll the stack back, or deploy a correction");
}

}  // namespace

base::Task<> StackEdits::applyData(services::DataKind kind, std::string name, DataSpec data,
                                   std::vector<Rotation>& rotations) {
  services::DataEdits& edits = site_.services.dataEdits;
  JsonEdit wanted(data.spec);
  const std::string spec = wanted.setText("Data", base::toBase64(data.content)).text();
  const services::DataObject* found = stacks_.data(kind, name);
  if (!found) {
    co_await edits.create(kind, spec);
    co_return;
  }
  const services::DataObject present = *found;
  if (services::dataOf(present) != data.content ||
      present.isTemplate != wanted["Templating"].IsObject()) {
    std::string successor = co_await edits.supersede(kind, present.id, present.index, spec);
    rotations.push_back({kind, present.id, std::move(successor)});
  } else if (present.labels != textMembers(wanted["Labels"])) {
    co_await edits.update(kind, present.id, present.index, spec);
  }
}

std::string StackEdits::withDataIds(const std::string& text) const {
  const JsonEdit named(text);
  JsonEdit spec(text);
  for (const DataNames& names : dataKinds) {
    spec.erase(names.list);
    for (const Json& each : base::elements(named[names.list])) {
      const services::DataObject& data =
          site_.services.dataEdits.find(names.kind, base::text(each, names.name));
      spec.append(names.list, JsonEdit(jsonText(each)).setText(names.id, data.id));
    }
  }
  return spec.text();
}

base::Task<> StackEdits::applyService(const Stack& stack, const LiveStack& live, std::string name,
                                      std::string wanted, Author author) {
  services::ServiceEdits& edits = site_.services.edits;
  JsonEdit spec(withDataIds(wanted));
  services::ServiceEdits::Update update;
  update.rights = rightsFor(stack);
  update.author = author;
  update.auth = stack.authFor(plainText(spec["TaskTemplate.ContainerSpec.Image"]));
  const services::Service* running = stacks_.service(name);
  if (running && live.specs.services.contains(name)) {
    const Change change = compareService(name, live.specs.services.at(name), wanted);
    const bool restarts = change.restarts || live.stale.contains(name);
    const bool runsAgain = !restarts && live.failed.contains(name) &&
                           std::ranges::contains(stack.current().changed, name);
    if (change.action == Change::Action::none && !restarts && !runsAgain &&
        !running->status.isPaused()) {
      if (author == Author::admin && running->isRestricted(running->revision))
        co_await edits.adoptTemplate(running->id, running->revision);
      co_return;
    }
    if (runsAgain)
      spec.setNumber("TaskTemplate.ForceUpdate",
                     static_cast<int64_t>(base::number(spec["TaskTemplate"], "ForceUpdate") + 1));
    if (change.action != Change::Action::recreate) {
      // Another client may have written the same task differently, which would replace the tasks.
      const JsonEdit stored(running->spec);
      for (const char* part : {"TaskTemplate.ContainerSpec", "TaskTemplate.Resources",
                               "TaskTemplate.LogDriver", "TaskTemplate.Networks"}) {
        if (!restarts && stored[part].IsNull()) spec.erase(part);
        if (!restarts && !stored[part].IsNull()) spec.set(part, stored[part]);
      }
      update.version = running->index;
      services::ServiceSpec next(spec.json());
      co_await edits.updateService(name, std::move(next), std::move(update));
      co_return;
    }
    co_await edits.removeService(name);
  }
  services::ServiceSpec first(spec.json());
  co_await edits.createService(std::move(first), std::move(update.auth), update.rights, author);
}

base::Task<> StackEdits::awaitJob(std::string name, const std::function<bool()>& isWanted) {
  const services::Instant since = base::wallTime();
  while (isWanted()) {
    const services::Service& job = site_.services.edits.service(name);
    const Observation seen{since, base::wallTime(), true, true};
    const std::vector<ServiceProgress> progress{stacks_.progressOf(job, seen)};
    const Verdict verdict = verdictOf(progress);
    if (!verdict.error.empty()) throw base::ApiError(jobFailedStatus, verdict.error);
    if (verdict.isFinal) break;
    co_await base::sleepFor(site_.context.loop, tasksPoll);
  }
}

// The rules, or what is protected, may have changed since the revision was planned.
base::Task<> StackEdits::judgeAgain(const Stack& stack, const StackSpecs& specs) {
  co_await access_.requireUnprotected(stack.name);
  LiveStack live = stacks_.live(stack.name);
  live.specs = managedPart(std::move(live.specs), specs, stacks_.history(stack));
  const Changes changes = compareSpecs(live, specs);
  const std::vector<std::string> refusals = co_await access_.refusalsOf(specs, changes);
  if (!refusals.empty()) throw base::ApiError(403, joinedRefusals(refusals));
}

// A renamed service is removed before its successor has a task, which would get the image.
base::Task<> StackEdits::fetchSuccessorImages(const Stack& stack, const StackSpecs& wanted) {
  std::optional<cluster::Node> node;
  std::map<std::string, std::string> images;  // by service
  for (const Change& change : compareSpecs(stacks_.live(stack.name), wanted)) {
    if (change.kind != "service") continue;
    if (change.createsObject())
      images[change.name] =
          plainText(JsonEdit(wanted.services.at(change.name))["TaskTemplate.ContainerSpec.Image"]);
    if (change.removesObject() && !node) node = nodeThatRuns(site_, *stacks_.service(change.name));
  }
  if (!node) co_return;
  for (const auto& [name, image] : images) {
    if (isInCluster(site_.context.locator, image)) continue;
    const base::Status fetched =
        co_await site_.services.tasks.fetchImage(image, *node, stack.authFor(image));
    if (!fetched.ok())
      throw base::ApiError(400, ("service " + name).append(": cannot pull image ").append(image) +
                                    ": " + fetched.why());
  }
}

// An admin takes over the templates of a protected stack, because the tasks of a member's template
// can use neither protected objects nor the files of a protected revision. A rollback is no review
// of a member's revision, and it may be an automatic one.
base::Task<Author> StackEdits::authorOf(const Stack& stack) const {
  if (stack.current().isRestricted) co_return Author::client;
  const Revision* origin = &stack.current();
  while (origin && origin->rollbackTo != 0) origin = stack.find(origin->rollbackTo);
  if (!origin) co_return Author::client;
  if (origin->isRestricted) co_return Author::member;
  const bool isProtected = co_await access_.isProtected(stack.name);
  co_return isProtected ? Author::admin : Author::client;
}

base::Task<> StackEdits::apply(Stack stack, std::function<bool()> isWanted) {
  const StackSpecs specs = stacks_.content(stack.current()).specs;
  if (stack.current().isRestricted) co_await judgeAgain(stack, specs);
  const Author author = co_await authorOf(stack);
  co_await fetchSuccessorImages(stack, specs);
  for (const auto& [name, request] : specs.networks) {
    if (!isWanted() || site_.overlay.networks.find(name)) continue;
    overlay::Network network = overlay::askedNetwork(request).value();
    const auto created = co_await site_.overlay.service.create(std::move(network));
    created.refusal.throwIfFailed();
  }
  std::vector<Rotation> rotations;
  for (const DataNames& names : dataKinds) {
    for (const auto& [name, data] : specs.data(names.kind)) {
      if (isWanted()) co_await applyData(names.kind, name, data, rotations);
    }
  }
  const LiveStack live = stacks_.live(stack.name);
  const StackSpecs wanted = withKeptValues(specs, live.specs, stack.current().replicas);
  std::set<uint16_t> entryPorts;
  for (const ingress::Entry& each : site_.balancer.entries()) entryPorts.insert(each.port);
  // The deployer removes the other dropped services when the rest of the stack runs.
  for (const auto& each : live.specs.services) {
    const services::Service* dropped = stacks_.service(each.first);
    if (!isWanted() || !dropped || wanted.services.contains(each.first)) continue;
    if (!nodeThatRuns(site_, *dropped) ||
        conflictsWithRevision(each.first, live.specs, wanted, entryPorts))
      co_await site_.services.edits.removeService(each.first);
  }
  // A service that fails does not stop the others, one of which may hold the port that it needs.
  base::Status failure;
  for (const auto& [name, jobs] : inUpdateOrder(stack, wanted, live.specs)) {
    for (const std::string& job : jobs) co_await awaitJob(job, isWanted);
    if (!isWanted()) co_return;
    const std::string& spec = wanted.services.at(name);
    base::Task<> change = applyService(stack, live, name, spec, author);
    const base::Status applied = co_await base::statusOf(std::move(change));
    if (applied.code() == 503) applied.throwIfFailed();
    if (!applied.ok()) failure = {applied.code(), "service " + name + ": " + applied.why()};
  }
  failure.throwIfFailed();
  for (const Rotation& each : rotations)
    co_await site_.services.dataEdits.finishRotation(each.kind, each.before, each.after);
}

base::Task<> StackEdits::removeNetwork(std::string name, services::Rights rights) {
  if (rights == services::Rights::member)
    co_await catalog::requireUnprotected(site_.context.restrictions,
                                         allowlist::Reference::Kind::network, name);
  const overlay::Network* network = site_.overlay.networks.find(name);
  if (!network) co_return;
  const std::string id = network->id;
  for (const auto& [serviceId, service] : site_.services.directory.services()) {
    if (service.spec.contains(id))
      throw base::ApiError(409, "network " + name + " is in use by service " + service.asked.name);
  }
  // The tasks of removed services take some time to stop.
  const base::Time deadline = site_.context.loop.now() + tasksLeaveWithin;
  auto hasTasks = [&] {
    for (const cluster::Node& node : site_.context.nodes.nodes()) {
      for (const auto& each : site_.context.index.of(node.id)) {
        const catalog::ContainerFacts& facts = each.second->second;
        if (node.up && facts.running && orchestrator::isTask(facts.labels) &&
            std::ranges::contains(facts.endpoints, name, &catalog::Endpoint::network))
          return true;
      }
    }
    return false;
  };
  for (int attempt = 1;; attempt++) {
    while (hasTasks() && site_.context.loop.now() < deadline)
      co_await base::sleepFor(site_.context.loop, tasksPoll);
    const base::Status removed = co_await site_.overlay.service.remove(id);
    // A task that is just starting has an endpoint before its record says that it runs.
    if (removed.code() != 403 || attempt == networkRemovalAttempts)
      co_return removed.throwIfFailed();
    co_await base::sleepFor(site_.context.loop, taskStartsWithin);
  }
}

base::Task<> StackEdits::removeData(services::DataKind kind, std::string name,
                                    services::Rights rights) {
  if (rights == services::Rights::member)
    co_await site_.services.access.requireUnprotected(kind, name);
  co_await site_.services.dataEdits.remove(kind, std::move(name));
}

// Tries all of the objects, and returns the last failure.
base::Task<base::Status> StackEdits::removeUnused(StackSpecs objects, services::Rights rights) {
  std::vector<base::Task<>> removals;
  for (const DataNames& names : dataKinds) {
    for (const auto& each : objects.data(names.kind))
      removals.push_back(removeData(names.kind, each.first, rights));
  }
  for (const auto& each : objects.networks) removals.push_back(removeNetwork(each.first, rights));
  base::Status failure;
  for (base::Task<>& each : removals) {
    base::Status removed = co_await base::statusOf(std::move(each));
    if (!removed.ok()) failure = std::move(removed);
  }
  co_return failure;
}

base::Task<> StackEdits::prune(Stack stack) {
  const StackSpecs wanted = stacks_.content(stack.current()).specs;
  StackSpecs unused = managedPart(stacks_.live(stack.name).specs, wanted, stacks_.history(stack));
  for (const auto& each : wanted.networks) unused.networks.erase(each.first);
  for (const auto& each : wanted.secrets) unused.secrets.erase(each.first);
  for (const auto& each : wanted.configs) unused.configs.erase(each.first);
  const base::Status removed = co_await removeUnused(std::move(unused), rightsFor(stack));
  if (!removed.ok())
    site_.context.log.warn("failed to remove an object that a stack no longer has",
                           {{"stack", stack.name}, {"reason", removed.why()}});
}

base::Task<> StackEdits::setStopped(std::string name, bool isStopped, bool liftsProtection,
                                    services::Rights rights) {
  if (rights == services::Rights::member) co_await access_.requireUnprotected(name);
  const StackSpecs live = stacks_.live(name).specs;
  if (live.services.empty()) throw base::ApiError(404, "stack " + name + " has no services");
  if (const Stack* stack = stacks_.find(name);
      stack && stack->current().state == Revision::State::applying)
    throw base::ApiError(409, "stack " + name + " is being deployed; try again");
  for (const auto& each : live.services) {
    if (!liftsProtection) guardService(*stacks_.service(each.first), "update");
  }
  if (isStopped) {
    for (const auto& each : live.services)
      co_await refuseToStopAnonymousDatabase(site_, stacks_, each.first);
  } else {
    StackSpecs started = live;
    for (auto& each : started.services) each.second = startedSpec(each.second);
    const catalog::Context& context = site_.context;
    refuseBesideContainers({context.nodes, context.index, context.records}, started, live);
    Plan plan;
    plan.stack = name;
    checkOtherServices(started, site_.services.directory, plan);
    if (!plan.needsForce.empty()) throw base::ApiError(409, plan.needsForce.front());
    const PortChecks ports{context.nodes, context.index, site_.services.directory, site_.balancer};
    for (const auto& [service, text] : started.services) {
      ports.refuseContainerPorts(text, stacks_.service(service));
      refuseToStartAfterFailedJob(*stacks_.service(service), site_.services.directory);
      const std::string shared =
          checkRoutes(site_, stacks_, name, services::ServiceSpec(text), stacks_.service(service));
      if (!shared.empty()) throw base::ApiError(409, shared);
    }
  }
  // A revision that is stopped on its way must not become the last one that has succeeded.
  const std::function<bool(Stack&)> abandon = [](Stack& now) {
    if (now.current().state != Revision::State::converging) return false;
    now.revisions.back().state = Revision::State::failed;
    now.revisions.back().error = "the stack was stopped before the deploy had ended";
    return true;
  };
  if (const Stack* stack = stacks_.find(name);
      stack && isStopped && stack->current().isUnderWay()) {
    const std::string id = stack->id;
    co_await stacks_.update(id, abandon);
  }
  // A dependency that is still stopped has no replicas, and nothing would wait for it.
  std::set<std::pair<size_t, std::string>> ordered;
  for (const auto& each : live.services)
    ordered.emplace(services::countDependencies(site_.services.edits.service(each.first),
                                                site_.services.directory),
                    each.first);
  for (const auto& each : ordered) {
    const services::Service& service = site_.services.edits.service(each.second);
    const std::string text = isStopped
                                 ? stoppedSpec(specAsItRuns(service, site_.services.directory))
                                 : startedSpec(service.spec);
    if (text == service.spec) continue;
    services::ServiceEdits::Update update{.version = service.index, .rights = rights};
    services::ServiceSpec spec(text);
    co_await site_.services.edits.updateService(each.second, std::move(spec), std::move(update));
  }
}

base::Task<> StackEdits::remove(std::string name, bool liftsProtection, services::Rights rights) {
  if (rights == services::Rights::member) co_await access_.requireUnprotected(name);
  const Stack stack = stacks_.copyOf(name);
  StackSpecs live = stacks_.live(name).specs;
  if (stack.revisions.empty() && live == StackSpecs())
    throw base::ApiError(404, "no such stack: " + name);
  for (const auto& each : live.services) {
    if (!liftsProtection) guardService(*stacks_.service(each.first), "remove");
  }
  // The record goes first, so that the leader creates nothing again.
  catalog::ObjectStore& store = site_.context.store;
  if (!stack.revisions.empty())
    co_await store.erase(stackKind, stack.id, catalog::Wait::allNodes, name);
  for (const Revision& each : stack.revisions)
    co_await store.erase(contentKind, each.content, catalog::Wait::quorum, name);
  while (!(live = stacks_.live(name).specs).services.empty())
    co_await site_.services.edits.removeService(live.services.begin()->first);
  const base::Status removed = co_await removeUnused(std::move(live), rights);
  removed.throwIfFailed();
}

}  // namespace apps
