#include "proxy/guard/protection_check.h"

#include <algorithm>

#include "access/allowlist/exceptions.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/network_record.h"
#include "cluster/catalog/volume_record.h"
#include "docker/internal_objects.h"
#include "docker/protection.h"
#include "storage/jobs/volume_access.h"
#include "workloads/orchestrator/names/node_name.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/spec_json.h"
#include "workloads/services/spec/task_files.h"

namespace proxy {
namespace {

using DependencyKind = Dependency::Kind;

Finding withNetworks(ContainerVerdicts::Judged container) {
  for (std::string& each : container.networks)
    container.finding.dependencies.push_back({DependencyKind::network, std::move(each)});
  return std::move(container.finding);
}

std::string withoutNode(const cluster::Nodes& nodes, const std::string& name) {
  const std::optional<orchestrator::NodeName> named = orchestrator::parseNodeName(nodes, name);
  return named ? named->name : name;
}

bool writesTo(const cluster::Records& records, const catalog::ContainerIndex::Entry& container,
              const std::string& volume) {
  const cluster::Record* record = records.find(
      container.second.owner, std::string(catalog::containerRecords) + container.first);
  if (!record) return true;
  const rapidjson::Document json = base::parseJson(record->value);
  return std::ranges::any_of(
      base::elements(json, "Mounts"), [&volume](const rapidjson::Value& each) {
        return base::text(each, "Name") == volume && base::isTrue(each, "RW");
      });
}

// Only the references of a spec were checked when a member wrote it.
bool refersToVolume(const allowlist::Verdict& spec, const std::string& name) {
  return std::ranges::any_of(spec.references, [&name](const allowlist::Reference& each) {
    return each.kind == allowlist::Reference::Kind::volume && each.name == name;
  });
}

// The labels of a sidekick name its task, but not its service.
const services::Service* serviceOfTask(const services::ServiceDirectory& directory,
                                       const std::string& task) {
  for (const auto& [id, each] : directory.services()) {
    if (directory.tasksOf(id).contains(task)) return &each;
  }
  return nullptr;
}

bool isEarlierRevisionOfAdmin(const services::Service& service, const std::string& revision) {
  const auto known = std::ranges::find(service.templates, revision, &services::Template::revision);
  return revision != service.revision && (known == service.templates.end() || !known->isRestricted);
}

[[noreturn]] void throwUndecided(const std::string& subject, const catalog::NodeReply& reply) {
  throw base::ApiError(503, "cannot tell whether " + subject + " is protected: node " +
                                reply.node.name + " is not responding: " + reply.why());
}

}  // namespace

ProtectionCheck::ProtectionCheck(catalog::Context& c, ContainerVerdicts& containers,
                                 const overlay::NetworkDirectory& networks,
                                 services::Module& services, const storage::Directory& volumes)
    : c_(c),
      containers_(containers),
      networks_(networks),
      services_(services),
      volumes_(volumes),
      stored_(c, std::bind_front(&ProtectionCheck::isProtectedByRecords, this)) {
  c.restrictions.listeners.emplace_back([this] { ofServices_.clear(); });
  services.directory.onChange([this](const services::ServiceDirectory::Change& change) {
    if (change.service) ofServices_.erase(change.service->id);
  });
  services.access.judgeTasksWith(std::bind_front(&ProtectionCheck::whyProtectedApartFrom, this));
}

base::Task<std::string> ProtectionCheck::whyProtected(allowlist::Reference reference) {
  return whyProtectedApartFrom(std::move(reference), "", "");
}

base::Task<std::string> ProtectionCheck::whyProtectedApartFrom(allowlist::Reference reference,
                                                               std::string serviceId,
                                                               std::string stack) {
  allowlist::Verdict verdict;
  verdict.references.push_back(reference);
  Finding start;
  start.add("", verdict, {});
  if (reference.kind == allowlist::Reference::Kind::container) {
    const std::vector<std::string> ids = co_await containers_.readings(reference.name);
    for (const std::string& each : ids) addEarlierTask(start, each);
  }
  Search search{.ownService = serviceId, .ownStack = stack};
  search.cleared.insert({DependencyKind::service, std::move(serviceId)});
  if (!stack.empty()) {
    for (std::string& each : services_.access.servicesOf(stack))
      search.cleared.insert({DependencyKind::service, std::move(each)});
  }
  search.cleared.insert({DependencyKind::group, std::move(stack)});
  co_return co_await follow(std::move(start), search);
}

base::Task<std::string> ProtectionCheck::whyGroupProtected(std::string name) {
  Dependency group{DependencyKind::group, std::move(name)};
  Search search;
  co_return co_await why(std::move(group), search);
}

base::Task<bool> ProtectionCheck::isProtectedByRecords(Dependency object) {
  Search search{.asksEngines = false};
  const std::string reason = co_await why(std::move(object), search);
  co_return !reason.empty();
}

base::Task<std::map<std::string, bool>> ProtectionCheck::areProtected(
    std::vector<std::string> ids) {
  std::map<std::string, bool> results;
  Search search{.asksEngines = false, .followsMounts = false};
  for (const std::string& id : ids) {
    Dependency object = judgedAs(id);
    try {
      const std::string reason = co_await why(std::move(object), search);
      results[id] = !reason.empty();
    } catch (const base::ApiError& error) {
      c_.log.warn("cannot tell whether a container is protected",
                  {{"container", id}, {"error", error.what()}});
    }
  }
  co_return results;
}

bool ProtectionCheck::isPrivileged(const std::string& id) {
  const services::Service* service = serviceOf(id);
  return service ? !services_.access.refusalOf(*service).empty() : containers_.specIsRefused(id);
}

base::Task<std::string> ProtectionCheck::why(Dependency object, Search& search) {
  return follow({"", {std::move(object)}}, search);
}

base::Task<std::string> ProtectionCheck::why(ContainerVerdicts::Judged container) {
  Search search;
  search.cleared.insert({DependencyKind::containerId, container.id});
  addEarlierTask(container.finding, container.id);
  co_return co_await follow(withNetworks(std::move(container)), search);
}

base::Task<std::string> ProtectionCheck::whyContainer(std::string id) {
  ContainerVerdicts::Judged container = co_await containers_.resolve(std::move(id));
  co_return co_await why(std::move(container));
}

base::Task<std::string> ProtectionCheck::whyNotRemovable(Dependency object) {
  Search search;
  Finding start = co_await examine(std::move(object), search, false);
  co_return co_await follow(std::move(start), search);
}

bool ProtectionCheck::hidesPreviousSpec(const std::string& serviceId) const {
  const services::Service* service = services_.directory.service(serviceId).object;
  return !service || service->previous.empty() ||
         isEarlierRevisionOfAdmin(*service,
                                  services::revisionOf(services::ServiceSpec(service->previous)));
}

bool ProtectionCheck::hidesTask(const std::string& serviceId, const std::string& taskId) const {
  const services::Service* service = services_.directory.service(serviceId).object;
  if (!service) return true;
  const services::ServiceDirectory::Tasks& tasks = services_.directory.tasksOf(serviceId);
  const auto task = tasks.find(taskId);
  return task == tasks.end() || isEarlierRevisionOfAdmin(*service, task->second.revision);
}

// Dependencies form cycles, such as from a container to its project and back.
base::Task<std::string> ProtectionCheck::follow(Finding start, Search& search) {
  if (!start.why.empty()) co_return std::move(start.why);
  std::vector<std::pair<Dependency, std::string>> waiting;  // with the last service on its path
  waiting.reserve(start.dependencies.size());
  for (Dependency& each : start.dependencies) waiting.emplace_back(std::move(each), "");
  std::set<Dependency> seen;
  while (!waiting.empty()) {
    Dependency next = std::move(waiting.back().first);
    std::string through = std::move(waiting.back().second);
    waiting.pop_back();
    if (next.name.empty() || search.cleared.contains(next) || !seen.insert(next).second) continue;
    const services::Service* service = next.kind == DependencyKind::service
                                           ? services_.directory.service(next.name).object
                                           : nullptr;
    const std::string onward = service ? service->asked.name : through;
    Finding found = co_await examine(std::move(next), search, true);
    if (!found.why.empty())
      co_return through.empty() ? found.why
                                : found.why + "; service " + through + " depends on that";
    for (Dependency& each : found.dependencies) waiting.emplace_back(std::move(each), onward);
  }
  search.cleared.merge(seen);
  co_return std::string();
}

base::Task<Finding> ProtectionCheck::examine(Dependency object, const Search& search,
                                             bool honorsExceptions) {
  Finding finding;
  switch (object.kind) {
    case DependencyKind::container: {
      std::vector<std::string> ids = co_await containers_.readings(std::move(object.name));
      for (std::string& each : ids)
        finding.dependencies.push_back({DependencyKind::containerId, std::move(each)});
      break;
    }
    case DependencyKind::containerId: {
      ContainerVerdicts::Judged judged = co_await containers_.byId(std::move(object.name));
      finding = withNetworks(std::move(judged));
      break;
    }
    case DependencyKind::network:
      finding = co_await examineNetwork(withoutNode(c_.nodes, object.name), search.asksEngines,
                                        honorsExceptions);
      break;
    case DependencyKind::volume:
    case DependencyKind::mountedVolume: {
      const std::string name = withoutNode(c_.nodes, object.name);
      if (honorsExceptions && allowlist::hasException(c_.restrictions.rules, "volume=" + name))
        break;
      if (object.kind == DependencyKind::volume)
        finding = co_await examineVolume(name, search.asksEngines);
      if (search.followsMounts) addMounters(finding, name, search);
      break;
    }
    case DependencyKind::service:
      finding = examineService(object.name);
      break;
    case DependencyKind::secret:
    case DependencyKind::config:
      finding = examineData(object, search);
      break;
    case DependencyKind::group:
      finding = examineGroup(object);
      break;
  }
  co_return finding;
}

void ProtectionCheck::addNetwork(Finding& finding, std::string_view inspection,
                                 bool honorsExceptions) const {
  const rapidjson::Document json = base::parseJson(inspection);
  const std::string name(base::text(json, "Name"));
  const std::map<std::string, std::string> labels = base::textMap(json, "Labels");
  if (honorsExceptions && allowlist::hasException(c_.restrictions.rules, "network=" + name)) return;
  if (name == "host") {
    finding.why = "it is the name of the host's network, or the beginning of its ID";
  } else if (auto part = labels.find(std::string(catalog::networkPartLabel));
             part != labels.end()) {
    if (const overlay::Network* whole = networks_.find(part->second))
      addNetwork(finding, overlay::shown(*whole, "{}"), honorsExceptions);
  } else {
    finding.add("network " + name, allowlist::judgeNetwork(inspection, c_.restrictions.rules),
                labels);
  }
}

base::Task<Finding> ProtectionCheck::examineNetwork(std::string name, bool asksEngines,
                                                    bool honorsExceptions) {
  Finding finding;
  if (const std::optional<overlay::Network> local = services::nodeLocalNetwork(name)) {
    if (local->name == "host") addNetwork(finding, R"({"Name":"host"})", honorsExceptions);
    co_return finding;
  }
  bool isOfCluster = false;
  for (const auto& [id, network] : networks_.all()) {
    if (network.name != name && !id.starts_with(name)) continue;
    isOfCluster = isOfCluster || network.name == name || id == name;
    addNetwork(finding, overlay::shown(network, "{}"), honorsExceptions);
  }
  // Engines have no records of their predefined networks, whose IDs a name may be a prefix of.
  const bool mayBePrefix =
      name.size() < 64 && name.find_first_not_of("0123456789abcdef") == name.npos;
  const std::vector<cluster::NodeId> holders =
      c_.objects.holders(docker::ObjectKind::network, name);
  if (holders.empty() && (!asksEngines || (isOfCluster && !mayBePrefix))) co_return finding;

  const auto holds = [&](const cluster::Node& node) {
    return std::ranges::contains(holders, node.id);
  };
  std::vector<cluster::Node> nodes = c_.nodes.nodes();
  std::erase_if(
      nodes, [&](const cluster::Node& each) { return !each.up || (!asksEngines && !holds(each)); });
  base::HttpCall call = base::httpGet("/networks", catalog::listTimeout, catalog::maxAnswer);
  const std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(c_.engine, std::move(nodes), std::move(call));
  for (const catalog::NodeReply& reply : replies) {
    const auto listed = reply.status == 200 ? docker::jsonElements(reply.body) : std::nullopt;
    if (!listed && (mayBePrefix || name.size() == 64 || holds(reply.node) || !reply.node.complete))
      throwUndecided("network " + name, reply);
    for (const std::string_view each : listed.value_or(std::vector<std::string_view>())) {
      const rapidjson::Document json = base::parseJson(each);
      if (base::text(json, "Name") == name || base::text(json, "Id").starts_with(name))
        addNetwork(finding, each, honorsExceptions);
    }
  }
  co_return finding;
}

base::Task<Finding> ProtectionCheck::examineVolume(std::string name, bool asksEngines) {
  Finding finding;
  const std::string subject = "volume " + name;
  if (docker::isInternalName(name)) finding.why = subject + " is drover's own";
  if (const storage::Volume* stored = volumes_.named(name))
    finding.add(subject, storage::judgeDefinition(*stored, c_.restrictions.rules),
                base::textMap(base::parseJson(stored->definition), "Labels"));
  const std::vector<cluster::Node> nodes = c_.nodes.nodes();
  std::vector<catalog::NodeReply> replies(nodes.size());
  if (asksEngines) {
    base::HttpCall call = base::httpGet("/volumes/" + base::encodeQueryValue(name),
                                        catalog::lookupTimeout, catalog::maxAnswer);
    replies = co_await catalog::askAll(c_.engine, nodes, std::move(call));
  }
  const std::string key = std::string(docker::recordsOf(docker::ObjectKind::volume)) + name;
  for (size_t i = 0; i < nodes.size(); i++) {
    if (replies[i].status == 404) continue;
    std::string inspection = replies[i].body;
    if (replies[i].status != 200) {
      // A record says whether there is a device among the options.
      const cluster::Record* record = c_.records.find(nodes[i].id, key);
      if (!record && asksEngines && nodes[i].up && !nodes[i].complete)
        throwUndecided(subject, replies[i]);
      if (!record) continue;
      inspection = record->value;
    }
    finding.add(subject, allowlist::judgeVolume(inspection, c_.restrictions.rules),
                base::textMap(base::parseJson(inspection), "Labels"));
  }
  co_return finding;
}

Finding ProtectionCheck::examineGroup(const Dependency& group) const {
  Finding finding{services_.access.whyStackProtected(group.name)};
  if (finding.why.empty()) finding.why = stored_.whyProtected(group);
  if (!finding.why.empty()) return finding;
  allowlist::Verdict revision = services_.access.judgeStoredStack(group.name);
  finding.why = std::exchange(revision.refusal, {});
  finding.add("", revision, {});
  for (std::string& id : services_.access.servicesOf(group.name))
    finding.dependencies.push_back({DependencyKind::service, std::move(id)});
  addContainers(finding, group);
  return finding;
}

VolumeUsers ProtectionCheck::usersOfVolume(const std::string& name, const Search& search) const {
  const std::set<std::string> groups = groupsOfVolume(name);
  const auto isInProject = [&groups](const std::map<std::string, std::string>& labels) {
    return std::ranges::any_of(allowlist::groupsOf(labels), [&groups](const std::string& each) {
      return groups.contains(each);
    });
  };
  // The name of an anonymous volume has the form of a container's ID.
  VolumeUsers users{.isAnonymous = catalog::isContainerId(name), .hasProject = !groups.empty()};
  std::map<const services::Service*, bool> tasksWrite;  // of the services with such a container
  for (const std::string& id : containers_.containersOf({DependencyKind::volume, name})) {
    const auto* entry = c_.index.find(id).entry;
    if (!entry) continue;
    if (isInProject({entry->second.labels.begin(), entry->second.labels.end()}))
      users.hasContainerInProject = true;
    const bool writes = writesTo(c_.records, *entry, name);
    if (const services::Service* service = serviceOf(id))
      tasksWrite[service] |= writes && entry->second.running;
    else
      users.containers.push_back({id, writes});
  }
  const services::ServiceAccess& access = services_.access;
  for (const auto& [id, each] : services_.directory.services()) {
    const auto tasks = tasksWrite.find(&each);
    const bool hasTask = tasks != tasksWrite.end();
    const services::VolumeUse use = access.useOf(each, name);
    if (!hasTask && use == services::VolumeUse::none) continue;
    VolumeUsers::Service user{id, each.asked.name};
    user.isProtected = !search.cleared.contains({DependencyKind::service, id}) &&
                       !access.whyProtected(each).empty();
    user.isInProject = isInProject(base::textMap(base::parseJson(each.spec), "Labels"));
    user.isConfirmed =
        use != services::VolumeUse::none && (hasTask || refersToVolume(access.judge(each), name));
    user.writes = use == services::VolumeUse::writes;
    user.hasWritingTask = hasTask && tasks->second;
    users.services.push_back(std::move(user));
  }
  return users;
}

void ProtectionCheck::addMounters(Finding& finding, const std::string& name,
                                  const Search& search) const {
  const Dependency volume{DependencyKind::volume, name};
  if (finding.why.empty()) finding.why = stored_.whyProtected(volume);
  VolumeProtectors protectors = protectorsOf(usersOfVolume(name, search));
  if (finding.why.empty() && !protectors.protectedService.empty())
    finding.why = "the protected service " + protectors.protectedService + " mounts it";
  for (std::string& id : protectors.services)
    finding.dependencies.push_back({DependencyKind::service, std::move(id)});
  for (std::string& id : protectors.containers)
    finding.dependencies.push_back({DependencyKind::containerId, std::move(id)});
}

std::set<std::string> ProtectionCheck::groupsOfVolume(const std::string& volume) const {
  const std::string key = std::string(docker::recordsOf(docker::ObjectKind::volume)) + volume;
  std::set<std::string> groups;
  const auto add = [&groups](std::string_view json) {
    for (std::string& each : allowlist::groupsOf(base::textMap(base::parseJson(json), "Labels")))
      groups.insert(std::move(each));
  };
  if (const storage::Volume* stored = volumes_.named(volume)) add(stored->definition);
  for (const cluster::Node& node : c_.nodes.nodes()) {
    if (const cluster::Record* record = c_.records.find(node.id, key)) add(record->value);
  }
  return groups;
}

const services::Service* ProtectionCheck::serviceOf(const std::string& container) const {
  const auto* entry = c_.index.find(container).entry;
  const std::string* id =
      entry ? catalog::findLabel(entry->second.labels, services::label::serviceId) : nullptr;
  const auto& all = services_.directory.services();
  const auto found = id ? all.find(*id) : all.end();
  return found == all.end() ? nullptr : &found->second;
}

// A service stands for its tasks, which saves inspecting each of them.
Dependency ProtectionCheck::judgedAs(std::string container) const {
  if (const services::Service* service = serviceOf(container))
    return {DependencyKind::service, service->id};
  return {DependencyKind::containerId, std::move(container)};
}

// A task keeps its secrets after its service has changed or has been removed. This protects only
// the task, so that it blocks neither the service nor the next deploy of its stack.
void ProtectionCheck::addEarlierTask(Finding& finding, const std::string& container) const {
  const auto* entry = c_.index.find(container).entry;
  if (!entry || !finding.why.empty()) return;
  const catalog::LabelList& labels = entry->second.labels;
  const std::string* taskId = catalog::findLabel(labels, services::label::taskId);
  if (!taskId || taskId->empty()) return;  // an image that was committed from a task has it empty
  const bool wasProtected = catalog::findLabel(labels, docker::protectedTaskLabel) != nullptr;
  const services::Service* service = serviceOf(container);
  if (!service) service = serviceOfTask(services_.directory, *taskId);
  if (!service) {
    // Compose removes the replicas of a scaled container one after the other.
    if (wasProtected || !catalog::findLabel(labels, "com.docker.compose.project"))
      finding.why = "it is a task of a service that has been removed";
    return;
  }
  // A sidekick exists before the container of its task, through which it depends on the service.
  finding.dependencies.push_back({DependencyKind::service, service->id});
  const services::ServiceDirectory::Tasks& tasks = services_.directory.tasksOf(service->id);
  const auto task = tasks.find(*taskId);
  if (task != tasks.end() && task->second.revision == service->revision) return;
  if (wasProtected) finding.why = "its service was protected when this task was created";
  for (const services::Template& each : service->templates) {
    if (task != tasks.end() && each.revision != task->second.revision) continue;
    const rapidjson::Document json = base::parseJson(each.json);
    for (const services::TaskFile& file : services::filesOf(base::child(json, "ContainerSpec")))
      finding.dependencies.push_back(
          {file.kind == "secret" ? DependencyKind::secret : DependencyKind::config, file.object});
  }
}

void ProtectionCheck::addContainers(Finding& finding, const Dependency& object) const {
  for (std::string& id : containers_.containersOf(object)) {
    if (c_.index.find(id).entry) finding.dependencies.push_back(judgedAs(std::move(id)));
  }
}

Finding ProtectionCheck::examineService(const std::string& id) {
  const services::Service* service = services_.directory.service(id).object;
  if (!service) return {};
  Finding finding{services_.access.whyProtected(*service)};
  if (!finding.why.empty()) return finding;
  const auto [known, isNew] = ofServices_.try_emplace(service->id);
  if (isNew) {
    const rapidjson::Document spec = base::parseJson(service->spec);
    const rapidjson::Value& container =
        base::child(base::child(spec, "TaskTemplate"), "ContainerSpec");
    finding.add("", services_.access.judge(*service), base::textMap(spec, "Labels"));
    finding.add("", {}, base::textMap(container, "Labels"));
    known->second = finding.dependencies;
  }
  finding.dependencies = known->second;
  return finding;
}

Finding ProtectionCheck::examineData(const Dependency& object, const Search& search) const {
  const services::DataKind kind = object.kind == DependencyKind::secret
                                      ? services::DataKind::secret
                                      : services::DataKind::config;
  const services::DataObject* data = services_.directory.data(kind, object.name).object;
  if (!data) return {};
  // The credentials of a pool, a zone or an admin's repository amount to an admin's rights.
  const std::string exception = std::string(services::nameOf(kind)) + "=" + data->name;
  if (allowlist::hasException(c_.restrictions.rules, exception) &&
      services_.access.adminUserOf(*data).empty())
    return {};
  Finding finding{services_.access.whyDataProtected(*data, search.ownService, search.ownStack)};
  finding.add("", {}, data->labels);
  for (const services::Service* each : services_.access.usersOf(*data))
    finding.dependencies.push_back({DependencyKind::service, each->id});
  return finding;
}

}  // namespace proxy
