#include "cluster/catalog/container_record.h"

#include <algorithm>

#include "base/json.h"
#include "cluster/catalog/container_names.h"
#include "cluster/catalog/record_text.h"
#include "cluster/catalog/retiring_name.h"
#include "docker/asked_image.h"
#include "docker/merge_json.h"

namespace catalog {
namespace {

using base::member;
using base::text;
using rapidjson::Value;

constexpr const char* ours = "Drover";
constexpr const char* reservation = "Reservation";
// Of one container; an engine's own entry does not come near.
constexpr size_t maxParts = 4096;

// "/web"; "/other/alias" is a link's name for it.
void takeNames(ContainerFacts& facts, const Value& entry) {
  for (const std::string& name : base::texts(entry, "Names")) {
    if (!name.starts_with('/')) continue;
    bool isLink = name.find('/', 1) != std::string::npos;
    std::vector<std::string>& names = isLink ? facts.links : facts.names;
    if (names.size() < maxParts) names.push_back(name.substr(1));
  }
  for (std::string& name : facts.names) {
    std::optional<std::string> own = parseStartingName(name, text(entry, "Id"));
    if (!own) continue;
    name = std::move(*own);
    facts.hasStartingName = true;
  }
}

// The requests in these labels can hold passwords. Any container can read the facts from the
// metadata service, and any affinity can match them.
LabelList withoutRequests(LabelList labels) {
  for (auto& [key, value] : labels) {
    if (key == "io.drover.host-config" || key == "io.drover.task.sidekicks") value = "{}";
  }
  return labels;
}

LabelList labelsOf(const Value& entry) {
  LabelList labels;
  const Value* given = member(entry, "Labels");
  if (!given || !given->IsObject()) return labels;
  for (const auto& each : given->GetObject()) {
    if (each.value.IsString() && labels.size() < maxParts)
      labels.emplace_back(base::asText(each.name), base::asText(each.value));
  }
  std::sort(labels.begin(), labels.end());
  return labels;
}

std::vector<HostPort> publishedPorts(const Value& entry) {
  std::vector<HostPort> ports;
  const Value* given = member(entry, "Ports");
  if (!given || !given->IsArray()) return ports;
  for (const Value& each : given->GetArray()) {
    uint64_t port = base::number(each, "PublicPort");
    if (port == 0 || port > 65535 || ports.size() == maxParts) continue;
    ports.push_back({std::string(text(each, "IP")), static_cast<uint16_t>(port),
                     std::string(text(each, "Type")),
                     static_cast<uint16_t>(base::number(each, "PrivatePort"))});
  }
  return ports;
}

void takeMounts(ContainerFacts& facts, const Value& entry) {
  const Value* mounts = member(entry, "Mounts");
  if (!mounts || !mounts->IsArray()) return;
  for (const Value& each : mounts->GetArray()) {
    std::string_view type = text(each, "Type");
    std::string_view name = text(each, type == "volume" ? "Name" : "Source");
    std::vector<std::string>& all = type == "volume" ? facts.volumes : facts.binds;
    bool counts = (type == "volume" || type == "bind") && !name.empty();
    if (counts && all.size() < maxParts) all.emplace_back(name);
  }
}

void takeEndpoints(ContainerFacts& facts, const Value& entry) {
  const Value* settings = member(entry, "NetworkSettings");
  const Value* networks = settings ? member(*settings, "Networks") : nullptr;
  if (!networks || !networks->IsObject()) return;
  for (const auto& each : networks->GetObject()) {
    const Value* asked = member(each.value, "IPAMConfig");
    Endpoint endpoint;
    if (asked) endpoint.address = text(*asked, "IPv4Address");
    if (asked) endpoint.addressV6 = text(*asked, "IPv6Address");
    bool isFixed = !endpoint.address.empty() || !endpoint.addressV6.empty();
    std::string_view drawn = text(each.value, "IPAddress");
    if (!isFixed && !drawn.empty() && facts.drawnAddresses.size() < maxParts)
      facts.drawnAddresses.emplace_back(drawn);
    if (!isFixed || facts.endpoints.size() == maxParts) continue;
    endpoint.network = base::asText(each.name);
    endpoint.mac = text(each.value, "MacAddress");
    facts.endpoints.push_back(std::move(endpoint));
  }
}

void takeOwnNames(ContainerFacts& facts, std::string_view own) {
  ContainerNames names = decodeContainerNames(own);
  facts.hostname = std::move(names.hostname);
  facts.nameServers = std::move(names.nameServers);
  facts.linked = std::move(names.links);
  for (Endpoint& each : facts.endpoints) {
    auto aliases = names.aliases.find(each.network);
    if (aliases != names.aliases.end()) each.aliases = std::move(aliases->second);
  }
}

}  // namespace

const std::string* findLabel(const LabelList& labels, std::string_view key) {
  auto found =
      std::lower_bound(labels.begin(), labels.end(), key,
                       [](const auto& each, std::string_view k) { return each.first < k; });
  return found != labels.end() && found->first == key ? &found->second : nullptr;
}

std::string containerRecord(std::string_view entry, std::string own, std::string_view health) {
  std::string record(entry);
  bool object = record.size() > 2 && record.ends_with('}');
  if (!health.empty())
    own = joined(std::move(own), "{\"Health\":" + docker::jsonString(health) + "}");
  if (own.empty() || !object) return record;
  record.pop_back();
  record.append(",\"").append(ours).append("\":").append(own).append("}");
  return record;
}

std::string pendingRecord(std::string_view id, const std::string& name, const ContainerFacts& asked,
                          const std::string& token) {
  base::JsonWriter entry;
  entry.object().member("Id", id).member("Image", asked.image).member("State", "created");
  if (!name.empty()) entry.members("Names", {"/" + name});
  if (!token.empty()) entry.member(reservation, token);
  entry.object("Labels");
  for (const auto& [key, value] : asked.labels) entry.member(key, value);
  entry.endObject().endObject();
  return containerRecord(entry.text(), encode(asked.reserves));
}

std::string reservationOf(std::string_view pendingRecord) {
  return std::string(text(base::parseJson(pendingRecord), reservation));
}

std::string pendingId(const cluster::NodeId& owner, std::string_view number) {
  return std::string(pendingRecords).append(owner.text()).append("/").append(number);
}

std::optional<PendingFacts> pendingFacts(const cluster::NodeId& owner, std::string_view number,
                                         std::string_view record) {
  std::optional<ContainerFacts> container = containerFacts(pendingId(owner, number), record);
  if (!container) return std::nullopt;
  return PendingFacts{std::move(*container), reservationOf(record)};
}

std::optional<ContainerFacts> containerFacts(std::string_view id, std::string_view record) {
  rapidjson::Document entry = base::parseJson(record);
  if (id.empty() || text(entry, "Id") != id) return std::nullopt;
  ContainerFacts facts;
  takeNames(facts, entry);
  facts.created = static_cast<int64_t>(base::number(entry, "Created"));
  facts.image = text(entry, "Image");
  facts.imageId = text(entry, "ImageID");
  facts.labels = withoutRequests(labelsOf(entry));
  const std::string* asked = findLabel(facts.labels, docker::askedImageLabel);
  const bool isPinned =
      facts.image.starts_with("sha256:") || facts.image.find("@sha256:") != std::string::npos;
  if (asked && !asked->empty() && isPinned) facts.image = *asked;
  takeMounts(facts, entry);
  takeEndpoints(facts, entry);
  std::string_view state = text(entry, "State");
  facts.state = state;
  facts.running = state == "running" || state == "paused" || state == "restarting";
  if (std::optional<docker::JsonObject> object = docker::JsonObject::parse(record)) {
    std::string_view own = object->find(ours);
    if (state != "dead") facts.reserves = decodeResourceRequest(own);
    if (facts.endpoints.empty()) {
      facts.drawnAddresses.clear();
    } else {
      takeOwnNames(facts, own);
    }
  }
  if (const Value* own = member(entry, ours)) {
    facts.health = text(*own, "Health");
    facts.restarts = base::number(*own, "RestartCount");
  }
  if (facts.running) facts.ports = publishedPorts(entry);
  // Before its first run, and between two of one that restarts, the engine shows none; of what is
  // on the host's network it never does.
  const Value* host = member(entry, "HostConfig");
  facts.isOnHostNetwork = facts.running && host && text(*host, "NetworkMode") == "host";
  bool isUnseen = facts.isOnHostNetwork || state == "restarting" || state == "created";
  if (isUnseen && facts.ports.empty()) facts.ports = facts.reserves.ports;
  return facts;
}

ContainerFacts requestedFacts(const docker::CreateRequest& request) {
  ContainerFacts facts;
  facts.image = request.image();
  facts.labels = withoutRequests(request.labels());
  if (facts.labels.size() > maxParts) facts.labels.resize(maxParts);
  std::sort(facts.labels.begin(), facts.labels.end());
  facts.state = "created";
  facts.reserves = reservesOf(request);
  return facts;
}

std::string listedContainer(std::string_view record) {
  std::optional<docker::JsonObject> object = docker::JsonObject::parse(record);
  if (!object || object->find(ours).empty()) return std::string(record);
  std::string entry = "{";
  for (const docker::JsonMember& each : object->members()) {
    if (each.name == ours) continue;
    if (entry.size() > 1) entry.push_back(',');
    entry.append("\"").append(each.name).append("\":").append(each.value);
  }
  return entry + "}";
}

}  // namespace catalog
