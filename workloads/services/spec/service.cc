#include "workloads/services/spec/service.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/digest.h"
#include "labels/keys.h"
#include "labels/text.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

constexpr std::array<std::string_view, 7> statusNames{"",
                                                      "updating",
                                                      "paused",
                                                      "completed",
                                                      "rollback_started",
                                                      "rollback_paused",
                                                      "rollback_completed"};
constexpr size_t maxTemplates = 10, maxTemplateBytes = 256 * 1024;

std::string memberText(const rapidjson::Value& json, const char* name) {
  const rapidjson::Value* found = base::member(json, name);
  return found && found->IsObject() ? textOf(*found) : std::string();
}

Instant momentIn(const rapidjson::Value& json, const char* name) {
  return Instant(static_cast<int64_t>(base::number(json, name) & INT64_MAX));
}

UpdateStatus readStatus(const rapidjson::Value& json) {
  UpdateStatus status;
  auto named = std::find(statusNames.begin(), statusNames.end(), base::text(json, "State"));
  if (named == statusNames.end()) return status;
  status.state = static_cast<UpdateStatus::State>(named - statusNames.begin());
  status.started = momentIn(json, "Started");
  status.completed = momentIn(json, "Completed");
  status.message = base::text(json, "Message");
  status.places = base::number(json, "Places");
  return status;
}

void writePort(base::JsonWriter& json, const ServicePort& port) {
  json.object().member("Protocol", port.protocol).member("Target", port.target);
  json.member("Published", port.published).member("OnHost", port.onHost).endObject();
}

std::optional<ServicePort> readKeptPort(const rapidjson::Value& json) {
  uint64_t target = base::number(json, "Target"), published = base::number(json, "Published");
  if (target == 0 || target > UINT16_MAX || published > UINT16_MAX) return std::nullopt;
  return ServicePort{std::string(base::text(json, "Protocol")), static_cast<uint16_t>(target),
                     static_cast<uint16_t>(published), base::isTrue(json, "OnHost")};
}

}  // namespace

std::string_view nameOf(UpdateStatus::State state) {
  return statusNames[static_cast<size_t>(state)];
}

std::string_view Service::templateOf(std::string_view of) const {
  auto known = std::find_if(templates.begin(), templates.end(),
                            [&](const Template& each) { return each.revision == of; });
  if (known == templates.end()) known = templates.begin();
  return known == templates.end() ? std::string_view("{}") : std::string_view(known->json);
}

std::map<std::string, std::string> routeLabelsOf(const std::string& spec) {
  const rapidjson::Document json = base::parseJson(spec);
  const rapidjson::Value& container = part(part(json, "TaskTemplate"), "ContainerSpec");
  std::map<std::string, std::string> found;
  const auto add = [&found](const char* prefix, const rapidjson::Value& owner) {
    for (const auto& [key, value] : base::textMap(owner, "Labels")) {
      const labels::Target target = labels::targetOf(labels::lowered(key));
      if (target == labels::Target::route || key == sidekicksLabel || key == "io.drover.protected")
        found[prefix + key] = value;
    }
  };
  add("service ", json);
  add("container ", container);
  for (const std::string& each : base::texts(container, "Env")) {
    if (each.starts_with("VIRTUAL_")) found.emplace(each, "");
  }
  return found;
}

namespace {

std::string routeDigestOf(const std::string& spec) {
  return base::sha256(
      base::JsonWriter().object().members("Labels", routeLabelsOf(spec)).endObject().text());
}

}  // namespace

bool Service::hasMemberRoutes() const {
  return hasMemberEdits && (adoptedRoutes.empty() || adoptedRoutes != routeDigestOf(spec));
}

void Service::adoptRoutes() {
  if (hasMemberEdits) adoptedRoutes = routeDigestOf(spec);
}

bool Service::isRestricted(std::string_view of) const {
  const auto known = std::ranges::find(templates, of, &Template::revision);
  return !templates.empty() && (known == templates.end() ? templates.front() : *known).isRestricted;
}

void setSpec(Service& service, const ServiceSpec& spec) {
  // A rollback returns to the outgoing template, and must find out that a member wrote it.
  const auto outgoing = std::ranges::find(service.templates, service.revision, &Template::revision);
  if (outgoing != service.templates.end() && outgoing->isRestricted)
    std::rotate(service.templates.begin(), outgoing, outgoing + 1);
  service.spec = spec.text();
  service.isCompleted = false;
  service.asked = readSpec(spec);
  service.revision = revisionOf(spec);
  std::string own = memberText(spec.json, "TaskTemplate");
  const auto known = std::ranges::find(service.templates, service.revision, &Template::revision);
  const bool isRestricted = known != service.templates.end() && known->isRestricted;
  std::erase_if(service.templates,
                [&](const Template& each) { return each.revision == service.revision; });
  service.templates.insert(service.templates.begin(),
                           {service.revision, std::move(own), isRestricted});
  size_t bytes = 0, kept = 0;
  for (const Template& each : service.templates) {
    bytes += each.json.size();
    const bool mustStay = kept == 0 || (kept == 1 && each.isRestricted);
    if (!mustStay && (bytes > maxTemplateBytes || kept == maxTemplates)) break;
    kept++;
  }
  service.templates.resize(kept);
}

void keepPorts(Service& service) {
  std::vector<ServicePort> before = std::exchange(service.ports, service.asked.ports);
  for (ServicePort& port : service.ports) {
    if (port.published != 0 || port.onHost) continue;
    for (const ServicePort& each : before) {
      bool isIt = each.protocol == port.protocol && each.target == port.target && !each.onHost;
      if (isIt) port.published = each.published;
    }
  }
}

std::string encode(const Service& service) {
  base::JsonWriter json;
  json.object().raw("Spec", service.spec);
  if (!service.previous.empty()) json.raw("Previous", service.previous);
  json.member("Created", service.created).member("Updated", service.updated);
  json.member("Written", service.written);
  const UpdateStatus& status = service.status;
  if (status.state != UpdateStatus::State::none) {
    json.object("Status").member("State", nameOf(status.state));
    json.member("Started", status.started.count()).member("Completed", status.completed.count());
    json.member("Message", status.message).member("Places", status.places).endObject();
  }
  json.member("Iteration", service.iteration).member("Executed", service.executed);
  if (service.hasUnfinishedStep) json.member("UnfinishedStep", true);
  if (service.isCompleted) json.member("TasksCompleted", true);
  if (const ScheduledRun& run = service.run; !run.id.empty()) {
    json.object("Run").member("ID", run.id).member("Scheduled", run.scheduledAt);
    json.member("Started", run.startedAt).member("Active", run.isActive);
    json.member("Placed", run.placedSlots).member("PlacedAt", run.placedAt).endObject();
  }
  json.member("Auth", service.auth).member("PreviousAuth", service.previousAuth);
  if (service.isRestricted(service.revision)) json.member("Restricted", true);
  if (service.hasMemberEdits != service.isRestricted(service.revision))
    json.member("MemberRoutes", service.hasMemberEdits);
  if (!service.adoptedRoutes.empty()) json.member("AdoptedRoutes", service.adoptedRoutes);
  json.list("Ports");
  for (const ServicePort& each : service.ports) writePort(json, each);
  json.endList().list("Templates");
  // The first is the spec's own.
  for (size_t i = 1; i < service.templates.size(); i++) {
    json.object().member("Revision", service.templates[i].revision);
    if (service.templates[i].isRestricted) json.member("Restricted", true);
    json.raw("Template", service.templates[i].json).endObject();
  }
  return json.endList().endObject().text();
}

std::optional<Service> decodeService(std::string_view id, uint64_t index, std::string_view value) {
  const rapidjson::Document json = base::parseJson(value);
  const rapidjson::Value &spec = base::child(json, "Spec"),
                         &previous = base::child(json, "Previous");
  if (!spec.IsObject() || id.empty()) return std::nullopt;
  Service service;
  service.id = id;
  service.index = index;
  if (previous.IsObject()) service.previous = specWithMode(ServiceSpec(previous)).text();
  service.created = base::text(json, "Created");
  service.updated = base::text(json, "Updated");
  service.written = base::number(json, "Written");
  if (const rapidjson::Value* status = base::member(json, "Status"))
    service.status = readStatus(*status);
  service.iteration = base::number(json, "Iteration");
  service.executed = base::text(json, "Executed");
  service.hasUnfinishedStep = base::isTrue(json, "UnfinishedStep");
  service.auth = base::text(json, "Auth");
  service.previousAuth = base::text(json, "PreviousAuth");
  if (const rapidjson::Value* ports = base::member(json, "Ports"); ports && ports->IsArray()) {
    for (const rapidjson::Value& each : ports->GetArray()) {
      if (std::optional<ServicePort> port = readKeptPort(each)) service.ports.push_back(*port);
    }
  }
  const rapidjson::Value* templates = base::member(json, "Templates");
  if (templates && templates->IsArray()) {
    for (const rapidjson::Value& each : templates->GetArray())
      service.templates.push_back({std::string(base::text(each, "Revision")),
                                   memberText(each, "Template"), base::isTrue(each, "Restricted")});
  }
  setSpec(service, specWithMode(ServiceSpec(spec)));
  service.templates.front().isRestricted = base::isTrue(json, "Restricted");
  service.hasMemberEdits =
      base::isTrue(json, base::member(json, "MemberRoutes") ? "MemberRoutes" : "Restricted");
  service.adoptedRoutes = base::text(json, "AdoptedRoutes");
  service.isCompleted = base::isTrue(json, "TasksCompleted");
  const rapidjson::Value& run = base::child(json, "Run");
  service.run = {std::string(base::text(run, "ID")),
                 static_cast<int64_t>(base::number(run, "Scheduled") & UINT32_MAX),
                 static_cast<int64_t>(base::number(run, "Started") & UINT32_MAX),
                 base::isTrue(run, "Active"),
                 base::number(run, "Placed"),
                 static_cast<int64_t>(base::number(run, "PlacedAt"))};
  return service;
}

}  // namespace services
