#include "proxy/api/service_calls.h"

#include <utility>

#include "base/api_error.h"
#include "base/json.h"
#include "base/size.h"
#include "base/url.h"
#include "docker/query.h"
#include "docker/request_types.h"
#include "proxy/api/merged_logs.h"
#include "proxy/api/protection_guard.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "workloads/apps/model/route_ports.h"
#include "workloads/apps/port_checks.h"
#include "workloads/apps/second_writers.h"
#include "workloads/orchestrator/model/container_labels.h"
#include "workloads/scheduler/placement_answers.h"
#include "workloads/services/node/route_checks.h"
#include "workloads/services/node/service_ingress.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/volume_options.h"
#include "workloads/services/store/clone.h"
#include "workloads/services/store/protection_warnings.h"

namespace proxy {
namespace {

using base::ApiError;
using services::Service;
using services::Task;

constexpr size_t maxSpec = 2 * 1024 * 1024;  // bytes; what is kept of it has its own bound

docker::FilteredQuery filtersOf(const RouteMatch& match) {
  std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(match.query);
  if (!query) throw ApiError(400, "invalid filters");
  return std::move(*query);
}

std::string objectOf(const RouteMatch& match) {
  return base::decodePath(match.object).value_or(std::string(match.object));
}

// `docker stack deploy` sends the services of a stack one by one.
void refuseBesideContainers(const ApiContext& context, const services::ServiceDirectory& directory,
                            const services::ServiceSpec& spec) {
  if (base::text(base::child(spec.json, "Labels"), apps::stackLabel).empty()) return;
  const std::string name(base::text(spec.json, "Name"));
  apps::StackSpecs wanted, live;
  wanted.services[name] = spec.text();
  if (const Service* running = directory.service(name).object) live.services[name] = running->spec;
  apps::refuseBesideContainers({context.nodes, context.index, context.records}, wanted, live);
}

void refuseTakenPorts(const ServiceCalls::Parts& parts, const services::ServiceSpec& spec,
                      const Service* running) {
  const apps::PortChecks ports{parts.nodes, parts.index, parts.directory, parts.balancer};
  ports.refuseContainerPorts(spec.text(), running);
  if (const std::string why = ports.lostRoute(spec.text(), running, true); !why.empty())
    throw ApiError(409, why);
}

std::string imageOfSpec(const rapidjson::Value& spec) {
  return std::string(
      base::text(base::child(base::child(spec, "TaskTemplate"), "ContainerSpec"), "Image"));
}

}  // namespace

// ---- services

base::Task<> ServiceCalls::list(Exchange& exchange, RouteMatch match) {
  docker::FilteredQuery query = filtersOf(match);
  services::checkFilters(query, {"id", "name", "label", "mode", "runtime"});
  bool withStatus = query.query.flag("status");
  base::JsonWriter json;
  json.list();
  for (const auto& [id, service] : parts_.directory.services()) {
    if (!services::passes(query, service)) continue;
    if (service.asked.protection == docker::Protection::system &&
        hidesSystemObjects(exchange, query))
      continue;
    services::Progress progress;
    if (withStatus) progress = parts_.directory.progressOf(service);
    services::ShownService how;
    how.networks = &parts_.networks;
    how.withDefaults = query.query.flag("insertDefaults");
    how.progress = withStatus ? &progress : nullptr;
    json.raw(services::shown(service, how));
  }
  std::string body = json.endList().text() + "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

base::Task<std::vector<std::string>> ServiceCalls::warningsFor(const services::ServiceSpec& spec,
                                                               services::Rights rights) {
  std::vector<std::string> warnings =
      co_await services::volumeOptionWarnings(spec, parts_.locator, parts_.nodeClient);
  for (std::string& each : services::warningsOf(services::readSpec(spec)))
    warnings.push_back(std::move(each));
  for (std::string& each : services::ingressWarnings(spec, parts_.balancer))
    warnings.push_back(std::move(each));
  for (std::string& each : services::routeConflictWarnings(spec, parts_.balancer))
    warnings.push_back(std::move(each));
  const services::ServiceAccess& access = parts_.edits.access();
  if (rights == services::Rights::member || !access.restrictions().hasDeployers) co_return warnings;
  services::WantedServices wanted;
  try {
    wanted.services.push_back(parts_.edits.check(spec));
  } catch (const ApiError&) {
    co_return warnings;  // the edit refuses it in its own words
  }
  std::vector<std::string> ofMembers = co_await services::protectionWarnings(
      access, parts_.directory, parts_.networks, std::move(wanted));
  std::ranges::move(ofMembers, std::back_inserter(warnings));
  co_return warnings;
}

base::Task<> ServiceCalls::create(Exchange& exchange, RouteMatch) {
  std::string auth(exchange.request().find("X-Registry-Auth").value_or(""));
  std::string body = co_await readBody(exchange, maxSpec);
  services::ServiceSpec spec(understoodObject(body, docker::serviceSpecType));
  const services::Rights rights = services::rightsOf(exchange.principal);
  const std::vector<std::string> warnings = co_await warningsFor(spec, rights);
  const std::string replacesBuild = co_await parts_.images.whyReplacesBuild(
      imageOfSpec(spec.json), auth, exchange.principal.isAdmin());
  if (!replacesBuild.empty()) throw ApiError(409, replacesBuild);
  refuseBesideContainers(parts_, parts_.directory, spec);
  refuseTakenPorts(parts_, spec, nullptr);
  services::refuseBrokenRoutes(spec, nullptr, parts_.balancer);
  std::string id = co_await parts_.edits.createService(std::move(spec), std::move(auth), rights);
  base::JsonWriter json;
  std::string answer =
      scheduler::withWarnings(json.object().member("ID", id).endObject().text(), warnings) + "\n";
  co_await sendJson(exchange, 201, parts_.local.commonHeaders(), answer);
}

base::Task<> ServiceCalls::inspect(Exchange& exchange, RouteMatch match) {
  services::ShownService how;
  how.networks = &parts_.networks;
  how.withDefaults = docker::parseQuery(match.query).flag("insertDefaults");
  std::string body = services::shown(parts_.edits.service(objectOf(match)), how) + "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

base::Task<> ServiceCalls::update(Exchange& exchange, RouteMatch match) {
  docker::Query query = docker::parseQuery(match.query);
  std::optional<int64_t> version = query.number("version");
  if (!query.has("version") || !version || *version < 0)
    throw ApiError(400, "invalid service version '" + query.value("version") +
                            "': strconv.ParseUint: parsing \"" + query.value("version") +
                            "\": invalid syntax");
  std::string rollback = query.value("rollback"), authFrom = query.value("registryAuthFrom");
  if (!rollback.empty() && rollback != "none" && rollback != "previous")
    throw ApiError(400, "unrecognized rollback option " + rollback);
  if (!authFrom.empty() && authFrom != "spec" && authFrom != "previous-spec")
    throw ApiError(400, "unsupported registryAuthFrom value");
  services::ServiceEdits::Update update;
  update.version = static_cast<uint64_t>(*version);
  update.rights = services::rightsOf(exchange.principal);
  update.rollsBack = rollback == "previous";
  update.keepsPreviousAuth = authFrom == "previous-spec";
  update.auth = exchange.request().find("X-Registry-Auth").value_or("");
  std::string service = objectOf(match);
  std::string body = co_await readBody(exchange, maxSpec);
  services::ServiceSpec spec(understoodObject(body, docker::serviceSpecType));
  std::vector<std::string> warnings = co_await warningsFor(spec, update.rights);
  const std::string image = update.rollsBack ? "" : imageOfSpec(spec.json);
  const std::string replacesBuild =
      co_await parts_.images.whyReplacesBuild(image, update.auth, exchange.principal.isAdmin());
  if (!replacesBuild.empty()) {
    // The Docker CLI also sends the present image with any other change.
    if (image != imageOfSpec(base::parseJson(parts_.edits.service(service).spec)))
      throw ApiError(409, replacesBuild);
    warnings.push_back(replacesBuild);
  }
  // Docker CLI 29 sends the tag of --image without its digest.
  if (parts_.images.isOn() && exchange.principal.isAdmin() && image.find('@') == image.npos) {
    base::Task<> check = parts_.edits.access().requireUnprotected(service);
    const base::Status unprotected = co_await base::statusOf(std::move(check));
    std::string warning;
    if (!unprotected.ok()) warning = co_await parts_.images.whyIgnoresRegistry(image, update.auth);
    if (!warning.empty()) warnings.push_back(std::move(warning));
  }
  if (const auto move = apps::routeMoveByUpdate(apps::JsonEdit(parts_.edits.service(service).spec),
                                                apps::JsonEdit(spec.text()));
      move && !update.rollsBack)
    warnings.push_back("service " + parts_.edits.service(service).asked.name + ": " +
                       apps::routeMoveWarning(*move));
  std::string answer = scheduler::withWarnings(R"({"Warnings":null})", warnings) + "\n";
  guardService(exchange, parts_.edits.service(service));
  refuseBesideContainers(parts_, parts_.directory, spec);
  if (!update.rollsBack) {
    apps::refuseSecondReplica(spec.text(), parts_.edits.service(service));
    refuseTakenPorts(parts_, spec, &parts_.edits.service(service));
    services::refuseBrokenRoutes(spec, &parts_.edits.service(service), parts_.balancer);
  }
  co_await parts_.edits.updateService(std::move(service), std::move(spec), std::move(update));
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), answer);
}

base::Task<> ServiceCalls::clone(Exchange& exchange, RouteMatch match) {
  static constexpr base::GoType anyObject = base::go::object({});
  std::string original = parts_.edits.service(objectOf(match)).id;
  std::string auth(exchange.request().find("X-Registry-Auth").value_or(""));
  std::string body = co_await readBody(exchange, maxSpec);
  std::string changes = understoodObject(body.empty() ? "{}" : body, anyObject);
  const services::Rights rights = services::rightsOf(exchange.principal);
  if (rights == services::Rights::member)
    co_await parts_.edits.access().requireUnprotected(original);
  const Service& service = parts_.edits.service(original);
  services::ServiceSpec spec(
      understoodObject(services::cloneSpec(service.spec, changes), docker::serviceSpecType));
  apps::refuseCloneOfDatabase(spec.text(), service);
  if (auth.empty() &&
      (rights == services::Rights::admin ||
       services::registryOfSpec(service.spec) == services::registryOfSpec(spec.text())))
    auth = service.auth;
  std::string id = co_await parts_.edits.createService(std::move(spec), std::move(auth), rights);
  base::JsonWriter json;
  std::string answer = json.object().member("ID", id).endObject().text() + "\n";
  co_await sendJson(exchange, 201, parts_.local.commonHeaders(), answer);
}

base::Task<> ServiceCalls::remove(Exchange& exchange, RouteMatch match) {
  std::string service = objectOf(match);
  guardService(exchange, parts_.edits.service(service));
  if (!exchange.principal.isAdmin()) {
    service = parts_.edits.service(service).id;
    co_await parts_.edits.access().requireUnprotected(service);
  }
  co_await parts_.edits.removeService(std::move(service));
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), "");
}

// ---- tasks

// By id, by its container's name, or by the beginning of an id.
const Task& ServiceCalls::task(std::string_view reference) const {
  const Task* found = nullptr;
  size_t matches = 0;
  bool isExact = false;
  parts_.directory.eachTask([&](const Task& each) {
    const Service* service = parts_.directory.service(each.service).object;
    bool isIt = each.id == reference ||
                (service && services::nameOf(each, service->asked.name) == reference);
    if (!isIt && (isExact || !each.id.starts_with(reference))) return;
    isExact = isExact || isIt;
    found = &each;
    matches = isIt ? 1 : matches + 1;
  });
  if (matches > 1)
    throw ApiError(400, "task " + std::string(reference) + " is ambiguous (" +
                            std::to_string(matches) + " matches found)");
  if (!found || reference.empty())
    throw ApiError(404, "task " + std::string(reference) + " not found");
  return *found;
}

std::vector<services::Attachment> ServiceCalls::attachmentsOf(const Task& task) const {
  std::vector<services::Attachment> all;
  const catalog::ContainerIndex::Entry* container =
      task.container.empty() ? nullptr : parts_.index.find(task.container).entry;
  if (!container) return all;
  for (const catalog::Endpoint& each : container->second.endpoints) {
    const overlay::Network* network = parts_.networks.find(each.network);
    if (!network) continue;
    services::Attachment attachment{network->id, network->name, {}};
    for (const auto& [address, bits] : {std::pair(each.address, 32), {each.addressV6, 128}}) {
      const overlay::Pool* pool = network->pool(bits);
      if (!address.empty() && pool)
        attachment.addresses.push_back(address + "/" + std::to_string(pool->subnet.prefix));
    }
    all.push_back(std::move(attachment));
  }
  return all;
}

std::string ServiceCalls::shownTask(const Task& task, uint64_t pid) const {
  const Service* service = parts_.directory.service(task.service).object;
  return services::shown(task, service, attachmentsOf(task), pid);
}

// As its engine says; 0 if it does not, or the container does not run.
base::Task<uint64_t> ServiceCalls::pidOf(std::string container, std::string node) const {
  std::optional<cluster::NodeId> id = cluster::NodeId::parse(node);
  std::optional<cluster::Node> host = id ? parts_.locator.node(*id) : std::nullopt;
  if (container.empty() || !host || !host->up) co_return 0;
  catalog::NodeReply reply =
      co_await parts_.nodeClient.inspect(*host, std::move(container), catalog::lookupTimeout);
  if (!reply.done) co_return 0;
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value* state = base::member(json, "State");
  co_return state ? base::number(*state, "Pid") : 0;
}

std::string ServiceCalls::idOf(std::string_view kind, const std::string& reference) const {
  if (kind == "service") return parts_.edits.service(reference).id;
  std::optional<cluster::Node> node = catalog::nodeCalled(parts_.nodes, reference);
  return node ? std::string(node->id.text()) : reference;
}

// For `docker node ps`: the plain containers of a drained node, as if they were tasks. The client
// shows the id of a service that it does not find, so the container's name stands there.
std::vector<Task> ServiceCalls::remainingOn(const std::string& node) const {
  std::vector<Task> tasks;
  std::optional<cluster::Node> found = catalog::nodeCalled(parts_.nodes, node);
  if (!found) return tasks;
  for (const auto& [container, whyItStays] : parts_.draining.remaining(found->id)) {
    const catalog::ContainerFacts& facts = container->second;
    if (orchestrator::isTask(facts.labels) || facts.names.empty()) continue;
    Task& task = tasks.emplace_back();
    task.id = task.container = container->first;
    task.service = facts.names.front();
    task.slot = 1;
    task.node = found->id.text();
    task.image = facts.image;
    task.state = services::State::running;
    task.created = task.changed = std::chrono::seconds(facts.created);
    if (whyItStays.empty()) task.desired = services::Desired::shutdown;
    task.error = whyItStays;
  }
  return tasks;
}

// For `docker node ps`: returns, by container, why it stays on one of these nodes despite a drain.
std::map<std::string, std::string> ServiceCalls::whyTasksStay(
    const std::vector<std::string>& nodes) const {
  std::map<std::string, std::string> reasons;
  for (const std::string& each : nodes) {
    const std::optional<cluster::Node> node = catalog::nodeCalled(parts_.nodes, each);
    if (!node) continue;
    for (const auto& [container, why] : parts_.draining.remaining(node->id)) {
      if (!why.empty()) reasons.emplace(container->first, why);
    }
  }
  return reasons;
}

base::Task<> ServiceCalls::taskList(Exchange& exchange, RouteMatch match) {
  docker::FilteredQuery query = filtersOf(match);
  services::checkFilters(
      query, {"id", "name", "service", "node", "label", "desired-state", "runtime", "_up-to-date"});
  // Swarm mode responds with 404 for a removed service, although its tasks are still stopping.
  for (const std::string& each : query.values("service")) parts_.edits.service(each);
  auto idOf = [this](std::string_view kind, const std::string& reference) {
    return this->idOf(kind, reference);
  };
  base::JsonWriter json;
  json.list();
  const std::map<std::string, std::string> staying = whyTasksStay(query.values("node"));
  auto show = [&](const Task& task) {
    const Service* service = parts_.directory.service(task.service).object;
    if (!services::passes(query, task, service, idOf)) return;
    const auto reason = staying.find(task.container);
    if (reason == staying.end()) {
      json.raw(shownTask(task));
      return;
    }
    Task explained = task;
    explained.error = reason->second;
    json.raw(shownTask(explained));
  };
  std::vector<std::string> wanted = query.values("service");
  if (wanted.size() == 1) {
    for (const auto& [id, task] : parts_.directory.tasksOf(idOf("service", wanted.front())))
      show(task);
  } else {
    parts_.directory.eachTask(show);
    for (const std::string& node : query.values("node")) {
      for (const Task& each : remainingOn(idOf("node", node))) {
        if (services::passes(query, each, nullptr, idOf))
          json.raw(services::shown(each, nullptr, {}));
      }
    }
  }
  std::string body = json.endList().text() + "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

base::Task<> ServiceCalls::inspectTask(Exchange& exchange, RouteMatch match) {
  if (const auto removed = removedTasks_.find(objectOf(match));
      removed != removedTasks_.end() && parts_.loop.now() < removed->second.second &&
      !parts_.directory.tasksOf(removed->second.first.service).contains(removed->first)) {
    const std::string shown = shownTask(removed->second.first) + "\n";
    co_return co_await sendJson(exchange, 200, parts_.local.commonHeaders(), shown);
  }
  const Task& found = task(objectOf(match));
  uint64_t pid = co_await pidOf(found.container, found.node);
  std::string body = shownTask(task(objectOf(match)), pid) + "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
}

// ---- logs

static std::string taskDetails(const std::string& node, const std::string& service,
                               const std::string& task) {
  return "com.docker.swarm.node.id=" + node + ",com.docker.swarm.service.id=" + service +
         ",com.docker.swarm.task.id=" + task;
}

void ServiceCalls::rememberRemoved(const KeptSource& kept) {
  constexpr std::chrono::hours visibleFor(1);
  catalog::ContainerFacts facts;
  facts.labels.assign(kept.log.labels.begin(), kept.log.labels.end());
  facts.created = kept.log.createdAt;
  std::optional<Task> found =
      services::taskOf(kept.log.id, facts, std::string(kept.node.id.text()));
  if (!found) return;
  found->desired = services::Desired::remove;
  found->state = services::State::shutdown;
  found->changed = std::chrono::seconds(kept.log.removedAt);
  removedTasks_[found->id] = {*found, parts_.loop.now() + visibleFor};
}

base::Task<> ServiceCalls::logs(Exchange& exchange, RouteMatch match) {
  std::string service = parts_.edits.service(objectOf(match)).id;
  return sendLogs(exchange, match, std::move(service), {});
}

base::Task<> ServiceCalls::taskLogs(Exchange& exchange, RouteMatch match) {
  const Task& found = task(objectOf(match));
  return sendLogs(exchange, match, found.service, found.id);
}

base::Task<> ServiceCalls::sendLogs(Exchange& exchange, RouteMatch match, std::string service,
                                    std::string task) {
  docker::Query query = docker::parseQuery(match.query);
  if (!query.flag("stdout") && !query.flag("stderr"))
    throw ApiError(400, "Bad parameters: you must choose at least one stream");
  if (!exchange.principal.isAdmin()) co_await parts_.edits.access().requireUnprotected(service);
  const Service* known = parts_.directory.service(service).object;
  const rapidjson::Document template_ =
      base::parseJson(known ? known->templateOf(known->revision) : std::string_view("{}"));
  const rapidjson::Value* container = base::member(template_, "ContainerSpec");
  LogFormat format{container && base::isTrue(*container, "TTY"), query.flag("timestamps"),
                   query.flag("details")};
  MergedLogs::Sources sources = [this, service, task] {
    std::vector<LogSource> found;
    for (const auto& [id, each] : parts_.directory.tasksOf(service)) {
      if ((!task.empty() && task != id) || each.container.empty() ||
          each.state < services::State::starting)
        continue;
      found.push_back({each.container, each.node, taskDetails(each.node, service, id)});
    }
    return found;
  };
  std::vector<std::string> selected{"com.docker.swarm.service.id=" + service};
  if (!task.empty()) selected.push_back("com.docker.swarm.task.id=" + task);
  const std::string filters =
      base::JsonWriter().object().members("label", selected).endObject().text();
  KeptLogCalls::Found kept = co_await parts_.keptLogs.find(filters, exchange.principal.isAdmin());
  std::erase_if(removedTasks_,
                [this](const auto& each) { return parts_.loop.now() >= each.second.second; });
  for (KeptSource& each : kept.sources) {
    each.details = taskDetails(std::string(each.node.id.text()), service,
                               each.log.labels["com.docker.swarm.task.id"]);
    rememberRemoved(each);
  }
  if (base::parseCount(query.value("tail"))) keepLatestTasks(kept.sources);
  MergedLogs logs(parts_, sources, std::move(query), format);
  for (const LogSource& each : sources()) {
    const std::optional<cluster::NodeId> id = cluster::NodeId::parse(each.node);
    const std::optional<cluster::Node> node = id ? parts_.locator.node(*id) : std::nullopt;
    if (node && kept.silent.erase(node->name) > 0)
      logs.warn(each.details,
                "drover cannot read the logs of node " + node->name + ", which does not respond");
  }
  logs.prepend(parts_.keptLogs, std::move(kept.sources));
  co_await logs.run(exchange, parts_.local.commonHeaders(), match.version);
}

}  // namespace proxy
