#include "workloads/apps/stacks.h"

#include <algorithm>

#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/stopping.h"
#include "workloads/apps/port_checks.h"
#include "workloads/orchestrator/images/transfer_progress.h"
#include "workloads/services/node/service_ingress.h"
#include "workloads/services/plan/places.h"
#include "workloads/services/spec/predefined_networks.h"

namespace apps {
namespace {

bool hasStackLabel(const Labels& labels, const std::string& name) {
  return labels.contains(stackLabel) && labels.at(stackLabel) == name;
}

std::string requestOfNetwork(const overlay::Network& network) {
  JsonEdit request;
  request.setLabels("Labels", network.labels).setFlag("Internal", network.internal);
  request.setFlag("Attachable", network.attachable).setFlag("EnableIPv6", network.ipv6);
  if (!network.options.empty()) request.setLabels("Options", network.options);
  return request.text();
}

std::vector<const services::Task*> tasksOf(const Site& site, const services::Service& service) {
  std::vector<const services::Task*> tasks;
  for (const auto& each : site.services.directory.tasksOf(service.id))
    tasks.push_back(&each.second);
  return tasks;
}

}  // namespace

std::string_view nameOf(Revision::State state) {
  constexpr std::string_view names[] = {"deploying", "deploying", "deployed", "failed",
                                        "superseded"};
  return names[static_cast<size_t>(state)];
}

Stacks::Stacks(Site site, PortProbes& portProbes) : site_(site), portProbes_(portProbes) {
  site_.context.feed.onMembership({nullptr, [this] { stacks_.clear(); }});
  site_.context.store.watch(stackKind, [this](const std::string& id, std::optional<Stack> stack) {
    changed(id, std::move(stack));
  });
}

void Stacks::changed(const std::string& id, std::optional<Stack> stack) {
  auto known =
      std::ranges::find_if(stacks_, [&](const auto& each) { return each.second.id == id; });
  const bool isNew = known == stacks_.end();
  if (isNew && !stack) return;
  const Stack& subject = stack ? *stack : known->second;
  // A node that enters the cluster learns of every stack.
  if (!isNew ||
      subject.current().created > base::rfc3339(base::wallTime() - std::chrono::minutes(1)))
    site_.services.events.add(
        {.type = "stack",
         .action = isNew   ? "create"
                   : stack ? "update"
                           : "remove",
         .id = id,
         .attributes = {{"name", subject.name},
                        {"revision", std::to_string(subject.version())},
                        {"state", std::string(nameOf(subject.current().state))}}});
  if (!isNew) stacks_.erase(known);
  if (stack) stacks_.insert_or_assign(std::string(stack->name), std::move(*stack));
  for (const auto& each : listeners_) each();
}

const Stack* Stacks::find(const std::string& name) const {
  auto found = stacks_.find(name);
  return found == stacks_.end() ? nullptr : &found->second;
}

Stack Stacks::copyOf(const std::string& name) const {
  return find(name) ? *find(name) : Stack{"", name, {}, {}, {}};
}

const Stack& Stacks::get(const std::string& name) const {
  if (const Stack* stack = find(name)) return *stack;
  if (services(name).empty()) throw base::ApiError(404, "no such stack: " + name);
  throw base::ApiError(
      404, "stack " + name + " has no revisions; it gets one with \"docker drover stack deploy\"");
}

const Revision& Stacks::revision(const std::string& name, uint64_t number) const {
  const Stack& stack = get(name);
  if (const Revision* found = number ? stack.find(number) : &stack.current()) return *found;
  throw base::ApiError(404, "stack " + name + " has no revision " + std::to_string(number) +
                                "; see \"docker drover stack history " + name + "\"");
}

Content Stacks::content(const Revision& revision) const {
  std::optional<Content> content = site_.context.store.get(contentKind, revision.content);
  if (!content)
    throw base::ApiError(503, "this node has not received revision " +
                                  std::to_string(revision.number) + " yet; try again");
  return std::move(*content);
}

std::vector<StackSpecs> Stacks::history(const Stack& stack) const {
  std::vector<StackSpecs> specs;
  specs.reserve(stack.revisions.size());
  for (const Revision& each : stack.revisions) specs.push_back(content(each).specs);
  return specs;
}

std::vector<StackSpecs> Stacks::sinceDeployed(const Stack& stack) const {
  std::vector<StackSpecs> specs;
  for (auto each = stack.revisions.rbegin(); each != stack.revisions.rend(); ++each) {
    specs.insert(specs.begin(), content(*each).specs);
    if (each->state == Revision::State::deployed) break;
  }
  return specs;
}

std::map<std::string, std::vector<const services::Service*>> Stacks::services(
    const std::string& name) const {
  std::map<std::string, std::vector<const services::Service*>> found;
  for (const auto& [id, service] : site_.services.directory.services()) {
    if (!service.spec.contains(name.empty() ? stackLabel : '"' + name + '"')) continue;
    const std::string stack(base::text(JsonEdit(service.spec)["Labels"], stackLabel));
    if (!stack.empty() && (name.empty() || stack == name)) found[stack].push_back(&service);
  }
  return found;
}

const services::Service* Stacks::service(const std::string& name) const {
  const services::Service* found = site_.services.directory.service(name).object;
  return found && found->asked.name == name ? found : nullptr;
}

const services::DataObject* Stacks::data(services::DataKind kind, const std::string& name) const {
  const services::DataObject* found = site_.services.directory.data(kind, name).object;
  return found && found->name == name ? found : nullptr;
}

LiveStack Stacks::live(const std::string& name) const {
  LiveStack live;
  for (const auto& [id, network] : site_.overlay.networks.all()) {
    if (hasStackLabel(network.labels, name))
      live.specs.networks[network.name] = requestOfNetwork(network);
  }
  for (const DataNames& names : dataKinds) {
    for (const auto& [id, data] : site_.services.directory.all(names.kind)) {
      if (data.successor.empty() && hasStackLabel(data.labels, name))
        live.specs.data(names.kind)[data.name] = {JsonEdit(data.spec).erase("Data").text(),
                                                  services::dataOf(data)};
    }
  }
  auto all = services(name);
  for (const services::Service* service : all[name]) {
    const JsonEdit stored(service->spec);
    JsonEdit spec(service->spec);
    spec.erase("TaskTemplate.Networks");
    for (const Json& each : base::elements(stored["TaskTemplate.Networks"])) {
      const std::string id(base::text(each, "Target"));
      const overlay::Network* network = site_.overlay.networks.find(id);
      const std::optional<overlay::Network> local = services::nodeLocalNetwork(id);
      spec.append("TaskTemplate.Networks", JsonEdit(jsonText(each))
                                               .setText("Target", network ? network->name
                                                                  : local ? local->name
                                                                          : id));
    }
    for (const DataNames& names : dataKinds) {
      for (const Json& each : base::elements(stored[names.list])) {
        const services::DataObject* latest = data(names.kind, plainText(at(each, names.name)));
        if (latest && latest->id != base::text(each, names.id))
          live.stale.insert(service->asked.name);
      }
    }
    if (!service->asked.isScheduled &&
        hasGivenUp(*service, placesOf(*service, tasksOf(site_, *service))))
      live.failed.insert(service->asked.name);
    live.specs.services[service->asked.name] = spec.text();
  }
  return live;
}

ServiceProgress Stacks::progressOf(const services::Service& service,
                                   const Observation& seen) const {
  Observation now = seen;
  now.lostNodes = site_.services.directory.lostNodes();
  // The user has agreed that a paused node keeps its task of a global service.
  if (service.asked.mode == services::Mode::global) {
    for (const cluster::NodeView& node : site_.context.nodes.nodeViews()) {
      const auto isOutdated = [&](const services::Task* each) {
        return each->node == node.id.text() && isLive(*each) && each->revision != service.revision;
      };
      if (node.record.availability == "pause" &&
          std::ranges::any_of(tasksOf(site_, service), isOutdated))
        now.lostNodes.emplace(node.id.text());
    }
  }
  now.reachProblem = services::routeProblemOf(service, site_.services.directory, site_.balancer,
                                              seen.followsFailure);
  const PortChecks ports{site_.context.nodes, site_.context.index, site_.services.directory,
                         site_.balancer};
  if (now.reachProblem.empty() && wantsTasks(service.spec))
    now.reachProblem = ports.containerOn(service.ports, service.spec);
  if (now.reachProblem.empty()) now.reachProblem = seen.reachProblem;
  ServiceProgress progress = apps::progressOf(service, tasksOf(site_, service), now);
  if (progress.state != ServiceProgress::State::starting) return progress;
  std::string transfers = orchestrator::describeTransfers(
      site_.context.nodes, site_.context.records,
      plainText(JsonEdit(service.spec)["TaskTemplate.ContainerSpec.Image"]));
  if (!transfers.empty()) progress.message = std::move(transfers);
  return progress;
}

std::vector<ServiceProgress> Stacks::progress(const std::string& name,
                                              const std::vector<const services::Service*>& all,
                                              const ReadyTimes& lastReady) const {
  const Revision* revision = find(name) ? &find(name)->current() : nullptr;
  const bool hasChangedMiddlewares =
      revision && std::ranges::any_of(all, [revision](const services::Service* each) {
        return std::ranges::contains(revision->changed, each->asked.name) &&
               services::hasChangedLabels(*each, "traefik.http.middlewares.");
      });
  std::vector<ServiceProgress> progress;
  for (const services::Service* service : all) {
    Observation seen{services::Instant(revision ? revision->appliedAt : 0), base::wallTime()};
    seen.hasDeadline = revision && revision->state == Revision::State::converging;
    seen.isChanged = revision && revision->isUnderWay() &&
                     std::ranges::contains(revision->changed, service->asked.name);
    const Revision* before = revision ? find(name)->find(revision->number - 1) : nullptr;
    seen.followsFailure = before && before->state != Revision::State::deployed;
    seen.hasChangedMiddlewares = hasChangedMiddlewares;
    if (seen.hasDeadline && (seen.isChanged || seen.followsFailure))
      seen.reachProblem =
          portProblem(portProbes_.statesOf(*service),
                      {revision->servedPorts, revision->successorPorts, revision->rollbackTo != 0});
    if (const auto ready = lastReady.find(service->asked.name); ready != lastReady.end())
      seen.lastReady = ready->second;
    progress.push_back(progressOf(*service, seen));
    if (revision && revision->warnings.contains(service->asked.name) &&
        progress.back().state == ServiceProgress::State::ready)
      progress.back().message = revision->warnings.at(service->asked.name);
    // Until it is applied, the tasks are those of the earlier revision. A job may be running
    // already.
    if (seen.isChanged && !seen.hasDeadline &&
        (!isJob(service->asked.mode) || progress.back().state == ServiceProgress::State::ready))
      progress.back() = {.name = service->asked.name,
                         .message = "waiting for the leader",
                         .running = progress.back().running,
                         .desired = progress.back().desired,
                         .isPending = true};
  }
  std::ranges::sort(progress, {}, &ServiceProgress::name);
  return progress;
}

base::Task<> Stacks::update(std::string id, std::function<bool(Stack&)> change) {
  std::set<std::string> dropped;
  std::function<bool(std::optional<Stack>&)> apply = [&](std::optional<Stack>& stack) {
    dropped.clear();
    if (!stack) return false;
    const std::vector<Revision> before = stack->revisions;
    if (!change(*stack)) return false;
    for (const Revision& each : before) dropped.insert(each.content);
    for (const Revision& each : stack->revisions) dropped.erase(each.content);
    return true;
  };
  co_await site_.context.store.update(stackKind, id, apply, catalog::Wait::allNodes, "");
  for (const std::string& each : dropped) {
    base::Task<> erasure = site_.context.store.erase(contentKind, each, catalog::Wait::quorum);
    // The leader collects what this leaves behind.
    [[maybe_unused]] const base::Status erased = co_await base::statusOf(std::move(erasure));
  }
}

bool isUnfinished(const services::Service* service) {
  if (!service || service->asked.isScheduled) return false;
  if (service->asked.mode == services::Mode::replicatedJob) return !service->isCompleted;
  return service->status.isPaused() ||
         service->status.state == services::UpdateStatus::State::updating;
}

}  // namespace apps
