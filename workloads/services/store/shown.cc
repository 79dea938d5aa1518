#include "workloads/services/store/shown.h"

#include <algorithm>
#include <ctime>

#include "base/api_error.h"
#include "base/json.h"
#include "base/rfc3339.h"
#include "docker/merge_json.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

using Labels = std::map<std::string, std::string>;

constexpr std::string_view taskMessages[] = {"pending task scheduling",
                                             "scheduler assigned task to node",
                                             "preparing",
                                             "prepared",
                                             "starting",
                                             "started",
                                             "finished",
                                             "shutdown",
                                             "started",
                                             "preparing"};

std::string_view nameOf(Mode mode) {
  switch (mode) {
    case Mode::global:
      return "global";
    case Mode::replicatedJob:
      return "replicated-job";
    case Mode::globalJob:
      return "global-job";
    default:
      return "replicated";
  }
}

// Of what has ended nothing more is wanted.
std::string_view desiredOf(const Task& task, const Service* service) {
  constexpr std::string_view names[] = {"ready", "running", "shutdown", "remove"};
  bool isOfJob = service && isJob(service->asked.mode);
  if (isOfJob && task.desired == Desired::running) return "complete";
  if (isOver(task.state) && isWanted(task)) return "shutdown";
  return names[static_cast<size_t>(task.desired)];
}

void writePorts(base::JsonWriter& json, const std::vector<ServicePort>& ports) {
  json.list("Ports");
  for (const ServicePort& each : ports) {
    json.object().member("Protocol", each.protocol).member("TargetPort", each.target);
    if (each.published) json.member("PublishedPort", each.published);
    json.member("PublishMode", each.onHost ? "host" : "ingress").endObject();
  }
  json.endList();
}

void writeVirtualIps(base::JsonWriter& json, const Service& service,
                     const overlay::NetworkDirectory& networks) {
  struct VirtualIp {
    std::string_view network;
    overlay::Subnet address;
  };
  std::vector<VirtualIp> all;
  for (const ServiceNetwork& each : service.asked.networks) {
    const overlay::Network* network = networks.find(each.target);
    if (!network) continue;
    auto given = network->virtualIps.find(service.id);
    if (given != network->virtualIps.end())
      all.push_back({network->id, {given->second, network->pools.front().subnet.prefix}});
  }
  if (all.empty()) return;
  json.list("VirtualIPs");
  for (const VirtualIp& each : all)
    json.object().member("NetworkID", each.network).member("Addr", each.address.text()).endObject();
  json.endList();
}

void writeEndpoint(base::JsonWriter& json, const Service& service,
                   const overlay::NetworkDirectory* networks) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const rapidjson::Value* asked = base::member(spec, "EndpointSpec");
  json.object("Endpoint").key("Spec");
  // Swarm mode fills it in when it allocates a port or a virtual IP.
  bool isAllocated =
      !service.ports.empty() || (service.asked.hasVirtualIps && !service.asked.networks.empty());
  if (isAllocated && asked && asked->IsObject()) {
    json.value(*asked);
  } else {
    json.object().endObject();
  }
  if (!service.ports.empty()) writePorts(json, service.ports);
  if (networks) writeVirtualIps(json, service, *networks);
  json.endObject();
}

void writeStatus(base::JsonWriter& json, const UpdateStatus& status) {
  if (status.state == UpdateStatus::State::none) return;
  json.object("UpdateStatus").member("State", services::nameOf(status.state));
  json.member("StartedAt", base::rfc3339(status.started));
  if (status.completed.count()) json.member("CompletedAt", base::rfc3339(status.completed));
  json.member("Message", status.message).endObject();
}

Labels labelsOf(const Service& service) {
  Labels labels;
  const rapidjson::Document spec = base::parseJson(service.spec);
  const rapidjson::Value* given = base::member(spec, "Labels");
  if (!given || !given->IsObject()) return labels;
  for (const auto& each : given->GetObject()) {
    if (each.value.IsString()) labels.emplace(base::asText(each.name), base::asText(each.value));
  }
  return labels;
}

// One of the values of the filter, if it is there.
template <class Fits>
bool any(const docker::FilteredQuery& query, std::string_view filter, Fits fits) {
  std::vector<std::string> values = query.values(filter);
  return values.empty() || std::any_of(values.begin(), values.end(), fits);
}

// All of them, as dockerd has it.
bool areLabelled(const docker::FilteredQuery& query, const Labels& labels) {
  std::vector<std::string> values = query.values("label");
  return std::all_of(values.begin(), values.end(), [&](const std::string& wanted) {
    size_t equals = wanted.find('=');
    auto found = labels.find(wanted.substr(0, equals));
    return found != labels.end() &&
           (equals == wanted.npos || found->second == wanted.substr(equals + 1));
  });
}

auto beginning(std::string_view text) {
  return [text](const std::string& wanted) { return text.starts_with(wanted); };
}

}  // namespace

std::string shown(const Service& service, const ShownService& how) {
  base::JsonWriter json;
  json.object().member("ID", service.id);
  json.object("Version").member("Index", service.index).endObject();
  json.member("CreatedAt", service.created).member("UpdatedAt", service.updated);
  json.raw("Spec",
           how.withDefaults ? specWithDefaults(ServiceSpec(service.spec)).text() : service.spec);
  if (!service.previous.empty()) json.raw("PreviousSpec", service.previous);
  writeEndpoint(json, service, how.networks);
  writeStatus(json, service.status);
  if (how.progress) {
    json.object("ServiceStatus").member("RunningTasks", how.progress->running);
    json.member("DesiredTasks", how.progress->desired);
    json.member("CompletedTasks", how.progress->completed).endObject();
  }
  if (isJob(service.asked.mode)) {
    json.object("JobStatus").object("JobIteration").member("Index", service.iteration).endObject();
    json.member("LastExecution", service.executed).endObject();
  }
  return json.endObject().text();
}

std::string shown(const Task& task, const Service* service,
                  const std::vector<Attachment>& attachments, uint64_t pid) {
  bool isOfJob = service && isJob(service->asked.mode);
  base::JsonWriter json;
  json.object().member("ID", task.id);
  // Clients merely compare it.
  json.object("Version").member("Index", task.changed.count() / 1'000'000).endObject();
  json.member("CreatedAt", base::rfc3339(task.created));
  json.member("UpdatedAt", base::rfc3339(task.changed)).object("Labels").endObject();
  // Clients take a ContainerSpec for granted.
  rapidjson::Document template_ = service ? base::parseJson(service->templateOf(task.revision))
                                          : base::parseJson(R"({"ContainerSpec":{"Image":)" +
                                                            docker::jsonString(task.image) + "}}");
  if (template_.IsObject()) template_.RemoveMember("Runtime");
  json.member("Spec", template_).member("ServiceID", task.service);
  // Swarm mode counts the slots of a job from 0, and the CLI waits for that one: it is our last.
  if (task.slot && !(isOfJob && task.slot == service->asked.replicas))
    json.member("Slot", task.slot);
  if (!task.node.empty()) json.member("NodeID", task.node);
  json.object("Status").member("Timestamp", base::rfc3339(task.changed));
  json.member("State", services::nameOf(task.state));
  json.member("Message", taskMessages[static_cast<size_t>(task.state)]);
  if (!task.error.empty()) {
    json.member("Err", task.error);
  } else if (!task.warning.empty()) {
    json.member("Err", task.warning);
  }
  if (!task.container.empty()) {
    json.object("ContainerStatus").member("ContainerID", task.container).member("PID", pid);
    json.member("ExitCode", task.exitCode).endObject();
  }
  json.object("PortStatus").endObject().endObject();
  json.member("DesiredState", desiredOf(task, service));
  if (isOfJob) {
    json.object("JobIteration");
    if (task.iteration) json.member("Index", task.iteration);
    json.endObject();
  }
  if (!attachments.empty()) {
    json.list("NetworksAttachments");
    for (const Attachment& each : attachments) {
      json.object().object("Network").member("ID", each.id);
      json.object("Version").member("Index", 1).endObject();
      json.object("Spec").member("Name", each.name);
      json.object("DriverConfiguration").member("Name", "overlay").endObject();
      json.member("Scope", "swarm").endObject();
      json.object("DriverState").member("Name", "overlay").endObject().endObject();
      json.members("Addresses", each.addresses).endObject();
    }
    json.endList();
  }
  return json.endObject().text();
}

void checkFilters(const docker::FilteredQuery& query,
                  std::initializer_list<std::string_view> known) {
  for (const docker::ListFilter& each : query.filters) {
    if (std::find(known.begin(), known.end(), each.name) == known.end())
      throw base::ApiError(400, "invalid filter '" + each.name + "'");
  }
}

bool passes(const docker::FilteredQuery& query, const Service& service) {
  return any(query, "id", beginning(service.id)) &&
         any(query, "name", beginning(service.asked.name)) &&
         any(query, "mode",
             [&](const std::string& mode) { return mode == nameOf(service.asked.mode); }) &&
         any(query, "runtime", [](const std::string& runtime) { return runtime == "container"; }) &&
         (query.values("label").empty() || areLabelled(query, labelsOf(service)));
}

bool passes(const docker::FilteredQuery& query, const Task& task, const Service* service,
            const IdOf& idOf) {
  std::string name = service ? services::nameOf(task, service->asked.name) : task.id;
  auto isWantedSo = [&](const std::string& wanted) { return wanted == desiredOf(task, service); };
  auto isUpToDate = [&](const std::string& wanted) {
    bool is = service && task.revision == service->revision && task.iteration == service->iteration;
    return wanted != "true" || is;
  };
  return any(query, "id", beginning(task.id)) && any(query, "name", beginning(name)) &&
         any(query, "service", [&](auto& each) { return idOf("service", each) == task.service; }) &&
         any(query, "node", [&](auto& each) { return idOf("node", each) == task.node; }) &&
         any(query, "desired-state", isWantedSo) && any(query, "_up-to-date", isUpToDate) &&
         any(query, "runtime", [](const std::string& runtime) { return runtime == "container"; }) &&
         (query.values("label").empty() || (service && areLabelled(query, labelsOf(*service))));
}

bool passes(const docker::FilteredQuery& query, std::string_view id, std::string_view name,
            const Labels& labels) {
  return any(query, "id", beginning(id)) && any(query, "name", beginning(name)) &&
         any(query, "names", [&](const std::string& each) { return each == name; }) &&
         areLabelled(query, labels);
}

}  // namespace services
