#include "proxy/api/swarm_api.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <set>

#include "base/base64.h"
#include "base/json.h"
#include "cluster/agent/environments.h"
#include "cluster/ca/certificates.h"
#include "cluster/ca/join_token.h"
#include "cluster/ca/unlock_key.h"
#include "docker/filtered_query.h"
#include "docker/merge_json.h"
#include "docker/request_types.h"
#include "labels/node_rules.h"
#include "proxy/api/swarm_addresses.h"
#include "proxy/api/swarm_spec.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "workloads/scheduler/placement_answers.h"
#include "workloads/services/node/departure.h"

namespace proxy {
namespace {

using base::ApiError;
using cluster::Endpoint;
using cluster::NodeView;
using cluster::Status;

std::string availabilityOf(std::string_view given) {
  if (given.empty()) return "active";
  if (given == "active" || given == "pause" || given == "drain") return std::string(given);
  throw ApiError(400, "invalid Availability: \"" + std::string(given) + "\"");
}

// Of an update of the swarm, whose flags are read by strconv.ParseBool.
bool rotates(const docker::Query& query, const std::string& name) {
  static const std::set<std::string> yes = {"1", "t", "T", "TRUE", "true", "True"};
  static const std::set<std::string> no = {"", "0", "f", "F", "FALSE", "false", "False"};
  std::string value = query.value(name);
  if (!yes.contains(value) && !no.contains(value))
    throw ApiError(400, "invalid value for " + name + ": " + value);
  return yes.contains(value);
}

void putVersion(base::JsonWriter& json, uint64_t version, const std::string& created,
                const std::string& updated) {
  json.object("Version").member("Index", version).endObject();
  json.member("CreatedAt", created).member("UpdatedAt", updated);
}

// Returns the JSON of TLSInfo.
std::string tlsInfo(const cluster::ClusterConfig& config) {
  const cluster::IssuerInfo issuer = cluster::issuerInfo(config.authorities.front());
  base::JsonWriter json;
  json.object().member("TrustRoot", config.authorities.front());
  json.member("CertIssuerSubject", base::toBase64(issuer.subject));
  return json.member("CertIssuerPublicKey", base::toBase64(issuer.publicKey)).endObject().text();
}

void putCluster(base::JsonWriter& json, const cluster::Agent& agent, bool isAdmin, bool tokens) {
  const cluster::ClusterConfig& config = agent.config();
  json.member("ID", config.id);
  putVersion(json, config.serial, config.createdAt, config.updatedAt);
  json.raw("Spec", config.options.spec);
  json.raw("TLSInfo", tlsInfo(config));
  json.member("RootRotationInProgress", config.authorities.size() > 1);
  json.members("DefaultAddrPool", config.options.addressPools);
  json.member("SubnetSize", config.options.subnetSize);
  json.member("DataPathPort", config.options.dataPathPort);
  if (std::string waits = agent.rotationWaits(); isAdmin && !waits.empty())
    json.object("Drover").member("RotationWaitsFor", waits).endObject();
  if (!tokens) return;
  // `docker swarm join-token` prints the text as it is.
  const std::string hidden = "HIDDEN-ASK-AN-ADMIN";
  json.object("JoinTokens").member("Worker", isAdmin ? agent.workerToken() : hidden);
  json.member("Manager", isAdmin ? agent.managerToken() : hidden).endObject();
}

// More may be reserved than there is.
uint64_t left(uint64_t all, uint64_t reserved) {
  return all > reserved ? all - reserved : 0;
}

std::string decimal(double number, const char* unit = "") {
  char text[48];
  std::snprintf(text, sizeof text, "%g%s", number, unit);
  return text;
}

// The docker client drops members that it does not know, but shows the engine's labels.
std::map<std::string, std::string> labelledFacts(const NodeView& view) {
  const cluster::NodeRecord& record = view.record;
  uint64_t nanoCpus = record.cpus * 1'000'000'000;
  auto cpus = [](uint64_t nano) { return decimal(static_cast<double>(nano) / 1e9); };
  std::map<std::string, std::string> labels = {
      {"io.drover.containers", std::to_string(record.containers)},
      {"io.drover.running", std::to_string(record.running)},
      {"io.drover.reserved.cpus", cpus(record.reservedNanoCpus)},
      {"io.drover.reserved.memory", std::to_string(record.reservedMemory)},
      {"io.drover.free.cpus", cpus(left(nanoCpus, record.reservedNanoCpus))},
      {"io.drover.free.memory", std::to_string(left(record.memory, record.reservedMemory))}};
  if (view.roundTrip)
    labels["io.drover.round-trip"] =
        decimal(static_cast<double>(view.roundTrip->count()) / 1000, "ms");
  if (!record.lastError.empty()) labels["io.drover.last-error"] = record.lastError;
  return labels;
}

// Empty for one that was never promoted or demoted: it counts as both.
std::string_view roleOf(const NodeView& view) {
  auto role = view.record.labels.find(std::string(labels::roleLabel));
  return role == view.record.labels.end() ? std::string_view() : std::string_view(role->second);
}

void putPlugins(base::JsonWriter& json, const cluster::NodeRecord& record) {
  std::set<std::pair<std::string, std::string>> plugins{{"Network", "overlay"}};
  for (const auto& [type, names] : record.plugins) {
    for (const std::string& name : names) {
      // The record also lists what only the scheduler needs.
      if (type != "Runtime" && name != "none") plugins.emplace(type, name);
    }
  }
  json.list("Plugins");
  for (const auto& [type, name] : plugins)
    json.object().member("Type", type).member("Name", name).endObject();
  json.endList();
}

// What is the same for all nodes of one response.
struct CommonNodeFields {
  explicit CommonNodeFields(const cluster::Agent& agent)
      : tlsInfo(proxy::tlsInfo(agent.config())), leaders(cluster::environmentLeaders(agent)) {}
  std::string tlsInfo;
  std::set<cluster::NodeId> leaders;
};

void putDrain(base::JsonWriter& json, const orchestrator::Draining& draining,
              const NodeView& view) {
  const auto remaining = draining.remaining(view.id);
  if (remaining.empty()) return;
  const auto moving = static_cast<size_t>(
      std::ranges::count_if(remaining, [](const auto& each) { return each.whyItStays.empty(); }));
  json.object("Drain").member("Moving", moving).member("Staying", remaining.size() - moving);
  json.endObject();
}

void putNode(base::JsonWriter& json, const cluster::Agent& agent, const CommonNodeFields& common,
             const NodeView& view, const orchestrator::Draining& draining) {
  const bool isDrained = view.record.availability == "drain";
  std::string message = isDrained ? draining.report(view.id) : std::string();
  const cluster::NodeRecord& record = view.record;
  bool down = view.status == Status::failed || view.status == Status::left;
  json.object().member("ID", view.id.text());
  const std::string& joined = record.joinedAt.empty() ? agent.config().createdAt : record.joinedAt;
  putVersion(json, view.version, joined, joined);
  json.object("Spec").object("Labels");
  for (const auto& [key, value] : record.labels)
    if (key != labels::roleLabel) json.member(key, value);
  bool isWorker = roleOf(view) == "worker";
  json.endObject().member("Role", isWorker ? "worker" : "manager");
  json.member("Availability", record.availability);
  json.endObject();

  json.object("Description").member("Hostname", view.name);
  json.object("Platform").member("Architecture", record.architecture).member("OS", record.os);
  json.endObject();
  json.object("Resources").member("NanoCPUs", record.cpus * 1'000'000'000);
  json.member("MemoryBytes", record.memory).endObject();
  json.object("Engine").member("EngineVersion", record.engineVersion).object("Labels");
  for (const auto& [key, value] : record.engineLabels) json.member(key, value);
  for (const auto& [key, value] : labelledFacts(view)) json.member(key, value);
  json.endObject();
  putPlugins(json, record);
  json.endObject();
  json.raw("TLSInfo", common.tlsInfo);
  json.endObject();

  json.object("Status").member("State", down                 ? "down"
                                        : view.isUnreachable ? "disconnected"
                                                             : "ready");
  if (view.isUnreachable)
    message = "it accepts no connections at " + view.api.text() +
              "; allow that port in its firewall, or run \"docker drover node set-address\" on it";
  if (!record.lastError.empty()) message = record.lastError;
  if (view.status == Status::left) message = "it left the cluster";
  if (view.status == Status::failed) message = "it is not responding";
  if (!message.empty()) json.member("Message", message);
  json.member("Addr", view.api.host()).endObject();
  if (!isWorker) {
    json.object("ManagerStatus");
    if (common.leaders.contains(view.id)) json.member("Leader", true);
    json.member("Reachability", down || view.isUnreachable ? "unreachable" : "reachable");
    json.member("Addr", view.api.text()).endObject();
  }

  // What Docker has no words for.
  json.object("Drover").member("DroverVersion", record.droverVersion);
  json.member("Kernel", record.kernel).member("OperatingSystem", record.operatingSystem);
  json.member("StorageDriver", record.storageDriver).member("EngineID", record.engineId);
  json.member("Containers", record.containers).member("Running", record.running);
  json.member("ReservedNanoCPUs", record.reservedNanoCpus);
  json.member("ReservedMemory", record.reservedMemory);
  json.member("FreeNanoCPUs", left(record.cpus * 1'000'000'000, record.reservedNanoCpus));
  json.member("FreeMemory", left(record.memory, record.reservedMemory));
  if (view.roundTrip) json.member("RoundTripMicroseconds", view.roundTrip->count());
  if (isDrained) putDrain(json, draining, view);
  json.member("LastError", record.lastError).endObject();
  json.endObject();
}

// Which of the filters of `docker node ls` the node passes.
bool passes(const docker::FilteredQuery& query, const NodeView& view) {
  auto any = [&query](std::string_view filter, auto fits) {
    std::vector<std::string> values = query.values(filter);
    return values.empty() || std::any_of(values.begin(), values.end(), fits);
  };
  auto labelled = [&view](const std::string& wanted) {
    size_t equals = wanted.find('=');
    auto found = view.record.labels.find(wanted.substr(0, equals));
    if (found == view.record.labels.end()) return false;
    return equals == std::string::npos || found->second == wanted.substr(equals + 1);
  };
  return any("id", [&](const std::string& id) { return view.id.text().starts_with(id); }) &&
         any("name", [&](const std::string& name) { return view.name.starts_with(name); }) &&
         any("role",
             [&](const std::string& role) {
               return role == (roleOf(view) == "worker" ? "worker" : "manager");
             }) &&
         any("membership", [](const std::string& state) { return state == "accepted"; }) &&
         any("label", labelled) && any("node.label", labelled);
}

}  // namespace

base::Task<> SwarmApi::answer(Exchange& exchange, RouteMatch match, When when, Action action) {
  bool isIn = parts_.agent.clustered() || isWaiting();
  bool isOurs = when == When::always || (isIn && (parts_.shown || when == When::member));
  if (!isOurs) {
    co_await parts_.local.passThrough(exchange, match);
    co_return;
  }
  Call call{match, "", exchange.principal.isAdmin()};
  call.body = co_await readBody(exchange, parts_.maxBody);
  bool isForLocked = action == &SwarmApi::unlock || action == &SwarmApi::leave;
  if (!parts_.agent.isLocked() || !isForLocked) parts_.agent.refuseWhileWaiting();
  Reply reply;
  try {
    reply = co_await (this->*action)(std::move(call));
  } catch (const base::StreamError& broken) {
    throw ApiError(503, broken.what());  // with another node
  }
  co_await sendJson(exchange, reply.status, parts_.local.commonHeaders(), reply.body);
}

// An engine in swarm mode would answer what is ours to answer, and moves containers itself.
base::Task<> SwarmApi::refuseSwarmEngine() {
  base::HttpReply info =
      co_await parts_.engine.call(base::httpGet("/info", catalog::listTimeout, parts_.maxBody));
  rapidjson::Document json = base::parseJson(info.body);
  const rapidjson::Value* swarm = base::member(json, "Swarm");
  std::string_view state = swarm ? base::text(*swarm, "LocalNodeState") : "";
  if (!state.empty() && state != "inactive")
    throw ApiError(503, "this host's Docker Engine is in swarm mode (" + std::string(state) +
                            "), which drover replaces; run \"docker -H " + parts_.engine.url() +
                            " swarm leave --force\" first");
}

base::Task<SwarmApi::Reply> SwarmApi::init(Call call) {
  rapidjson::Document json = base::parseJson(understoodObject(call.body, docker::swarmInitType));
  if (parts_.agent.clustered() && base::isTrue(json, "ForceNewCluster"))
    throw ApiError(400,
                   "--force-new-cluster is not supported; to restore quorum, remove the lost "
                   "nodes with \"docker node rm --force\"");
  if (parts_.agent.clustered())
    throw ApiError(503,
                   "This node is already part of a swarm. Use \"docker swarm leave\" to "
                   "leave this swarm and join another one.");
  cluster::NodeAddresses place = placeOf(std::string(base::text(json, "ListenAddr")),
                                         std::string(base::text(json, "AdvertiseAddr")), true);
  place.dataPath = dataPathAddressOf(base::text(json, "DataPathAddr"));
  std::string availability = availabilityOf(base::text(json, "Availability"));
  cluster::ClusterOptions options = clusterOptionsOf(json);
  co_await refuseSwarmEngine();
  cluster::NodeId id = parts_.agent.init(place, std::move(options), availability);
  Reply reply;
  reply.body = "\"" + std::string(id.text()) + "\"\n";
  co_return reply;
}

base::Task<SwarmApi::Reply> SwarmApi::join(Call call) {
  rapidjson::Document json = base::parseJson(understoodObject(call.body, docker::swarmJoinType));
  cluster::NodeAddresses place = placeOf(std::string(base::text(json, "ListenAddr")),
                                         std::string(base::text(json, "AdvertiseAddr")), false);
  place.dataPath = dataPathAddressOf(base::text(json, "DataPathAddr"));
  std::string availability = availabilityOf(base::text(json, "Availability"));
  std::vector<std::string> remotes = base::texts(json, "RemoteAddrs");
  std::string token(base::text(json, "JoinToken"));
  co_await refuseSwarmEngine();
  co_await parts_.agent.join(place, std::move(remotes), std::move(token), std::move(availability));
  co_return Reply();
}

base::Task<> SwarmApi::join(std::string listen, std::string advertise,
                            std::vector<std::string> remotes, std::string token) {
  cluster::NodeAddresses place = placeOf(listen, advertise, false);
  co_await refuseSwarmEngine();
  co_await parts_.agent.join(place, std::move(remotes), std::move(token), "active");
}

base::Task<SwarmApi::Reply> SwarmApi::update(Call call) {
  rapidjson::Document spec = base::parseJson(understoodObject(call.body, docker::swarmSpecType));
  rapidjson::Document present = base::parseJson(parts_.agent.config().options.spec);
  auto force = [](const rapidjson::Value& json) {
    const rapidjson::Value* ca = base::member(json, "CAConfig");
    return ca ? base::number(*ca, "ForceRotate") : 0;
  };
  bool rotate = force(spec) != force(present);
  if (rotate && parts_.agent.config().authorities.size() > 1)
    throw ApiError(503, "a CA rotation is already in progress");
  std::string merged = mergedSpec(spec, parts_.agent.config().options.spec);
  bool worker = rotates(docker::parseQuery(call.match.query), "rotateWorkerToken");
  bool manager = rotates(docker::parseQuery(call.match.query), "rotateManagerToken");
  bool unlockKey = rotates(docker::parseQuery(call.match.query), "rotateManagerUnlockKey");
  parts_.agent.changeConfig([&](cluster::ClusterConfig& config) {
    config.options.spec = merged;
    if (worker) config.workerSecret = cluster::makeTokenSecret().reveal();
    if (manager) config.managerSecret = cluster::makeTokenSecret().reveal();
    if (unlockKey) config.unlockKey.clear();  // another one is drawn
  });
  if (rotate) parts_.agent.rotateAuthority();
  co_return Reply();
}

base::Task<SwarmApi::Reply> SwarmApi::leave(Call call) {
  bool isForced = docker::parseQuery(call.match.query).flag("force");
  if (parts_.agent.isLocked() && !isForced)
    throw ApiError(503,
                   "Swarm is encrypted and locked. Please unlock it first or use `--force` to "
                   "ignore this message.");
  bool last = parts_.agent.nodes().size() == 1;
  if (last && !isForced)
    throw ApiError(503,
                   "You are attempting to leave the swarm on its last node. Leaving erases all "
                   "current state of the swarm. Use `--force` to ignore this message.");
  co_await parts_.agent.leave();
  co_await services::removeTasksAndNetworks(catalog::NodeClient(parts_.local), parts_.log);
  co_return Reply();
}

base::Task<SwarmApi::Reply> SwarmApi::inspect(Call call) {
  base::JsonWriter json;
  json.object();
  putCluster(json, parts_.agent, call.isAdmin, true);
  co_return Reply{200, json.endObject().text()};
}

base::Task<SwarmApi::Reply> SwarmApi::unlockKey(Call) {
  const std::string& key = parts_.agent.config().unlockKey;
  base::JsonWriter json;
  json.object().member("UnlockKey", key.empty() ? "" : cluster::unlockKeyText(key));
  co_return Reply{200, json.endObject().text()};
}

// ---- nodes

base::Task<SwarmApi::Reply> SwarmApi::nodeList(Call call) {
  std::optional<docker::FilteredQuery> parsed = docker::parseFilteredQuery(call.match.query);
  if (!parsed) throw ApiError(400, "invalid filters");
  for (const docker::ListFilter& filter : parsed->filters) {
    static const std::set<std::string> known = {"id",         "name",  "role",
                                                "membership", "label", "node.label"};
    if (!known.contains(filter.name)) throw ApiError(400, "invalid filter '" + filter.name + "'");
  }
  base::JsonWriter json;
  json.list();
  const CommonNodeFields common(parts_.agent);
  for (const NodeView& view : nodesFor(call).nodeViews()) {
    if (passes(*parsed, view)) putNode(json, parts_.agent, common, view, parts_.draining);
  }
  co_return Reply{200, json.endList().text()};
}

base::Task<SwarmApi::Reply> SwarmApi::inspectNode(Call call) {
  NodeView view = findNode(call);
  base::JsonWriter json;
  putNode(json, parts_.agent, CommonNodeFields(parts_.agent), view, parts_.draining);
  co_return Reply{200, json.text()};
}

base::Task<SwarmApi::Reply> SwarmApi::removeNode(Call call) {
  const NodeView view = findNode(call);
  const bool isForced = docker::parseQuery(call.match.query).flag("force");
  if (!isForced) {
    const std::string why = co_await moves_.whyNeeded(view);
    if (!why.empty()) throw ApiError(409, why);
  }
  parts_.agent.removeNode(view.id, isForced);
  co_return Reply();
}

const cluster::Nodes& SwarmApi::nodesFor(const Call& call) const {
  return call.isAdmin ? parts_.agent : parts_.nodes;
}

// By id, then name, then a prefix of one id; "self" is this one.
NodeView SwarmApi::findNode(const Call& call) const {
  const std::string_view object = call.match.object;
  std::vector<NodeView> views = nodesFor(call).nodeViews();
  std::vector<NodeView> named, prefixed;
  for (NodeView& view : views) {
    if (view.id.text() == object || (object == "self" && view.self)) return view;
    if (view.name == object) named.push_back(view);
    if (view.id.text().starts_with(object)) prefixed.push_back(view);
  }
  for (std::vector<NodeView>* found : {&named, &prefixed}) {
    if (found->size() == 1) return found->front();
    if (found->size() > 1)
      throw ApiError(400, "node " + std::string(object) + " is ambiguous (" +
                              std::to_string(found->size()) + " matches found)");
  }
  throw ApiError(404, "node " + std::string(object) + " not found");
}

base::Task<SwarmApi::Reply> SwarmApi::updateNode(Call call) {
  NodeView view = findNode(call);
  rapidjson::Document spec = base::parseJson(understoodObject(call.body, docker::nodeSpecType));
  std::string_view role = base::text(spec, "Role");
  if (!role.empty() && role != "manager" && role != "worker")
    throw ApiError(400, "invalid Role: \"" + std::string(role) + "\"");
  std::string availability = availabilityOf(base::text(spec, "Availability"));
  std::map<std::string, std::string> labels;
  const rapidjson::Value* given = base::member(spec, "Labels");
  if (given && given->IsObject()) {
    for (const auto& each : given->GetObject()) {
      if (each.value.IsString()) labels.emplace(base::asText(each.name), base::asText(each.value));
    }
  }
  // What the node has already stays, whoever let it in.
  for (const auto& [key, value] : labels) {
    auto present = view.record.labels.find(key);
    if (present != view.record.labels.end() && present->second == value) continue;
    std::optional<labels::Problem> problem = labels::problemOfNodeLabel(key, value);
    if (problem) throw ApiError(400, problem->message());
  }
  // It says where tasks may be; every node answers as a manager all the same.
  std::string_view before = roleOf(view);
  if (role == "worker" || !before.empty())
    labels[std::string(labels::roleLabel)] = role.empty() ? before : role;
  if (cluster::environmentOf(labels) == cluster::environmentOf(view.record.labels)) {
    co_await parts_.agent.updateNode(view.id, std::move(availability), std::move(labels));
    co_return Reply();
  }
  if (!call.isAdmin)
    throw ApiError(403,
                   "Labels[io.drover.environment]: only admins may move a node to another "
                   "environment; keep the label as it is");
  co_await moves_.move(std::move(view), std::move(availability), std::move(labels));
  co_return Reply();
}

base::Task<SwarmApi::Reply> SwarmApi::unlock(Call call) {
  if (!parts_.agent.isLocked()) throw ApiError(409, "swarm is not locked");
  rapidjson::Document json = base::parseJson(understoodObject(call.body, docker::swarmUnlockType));
  std::optional<std::string> key = cluster::parseUnlockKey(base::text(json, "UnlockKey"));
  if (!key) throw ApiError(400, "invalid key string");
  parts_.agent.unlock(*key);
  co_return Reply();
}

// ---- info

base::Task<> SwarmApi::hostInfo(Exchange& exchange, RouteMatch match) {
  if (!isWaiting() && !parts_.agent.clustered()) {
    co_await parts_.local.passThrough(exchange, match);
    co_return;
  }
  std::string target(exchange.request().target());
  base::HttpReply reply =
      co_await parts_.engine.call(base::httpGet(target, catalog::listTimeout, parts_.maxBody));
  std::optional<docker::JsonObject> info = docker::JsonObject::parse(reply.body);
  std::string body = reply.body;
  if (reply.status == 200 && info) {
    info->set("Swarm", infoSection(exchange.principal.isAdmin()));
    std::string warning = "WARNING: " + parts_.agent.waitsForStore();
    if (parts_.agent.clustered()) {
      warning += cluster::whyOutside(parts_.agent);
    } else if (!parts_.agent.isLocked()) {
      warning += "; this host runs standalone until its state directory is writable";
    }
    body = scheduler::withWarnings(info->text(), {warning});
  }
  co_await sendAnswer(exchange, reply.status, reply.head, body);
}

std::string SwarmApi::infoSection(bool isAdmin) const {
  base::JsonWriter json;
  json.object();
  if (isWaiting() && parts_.shown) {
    json.member("NodeID", "").member("NodeAddr", "");
    json.member("LocalNodeState", parts_.agent.isLocked() ? "locked" : "pending");
    json.member("ControlAvailable", false).member("Error", parts_.agent.waitsForStore());
    return json.endObject().text();
  }
  if (!parts_.agent.clustered() || !parts_.shown) {
    json.member("NodeID", "").member("NodeAddr", "").member("LocalNodeState", "inactive");
    json.member("ControlAvailable", false).member("Error", "");
    return json.endObject().text();
  }
  std::vector<NodeView> views = parts_.nodes.nodeViews();
  std::erase_if(views, [](const NodeView& view) { return view.status == Status::left; });
  for (const NodeView& view : views) {
    if (!view.self) continue;
    json.member("NodeID", view.id.text()).member("NodeAddr", view.api.host());
  }
  json.member("LocalNodeState", "active").member("ControlAvailable", true);
  json.member("Error", parts_.agent.error()).list("RemoteManagers");
  for (const NodeView& view : views) {
    json.object().member("NodeID", view.id.text()).member("Addr", view.api.text()).endObject();
  }
  json.endList().member("Nodes", views.size()).member("Managers", views.size());
  json.object("Cluster");
  putCluster(json, parts_.agent, isAdmin, false);
  return json.endObject().endObject().text();
}

}  // namespace proxy
