#include "workloads/services/store/service_access.h"

#include <algorithm>

#include "access/allowlist/inspections.h"
#include "access/allowlist/requests.h"
#include "cluster/catalog/unprotected.h"
#include "docker/create_request.h"
#include "workloads/orchestrator/images/image_rules.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/store/protected_ports.h"

namespace services {
namespace {

constexpr const char* stackNamespaceLabel = "com.docker.stack.namespace";

int64_t containersPerTask(const Service& service) {
  if (!service.spec.contains(sidekicksLabel)) return 1;
  const rapidjson::Document spec = base::parseJson(service.spec);
  const rapidjson::Value& given = part(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Labels");
  const rapidjson::Document sidekicks =
      base::parseJson(base::text(given, std::string(sidekicksLabel).c_str()));
  return 1 + (sidekicks.IsObject() ? sidekicks.MemberCount() : 0);
}

std::string firstRequestOf(const Service& service, const NetworkName& networkName) {
  return requestInSlot(service, 1, {}, networkName);
}

// io.drover.host-config and sidekicks can publish ports too.
std::vector<labels::PortRequest> hostPortsOfService(const Service& service) {
  std::vector<labels::PortRequest> ports;
  for (const ServicePort& each : service.asked.ports) {
    labels::PortRequest& port = ports.emplace_back();
    port.first = port.last = each.published;
    port.protocol = labels::findProtocol(each.protocol).value_or(labels::Protocol::tcp);
  }
  const base::Result<std::vector<UnitMember>> unit =
      unitOf(firstRequestOf(service, [](const std::string& name) { return name; }));
  if (!unit.ok()) return ports;
  for (const UnitMember& member : unit.value())
    std::ranges::copy(hostPortsOf(member.request), std::back_inserter(ports));
  return ports;
}

bool isData(const allowlist::Reference& reference) {
  using Kind = allowlist::Reference::Kind;
  return reference.kind == Kind::secret || reference.kind == Kind::config;
}

}  // namespace

std::vector<std::string> groupsOfService(const Service& service) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  std::vector<std::string> groups = allowlist::groupsOf(base::textMap(spec, "Labels"));
  for (std::string& each : allowlist::groupsOf(
           base::textMap(part(part(spec, "TaskTemplate"), "ContainerSpec"), "Labels"))) {
    if (!std::ranges::contains(groups, each)) groups.push_back(std::move(each));
  }
  return groups;
}

ServiceAccess::ServiceAccess(Parts parts) : parts_(parts) {
  countAsData(serviceKind.prefix);
  for (DataKind kind : {DataKind::secret, DataKind::config}) countAsData(objectKindOf(kind).prefix);
  parts_.restrictions.listeners.emplace_back([this] { known_.clear(); });
  parts_.directory.onChange([this](const ServiceDirectory::Change& change) {
    if (change.service) known_.erase(change.service->id);
  });
}

std::string ServiceAccess::networkName(const std::string& reference) const {
  if (std::optional<overlay::Network> local = nodeLocalNetwork(reference)) return local->name;
  const overlay::Network* network = parts_.networks.find(reference);
  return network ? network->name : reference;
}

allowlist::Verdict ServiceAccess::check(const Service& service) const {
  return checkService(service, std::bind_front(&ServiceAccess::networkName, this),
                      parts_.restrictions.rules);
}

// A service that is made from a container has the defaults of that container's engine.
allowlist::Verdict ServiceAccess::judge(const Service& service) const {
  if (service.asked.madeOf.empty()) return check(service);
  const NetworkName name = std::bind_front(&ServiceAccess::networkName, this);
  return orchestrator::judgeRequest(docker::CreateRequest(firstRequestOf(service, name)),
                                    parts_.restrictions.rules);
}

ServiceAccess::Known& ServiceAccess::known(const Service& service) const {
  const auto [entry, isNew] = known_.try_emplace(service.id);
  if (isNew) {
    entry->second.stack =
        base::text(part(base::parseJson(service.spec), "Labels"), stackNamespaceLabel);
    entry->second.volumes = usesOfFirstTask(service);
  }
  return entry->second;
}

const std::string& ServiceAccess::refusalOf(const Service& service) const {
  std::optional<std::string>& refusal = known(service).refusal;
  if (!refusal) refusal = judge(service).refusal;
  return *refusal;
}

std::string ServiceAccess::whyProtected(const Service& service) const {
  const std::string& own = refusalOf(service);
  return own.empty() ? whyStackProtected(known(service).stack) : own;
}

std::vector<std::string> ServiceAccess::servicesOf(const std::string& stack) const {
  std::vector<std::string> ids;
  for (const auto& [id, each] : parts_.directory.services()) {
    if (known(each).stack == stack) ids.push_back(id);
  }
  return ids;
}

std::vector<TaskNode> ServiceAccess::taskNodes() const {
  std::vector<TaskNode> nodes;
  for (const cluster::NodeView& each : parts_.nodes.nodeViews())
    nodes.push_back(
        {std::string(each.id.text()), each.name, each.record.os, each.record.architecture});
  return nodes;
}

VolumeUse ServiceAccess::useOf(const Service& service, const std::string& volume) const {
  if (!service.id.empty()) {
    const VolumeUses& first = known(service).volumes;
    if (first.empty() || !hasPlaceholders(service))
      return first.contains(volume) ? first.at(volume) : VolumeUse::none;
  }
  return possibleUseOf(service, volume, taskNodes());
}

VolumeUses ServiceAccess::usesOf(const Service& service) const {
  return usesOfTasks(service, taskNodes());
}

// A rotation leaves the earlier version under the same name, for rollbacks.
std::vector<const Service*> ServiceAccess::usersOf(const DataObject& object) const {
  const ServiceDirectory& directory = parts_.directory;
  const bool isSecret = directory.all(DataKind::secret).contains(object.id);
  std::vector<std::string_view> versions;
  for (const auto& [id, each] : directory.all(isSecret ? DataKind::secret : DataKind::config)) {
    if (each.name == object.name) versions.push_back(id);
  }
  const auto isIn = [&versions](std::string_view spec) {
    return std::ranges::any_of(versions, [spec](auto id) { return spec.contains(id); });
  };
  std::vector<const Service*> users;
  for (const auto& [id, each] : directory.services()) {
    const auto runsEarlierUser = [&isIn, &service = each](const auto& task) {
      return task.second.revision != service.revision && isLive(task.second) &&
             isIn(service.templateOf(task.second.revision));
    };
    if (isIn(each.spec) || isIn(each.previous) ||
        std::ranges::any_of(directory.tasksOf(id), runsEarlierUser))
      users.push_back(&each);
  }
  return users;
}

std::string ServiceAccess::adminUserOf(const DataObject& object) const {
  const std::string user = parts_.directory.otherUserOf(object);
  const bool isSecret = parts_.directory.all(DataKind::secret).contains(object.id);
  return user.empty() && isSecret && secretUser_ ? secretUser_(object.name) : user;
}

allowlist::Verdict ServiceAccess::judgeStoredStack(const std::string& stack) const {
  return judgeStoredStack_ ? judgeStoredStack_(stack) : allowlist::Verdict();
}

// A task's create request shows its networks and volumes, but not its secrets and configs.
base::Task<bool> ServiceAccess::needsTrustedImage(const Service& service) const {
  if (!parts_.restrictions.hasDeployers) co_return false;
  if (!whyProtected(service).empty()) co_return true;
  std::vector<allowlist::Reference> data;
  std::ranges::copy_if(judge(service).references, std::back_inserter(data), isData);
  std::vector<std::string> groups = groupsOfService(service);
  base::Task<> check =
      catalog::requireUnprotected(parts_.restrictions, std::move(data), std::move(groups));
  const base::Status unprotected = co_await base::statusOf(std::move(check));
  co_return !unprotected.ok();
}

std::string ServiceAccess::whyStackProtected(const std::string& stack) const {
  if (stack.empty()) return {};
  for (const auto& [id, each] : parts_.directory.services()) {
    if (known(each).stack == stack && !refusalOf(each).empty())
      return "service " + each.asked.name + ": " + refusalOf(each);
  }
  return {};
}

std::string ServiceAccess::whyDataProtected(const DataObject& object, const std::string& ownService,
                                            const std::string& ownStack) const {
  const allowlist::Verdict labels =
      allowlist::judgeLabels(object.labels, parts_.restrictions.rules);
  if (!labels.isAllowed())
    return object.name + " has " + labels.refusedFields.front() +
           ", which is not on the allow-list";
  if (object.labels.contains(stackNamespaceLabel) &&
      object.labels.at(stackNamespaceLabel) != ownStack) {
    std::string why = whyStackProtected(object.labels.at(stackNamespaceLabel));
    if (!why.empty()) return why;
  }
  if (const std::string user = adminUserOf(object); !user.empty()) return user + " uses it";
  for (const Service* each : usersOf(object)) {
    const bool isOwn =
        each->id == ownService || (!ownStack.empty() && known(*each).stack == ownStack);
    if (isOwn || whyProtected(*each).empty()) continue;
    const bool isInSpec = each->spec.contains(object.id);
    return "the protected service " + each->asked.name + " uses it" +
           (isInSpec ? "" : " in an earlier version, or would after a rollback");
  }
  return {};
}

base::Task<> ServiceAccess::enforce(allowlist::Verdict verdict,
                                    std::vector<std::string> groups) const {
  if (!verdict.isAllowed()) throw base::ApiError(403, verdict.refusal);
  for (const std::string& each : groups) {
    if (const std::string why = whyStackProtected(each); !why.empty())
      catalog::refuseProtected("stack " + each, why);
  }
  co_await catalog::requireUnprotected(parts_.restrictions, std::move(verdict.references),
                                       std::move(groups));
}

base::Task<> ServiceAccess::admitPorts(std::vector<labels::PortRequest> ports) const {
  for (const labels::PortRequest& each : ports) {
    if (routeGuards_.publish)
      routeGuards_.publish(each.first, each.last, labels::protocolName(each.protocol));
  }
  const ProtectedPorts held{parts_.restrictions, parts_.nodes, parts_.index, parts_.directory};
  co_await held.requireOpen(std::move(ports));
}

base::Task<> ServiceAccess::admit(const Service& service) const {
  co_await admitPorts(hostPortsOfService(service));
  co_await enforce(check(service), groupsOfService(service));
}

base::Task<> ServiceAccess::admitData(std::string_view spec) const {
  return enforce(allowlist::checkBody(allowlist::Body::data, spec, parts_.restrictions.rules),
                 allowlist::groupsOf(base::textMap(base::parseJson(spec), "Labels")));
}

base::Task<> ServiceAccess::admitTask(const Service& service, const Task& task,
                                      const TaskNode& node) const {
  allowlist::Verdict verdict =
      checkTask(service, task, node, std::bind_front(&ServiceAccess::networkName, this),
                parts_.restrictions.rules);
  // If an admin has protected the service or its stack, what it uses is protected for that reason.
  const std::string id = service.id, stack = known(service).stack;
  if (!verdict.isAllowed()) throw base::ApiError(403, verdict.refusal);
  std::vector<allowlist::Reference> foreign;
  for (allowlist::Reference& each : verdict.references) {
    if (whyProtectedApartFrom_) {
      const std::string own = each.kind == allowlist::Reference::Kind::container ? "" : stack;
      const std::string why = co_await whyProtectedApartFrom_(each, id, own);
      if (why.empty()) continue;
    }
    foreign.push_back(std::move(each));
  }
  co_await catalog::requireUnprotected(parts_.restrictions, std::move(foreign));
}

base::Task<> ServiceAccess::requireUnprotected(std::string serviceId) const {
  const Service* service = parts_.directory.service(serviceId).object;
  if (!service) co_return;
  const std::string subject = "service " + service->asked.name;
  base::Task<> admission = enforce(judge(*service), groupsOfService(*service));
  const base::Status admitted = co_await base::statusOf(std::move(admission));
  if (admitted.code() == 403) catalog::refuseProtected(subject, admitted.why());
  admitted.throwIfFailed();
}

base::Task<> ServiceAccess::requireUnprotected(DataKind kind, std::string id) const {
  const DataObject* object = parts_.directory.data(kind, id).object;
  if (!object) co_return;
  if (const std::string why = whyDataProtected(*object); !why.empty())
    catalog::refuseProtected(std::string(nameOf(kind)) + " " + object->name, why);
  std::vector<std::string> groups = allowlist::groupsOf(object->labels), users;
  for (const Service* each : usersOf(*object)) users.push_back(each->id);
  std::vector<allowlist::Reference> itself(1);
  itself.front().kind = kind == DataKind::secret ? allowlist::Reference::Kind::secret
                                                 : allowlist::Reference::Kind::config;
  itself.front().name = id;
  co_await catalog::requireUnprotected(parts_.restrictions, std::move(itself), std::move(groups));
  // A rotation updates these services, and a rollback needs the object.
  for (const std::string& each : users) co_await requireUnprotected(each);
}

int64_t ServiceAccess::requestedContainers(const Service& service) const {
  const Spec& spec = service.asked;
  uint64_t count = isJob(spec.mode) ? std::min(spec.concurrency, spec.replicas) : spec.replicas;
  if (spec.autoscale) count = std::max<uint64_t>(count, spec.autoscale->max);
  if (isGlobal(spec.mode)) count = parts_.nodes.nodes().size();
  return static_cast<int64_t>(std::min<uint64_t>(count, UINT32_MAX)) * containersPerTask(service);
}

ServiceAccess::Usage ServiceAccess::growth(const Service* before, const Service& after) const {
  return {before ? 0 : 1, requestedContainers(after) - (before ? requestedContainers(*before) : 0),
          std::ssize(after.spec) - (before ? std::ssize(before->spec) : 0), 0, before ? 0 : 1};
}

void ServiceAccess::requireRoom(const Usage& growth) const {
  Usage used{std::ssize(parts_.directory.services()), static_cast<int64_t>(parts_.index.size())};
  parts_.directory.eachTask([&](const Task& task) {
    if (used.containers > 0 && !task.container.empty()) used.containers--;
  });
  for (const auto& each : parts_.directory.services())
    used.containers += requestedContainers(each.second);
  for (const std::string& prefix : dataPrefixes_) {
    parts_.objects.eachObject(prefix, [&](const std::string&, const auto& stored) {
      used.data += std::ssize(stored.value);
    });
  }
  if (growth.objects > 0)
    parts_.objects.eachObject("", [&](const std::string&, const auto&) { used.objects++; });
  const std::string& environment = parts_.restrictions.rules.environment;
  auto check = [&](const std::string& name, int64_t present, int64_t added, uint64_t limit) {
    if (added <= 0 || static_cast<uint64_t>(present + added) <= limit) return;
    throw base::ApiError(403, "this would exceed the limit " + name + "=" + std::to_string(limit) +
                                  " of " + environment +
                                  "; an admin can raise it with \"docker drover env update " +
                                  environment + " --limit " + name + "=N\"");
  };
  const catalog::Limits& limits = parts_.restrictions.limits;
  check("services", used.services, growth.services, limits.services);
  check("networks", std::ssize(parts_.networks.all()), growth.networks, limits.networks);
  check("containers", used.containers, growth.containers, limits.containers);
  check("objects", used.objects, growth.objects, limits.objects);
  check("data", used.data, growth.data, limits.data);
}

}  // namespace services
