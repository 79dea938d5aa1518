#include "workloads/services/store/service_edits.h"

#include <algorithm>
#include <utility>

#include "base/api_error.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"
#include "docker/registry_auth.h"
#include "labels/decode.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/rpc_error.h"
#include "workloads/services/spec/service_labels.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/spec_comparison.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task_files.h"
#include "workloads/services/spec/task_request.h"
#include "workloads/services/spec/task_volumes.h"

namespace services {
namespace {

using base::ApiError;

void setMember(ServiceSpec& spec, const char* name, const rapidjson::Value& value) {
  rapidjson::Document::AllocatorType& memory = spec.json.GetAllocator();
  spec.json.RemoveMember(name);
  spec.json.AddMember(rapidjson::StringRef(name), rapidjson::Value(value, memory), memory);
}

ServiceSpec withModeOf(ServiceSpec spec, const ServiceSpec& other) {
  setMember(spec, "Mode", other.json["Mode"]);
  return spec;
}

bool runsEarlierVersion(const Service& service, const ServiceDirectory& directory) {
  return std::ranges::any_of(directory.tasksOf(service.id), [&service](const auto& each) {
    return isLive(each.second) && each.second.revision != service.revision;
  });
}

// Such a change must neither hide the update's failure, nor continue it, nor replace the spec that
// a rollback returns to.
bool scalesUnfinishedUpdate(const Service& service, const ServiceSpec& spec,
                            const ServiceDirectory& directory) {
  const Spec asked = readSpec(spec);
  const bool mayRollBack = service.status.state == UpdateStatus::State::updating &&
                           service.asked.update.onFailure == UpdatePolicy::OnFailure::rollBack;
  const bool staysPaused = service.status.state == UpdateStatus::State::paused &&
                           asked.replicas > 0 && runsEarlierVersion(service, directory);
  return (mayRollBack || staysPaused) && !service.previous.empty() &&
         asked.mode == service.asked.mode && asked.replicas != service.asked.replicas &&
         isSameSpec(withFamiliarImage(withModeOf(ServiceSpec(service.spec), spec)),
                    withFamiliarImage(spec));
}

std::vector<std::string> errorsOfNewSpec(const ServiceSpec& spec) {
  std::vector<std::string> errors = labelErrors(spec);
  if (base::elements(part(spec.json, "EndpointSpec"), "Ports").size() > maxListSize)
    errors.push_back("a service can publish at most " + std::to_string(maxListSize) +
                     " ports; publish a smaller range, or use the host's network");
  return errors;
}

// An error that `stored` already has does not block other changes, nor a rollback.
void refuseNewErrors(const ServiceSpec& spec, const Service* stored) {
  std::vector<std::string> errors = errorsOfNewSpec(spec);
  if (stored && !errors.empty()) {
    for (const std::string* each : {&stored->spec, &stored->previous}) {
      for (const std::string& known : errorsOfNewSpec(ServiceSpec(*each)))
        std::erase(errors, known);
    }
  }
  if (!errors.empty()) throw ApiError(400, errors.front());
}

}  // namespace

std::string registryOfSpec(std::string_view spec) {
  return docker::registryOf(imageOf(spec));
}

const Service& ServiceEdits::service(std::string_view reference) const {
  auto found = parts_.directory.service(reference);
  if (found.matches > 1)
    throw ApiError(400, "service " + std::string(reference) + " is ambiguous (" +
                            std::to_string(found.matches) + " matches found)");
  if (!found.object) throw ApiError(404, "service " + std::string(reference) + " not found");
  return *found.object;
}

// ---- services

std::string ServiceEdits::networkId(const std::string& reference) const {
  if (std::optional<overlay::Network> local = nodeLocalNetwork(reference)) return local->id;
  if (const overlay::Network* network = parts_.networks.find(reference)) return network->id;
  if (std::optional<overlay::Network> ingress = parts_.swarmNetworks.findIngress(reference))
    refuse(
        400, "InvalidArgument",
        "Service cannot be explicitly attached to the ingress network \"" + ingress->name + "\"");
  throw ApiError(404, "network " + reference + " not found");
}

// Returns the spec as it is stored, with the IDs of its networks. Throws if it refers to a network,
// a secret or a config that does not exist.
ServiceSpec ServiceEdits::resolved(ServiceSpec given) const {
  ServiceSpec spec = normalizedSpec(std::move(given));
  eachAttachment(spec.json, [&](rapidjson::Value& attachment) {
    std::string id = networkId(std::string(base::text(attachment, "Target")));
    attachment["Target"].SetString(id.c_str(), spec.json.GetAllocator());
  });
  for (const TaskFile& file : filesOf(part(part(spec.json, "TaskTemplate"), "ContainerSpec"))) {
    DataKind kind = file.kind == "secret" ? DataKind::secret : DataKind::config;
    if (!parts_.directory.all(kind).contains(file.object))
      refuse(400, "InvalidArgument", file.kind + " not found: " + file.object);
  }
  return spec;
}

// What would only be found out when the first container is made: templates and labels that nobody
// understands.
void ServiceEdits::tryContainer(const Service& service) const {
  Task task;
  task.id = std::string(parts_.nodes.self().text());
  task.slot = 1;
  TaskRequest request =
      requestOf(service, task, {"node", "node", "linux", "x86_64"}, [](const std::string& network) {
        const auto local = nodeLocalNetwork(network);
        return local ? local->name : network;
      });
  if (!request.fault.empty()) refuse(400, "InvalidArgument", request.fault);
  base::Result<std::vector<UnitMember>> unit = unitOf(request.body);
  if (!unit.ok()) throw ApiError(400, unit.why());
  const docker::LabelPairs ofTask = docker::CreateRequest(request.body).labels();
  // A service can be scaled while a node cannot enforce its policy.
  const Service* stored = parts_.directory.service(service.asked.name).object;
  const bool isKept = stored && stored->revision == service.revision;
  for (UnitMember& each : unit.value()) {
    if (auto problem = labels::decode(each.request).problem)
      throw ApiError(400, problem->message());
    if (!each.isMain) overlay::inheritPolicy(each.request, ofTask);
    std::string why =
        isKept ? ""
               : parts_.localNetworks.whyNoPolicy(overlay::policyLabelIn(each.request.labels()));
    if (why.empty())
      why = overlay::whyPolicyCannotApply(each.request, [](const std::string& network) {
        return !network.empty() && network != "default" && !nodeLocalNetwork(network);
      });
    if (why.empty()) continue;
    if (!each.isMain)
      why.insert(0, "sidekick " + each.name.substr(each.name.rfind('.') + 1) + ": ");
    throw ApiError(400, why);
  }
  if (std::string fault = storageFault(service); !fault.empty()) throw ApiError(400, fault);
}

// Whose tasks are to answer for it (clone.h). Its name is its own tasks', without which nobody
// would find the others.
void ServiceEdits::tryAnswerer(const Service& service) const {
  const std::string& by = service.asked.answeredBy;
  if (by.empty() || by == service.asked.name || by == service.id) return;
  const Service* clone = parts_.directory.service(by).object;
  bool isThere = clone && (clone->asked.name == by || clone->id == by);
  const std::string original = isThere ? clone->asked.cloneOf : std::string();
  if (original.empty() || (original != service.asked.name && original != service.id))
    refuse(400, "InvalidArgument",
           "service " + by + " has no label io.drover.clone-of=" + service.asked.name +
               ", so traffic cannot be routed to it");
  if (service.asked.mode == Mode::replicated && service.asked.replicas == 0)
    refuse(400, "InvalidArgument",
           "service " + service.asked.name +
               " must keep at least one task while its traffic is routed to " + by +
               " (label io.drover.route-to)");
}

Service ServiceEdits::check(const ServiceSpec& spec) const {
  validate(spec).throwIfFailed();
  Service service;
  setSpec(service, normalizedSpec(spec));
  tryContainer(service);
  refuseNewErrors(spec, parts_.directory.service(service.asked.name).object);
  return service;
}

base::Task<std::string> ServiceEdits::createService(ServiceSpec spec, std::string auth,
                                                    Rights rights, Author author) {
  validate(spec).throwIfFailed();
  Service service;
  service.id = catalog::randomId();
  service.created = service.updated = base::rfc3339Now();
  service.executed = service.created;
  service.written = 1;
  service.auth = std::move(auth);
  ServiceSpec stored = resolved(std::move(spec));
  if (base::text(stored.json, "Name").empty())
    setMember(stored, "Name", rapidjson::Value(service.id.c_str(), 12, stored.json.GetAllocator()));
  setSpec(service, stored);
  // Docker's CLI waits for the tasks of a job, so a scheduled one starts with completed tasks.
  service.isCompleted = service.asked.isScheduled;
  if (rights == Rights::member) {
    co_await parts_.access.admit(service);
    parts_.access.requireRoom(parts_.access.growth(nullptr, service));
    service.templates.front().isRestricted = true;
    service.hasMemberEdits = true;
  }
  if (author == Author::member) service.templates.front().isRestricted = true;
  tryContainer(service);
  refuseNewErrors(stored, nullptr);
  std::function<base::Task<>()> make = [this, &service]() -> base::Task<> {
    return makeService(service);
  };
  std::string action = "create service " + service.asked.name;
  co_await parts_.store.withLease("service-edit", std::move(action), std::move(make));
  parts_.log.info("service created", {{"service", service.id}, {"name", service.asked.name}});
  co_return service.id;
}

base::Task<> ServiceEdits::makeService(Service& service) {
  auto known = parts_.directory.service(service.asked.name);
  if (known.object && known.object->asked.name == service.asked.name)
    refuse(409, "AlreadyExists",
           "name conflicts with an existing object: service " + service.asked.name +
               " already exists");
  // Once that service is removed, its ID would mean this one, and its tasks would keep running.
  if (service.hasMemberEdits && known.object && known.object->id == service.asked.name)
    throw ApiError(403, "the name is the ID of another service; use another name");
  choosePorts(service, parts_.directory, parts_.hostPorts);
  co_await parts_.store.create(serviceKind, service.id, service);
}

base::Task<> ServiceEdits::edit(std::string id, std::function<void(Service&)> change) {
  auto apply = [id, change = std::move(change)](std::optional<Service>& service) {
    if (!service) throw ApiError(404, "service " + id + " not found");
    change(*service);
    service->updated = base::rfc3339Now();
    return true;
  };
  return parts_.store.update(serviceKind, id, apply, catalog::Wait::allNodes,
                             service(id).asked.name);
}

void ServiceEdits::takeSpec(Service& service, const ServiceSpec& spec, const Update& update) const {
  const Mode mode = givenMode(ServiceSpec(service.spec));
  std::string name = service.asked.name, before = service.spec;
  std::string auth = update.keepsPreviousAuth ? service.previousAuth : service.auth;
  const bool isUnchanged = isSameSpec(ServiceSpec(before), spec);
  // A member must not be able to send another user's credentials to a registry of the member's own.
  if (update.rights == Rights::member &&
      registryOfSpec(update.keepsPreviousAuth ? service.previous : before) !=
          registryOfSpec(spec.text()))
    auth.clear();
  if (!update.auth.empty()) auth = update.auth;
  auth = std::exchange(service.auth, std::move(auth));
  if (!isUnchanged || !parts_.access.restrictions().hasDeployers)
    service.previousAuth = std::move(auth);
  if (isUnchanged) {
    if (service.status.isPaused()) service.status = {};  // it goes on
    return;
  }
  refuseNewErrors(spec, &service);
  // The last templates are dropped first, and a task that runs may have to be started again.
  std::stable_partition(
      service.templates.begin(), service.templates.end(), [&](const Template& each) {
        return std::ranges::any_of(parts_.directory.tasksOf(service.id), [&](const auto& task) {
          const bool returns =
              service.status.isPaused() && each.revision != service.revision && isLive(task.second);
          return task.second.revision == each.revision &&
                 (returns || task.second.state == State::running);
        });
      });
  const bool staysMembers = service.isRestricted(service.revision) &&
                            authoredRevision(before) == authoredRevision(spec.text());
  setSpec(service, spec);
  if (staysMembers) service.templates.front().isRestricted = true;
  tryContainer(service);
  if (service.asked.name != name)
    refuse(501, "Unimplemented", "renaming services is not supported");
  if (givenMode(spec) != mode) refuse(501, "Unimplemented", "service mode change is not allowed");
  tryAnswerer(service);
  service.previous = std::move(before);
  service.status = {};
}

// Only the number of tasks stays, unless nothing else was changed.
void ServiceEdits::goBack(Service& service) const {
  if (service.previous.empty())
    refuse(400, "FailedPrecondition", "service " + service.id + " does not have a previous spec");
  std::string before = std::move(service.spec);
  const ServiceSpec current(before), previous(service.previous);
  const ServiceSpec next = withModeOf(previous, current);
  setSpec(service, isSameSpec(next, current) ? previous : next);
  service.previous = std::move(before);
  std::swap(service.auth, service.previousAuth);
  service.status = {UpdateStatus::State::rollbackStarted, base::wallTime(), Instant(0),
                    "manually requested rollback", 0};
}

void ServiceEdits::apply(Service& service, const ServiceSpec& spec, const Update& update) const {
  // An update's progress is written, too, of which its client need not have heard.
  if (update.version < service.written || update.version > service.index)
    refuse(500, "Unknown", "update out of sequence");
  if (update.rollsBack) {
    goBack(service);
  } else if (update.auth.empty() && scalesUnfinishedUpdate(service, spec, parts_.directory)) {
    setSpec(service, withModeOf(ServiceSpec(service.spec), spec));
    tryAnswerer(service);
    service.previous = withModeOf(ServiceSpec(service.previous), spec).text();
  } else {
    takeSpec(service, spec, update);
  }
}

base::Task<> ServiceEdits::updateService(std::string reference, ServiceSpec spec, Update update) {
  validate(spec).throwIfFailed();
  std::string id = service(reference).id;
  const ServiceSpec next = resolved(std::move(spec));
  Service judged;
  if (update.rights == Rights::member) {
    co_await parts_.access.requireUnprotected(id);
    judged = service(id);
    // Only a label of its spec tells that its container is a member's.
    if (!judged.asked.madeOf.empty())
      throw ApiError(403, "service " + judged.asked.name +
                              " follows a container with the label io.drover.scale; create that "
                              "container again with your change");
    apply(judged, next, update);
    if (routeLabelsOf(judged.spec) != routeLabelsOf(service(id).spec))
      parts_.access.admitRouteChange(judged);
    parts_.access.requireRoom(parts_.access.growth(&service(id), judged));
    co_await parts_.access.admit(judged);
  }
  std::function<void(Service&)> change = [this, &next, &update, &judged](Service& now) {
    const std::map<std::string, std::string> routes = routeLabelsOf(now.spec);
    // The admin's labels stay trusted, so that a rollback to them restores their routes.
    if (update.rights == Rights::member && !now.hasMemberEdits &&
        routeLabelsOf(judged.spec) != routes) {
      now.hasMemberEdits = true;
      now.adoptRoutes();
    }
    const bool wereMembers = now.hasMemberRoutes();
    const std::string before = now.spec;
    apply(now, next, update);
    if (const auto changed = routeLabelsOf(now.spec); changed != routes) {
      now.hasMemberEdits = now.hasMemberEdits || update.rights == Rights::member;
      // An admin who changes one label has not vouched for the others.
      const bool keepsMembers =
          wereMembers && std::ranges::find_first_of(changed, routes) != changed.end();
      if (update.rights == Rights::admin && !update.rollsBack && !keepsMembers) now.adoptRoutes();
    }
    if (update.rights == Rights::member) {
      // The autoscaler or an automatic rollback may have changed it since it was judged.
      if (now.revision != judged.revision || (update.rollsBack && now.spec != judged.spec))
        refuse(500, "Unknown", "update out of sequence");
      if (changesTasks(before, now.spec)) now.templates.front().isRestricted = true;
    }
    if (update.author != Author::client)
      now.templates.front().isRestricted = update.author == Author::member;
    choosePorts(now, parts_.directory, parts_.hostPorts);
    // An update neither starts a scheduled job nor interrupts its run.
    now.run.isActive = now.run.isActive && now.asked.isScheduled;
    if (isJob(now.asked.mode) && !now.run.isActive) {
      now.iteration++;
      now.isCompleted = now.asked.isScheduled;
      now.executed = base::rfc3339Now();
    }
    now.written = now.index + 1;
  };
  std::function<base::Task<>()> work = [&] { return edit(id, change); };
  std::string action = "update service " + service(id).asked.name;
  co_await parts_.store.withLease("service-edit", std::move(action), std::move(work));
}

base::Task<> ServiceEdits::scaleService(std::string id, Count count) {
  std::function<void(Service&)> change = [this, &count](Service& now) {
    ServiceSpec spec(now.spec);
    const std::string replicas = std::to_string(count(now.asked.replicas));
    setMember(spec, "Mode", base::parseJson(R"({"Replicated":{"Replicas":)" + replicas + "}}"));
    setSpec(now, spec);
    tryAnswerer(now);
  };
  co_await edit(std::move(id), std::move(change));
}

base::Task<> ServiceEdits::adoptTemplate(std::string id, std::string revision) {
  std::function<void(Service&)> change = [&revision](Service& now) {
    if (now.revision == revision) now.templates.front().isRestricted = false;
  };
  co_await edit(std::move(id), std::move(change));
}

base::Task<> ServiceEdits::renewAuth(std::string id,
                                     std::map<std::string, std::string> byRegistry) {
  // A rollback of the service restores the previous credentials, which may no longer be valid.
  const std::function<void(Service&)> renew = [&byRegistry](Service& now) {
    for (const auto& [registry, auth] : byRegistry) {
      if (registry == registryOfSpec(now.spec)) now.auth = auth;
      if (!now.previous.empty() && registry == registryOfSpec(now.previous))
        now.previousAuth = auth;
    }
  };
  const Service* known = parts_.directory.service(id).object;
  if (!known) co_return;
  Service renewed = *known;
  renew(renewed);
  if (renewed.auth != known->auth || renewed.previousAuth != known->previousAuth)
    co_await edit(std::move(id), renew);
}

base::Task<> ServiceEdits::replaceData(std::string before, std::string next) {
  std::vector<std::string> users;
  for (const auto& [id, each] : parts_.directory.services()) {
    if (each.spec.find(before) != std::string::npos) users.push_back(id);
  }
  for (const std::string& id : users) {
    std::function<void(Service&)> change = [this, &before, &next](Service& now) {
      std::string spec = now.spec;
      for (size_t at = 0; (at = spec.find(before, at)) != std::string::npos; at += next.size())
        spec.replace(at, before.size(), next);
      const bool isMembers = now.isRestricted(now.revision);
      takeSpec(now, ServiceSpec(spec), Update());
      if (isMembers) now.templates.front().isRestricted = true;
      now.written = now.index + 1;
    };
    try {
      co_await edit(id, change);
    } catch (const ApiError& refused) {
      // It was removed meanwhile.
      if (refused.status() != 404) throw;
    }
  }
}

base::Task<> ServiceEdits::removeService(std::string reference) {
  const Service& known = service(reference);
  std::string id = known.id, name = known.asked.name;
  co_await parts_.store.erase(serviceKind, id, catalog::Wait::allNodes, name);
  parts_.log.info("service removed", {{"service", id}, {"name", name}});
}

}  // namespace services
