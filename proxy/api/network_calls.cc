#include "proxy/api/network_calls.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/api_error.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/fan_out.h"
#include "cluster/catalog/network_record.h"
#include "cluster/catalog/object_filters.h"
#include "docker/heads.h"
#include "docker/query.h"
#include "docker/request_types.h"
#include "labels/protected_label.h"
#include "overlay/model/endpoint_config.h"
#include "overlay/model/network_request.h"
#include "overlay/model/network_status.h"
#include "proxy/api/compose_client.h"
#include "proxy/api/network_namesakes.h"
#include "proxy/api/network_prune.h"
#include "proxy/api/removal_rights.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "proxy/merge/merge_lists.h"
#include "proxy/merge/merge_usage.h"
#include "storage/jobs/stopped_containers.h"
#include "workloads/orchestrator/names/node_name.h"
#include "workloads/orchestrator/names/reserved_names.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/rpc_error.h"
#include "workloads/services/spec/sidekicks.h"

namespace proxy {
namespace {

// A driver may have to ask for a network elsewhere, and to connect a container takes its time.
constexpr base::milliseconds changeTimeout(60'000);

constexpr base::milliseconds tasksLeaveWithin(60'000), lookForTasksEvery(50);

// The API versions that added EnableIPv4 to a create request and Status to an inspection.
constexpr std::string_view ipv4OptionSince = "1.48", networkStatusSince = "1.52";

// The label that makes networks of several nodes one.
constexpr std::string_view clusterNetworkLabel = "io.drover.network";

constexpr std::string_view noOverlay =
    "overlay networks (driver overlay, scope swarm) require the setting overlay_networks; enable "
    "it, or use the bridge driver for containers on a single node";
constexpr std::string_view unsupportedOverlay =
    "cannot create the overlay network: it requires a name without a node prefix, the overlay or "
    "bridge driver, the default IPAM driver and at most one valid subnet per address family, and "
    "does not support --config-from, --config-only or the label io.drover.network.scope=local";

// Whether it asks for what only engines in swarm mode make, which those of a cluster are not.
bool isOfSwarmMode(std::string_view body) {
  const base::GoReading reading = base::readAsGo(body, docker::networkCreateType);
  const rapidjson::Document network = base::parseJson(reading.text);
  const rapidjson::Value* ingress = base::member(network, "Ingress");
  return base::text(network, "Driver") == "overlay" || base::text(network, "Scope") == "swarm" ||
         (ingress && ingress->IsTrue());
}

// By the filters of a prune: label, label! and until, which is for engines.
bool isPruned(const overlay::Network& network, const docker::FilteredQuery& query) {
  if (!query.values("until").empty()) return false;
  std::vector<docker::ListFilter> wanted, unwanted;
  for (const docker::ListFilter& each : query.filters) {
    if (each.name == "label") wanted.push_back(each);
    for (const std::string& value :
         each.name == "label!" ? each.values : std::vector<std::string>())
      unwanted.push_back({"label", "", {value}});
  }
  std::string entry = overlay::shown(network, "{}");
  auto matches = [&](const std::vector<docker::ListFilter>& filters) {
    return catalog::matchesHeld(docker::ObjectKind::network, entry, filters, false);
  };
  return matches(wanted) && std::none_of(unwanted.begin(), unwanted.end(),
                                         [&](const auto& each) { return matches({each}); });
}

// The id of one that is on this network, be it without a task; empty if there is none. That of a
// template follows its container, and does not count.
std::string serviceOn(const std::string& network, const services::ServiceDirectory& directory) {
  for (const auto& [id, service] : directory.services()) {
    for (const services::ServiceNetwork& each : service.asked.networks) {
      if (each.target == network && service.asked.madeOf.empty()) return id;
    }
  }
  return {};
}

// An engine takes a network for unused while its containers wait to be started.
std::set<std::string> nodesWithPreparedTasks(const services::ServiceDirectory& directory) {
  std::set<std::string> nodes;
  for (const auto& [id, service] : directory.services()) {
    for (const auto& [taskId, task] : directory.tasksOf(id)) {
      if (!service.asked.networks.empty() && isLive(task) && task.state <= services::State::ready &&
          task.state != services::State::pending)
        nodes.insert(task.node);
    }
  }
  return nodes;
}

}  // namespace

const overlay::Network* NetworkCalls::find(std::string_view object) const {
  return parts_.here.directory().find(base::decodePath(object).value_or(""));
}

// Without the scope swarm, the names host and bridge mean the engine's own networks.
std::optional<overlay::Network> NetworkCalls::findSwarmNetwork(std::string_view object,
                                                               std::string_view scope) const {
  if (!scope.empty() && scope != "swarm") return std::nullopt;
  std::string reference = base::decodePath(object).value_or("");
  std::optional<overlay::Network> local = services::nodeLocalNetwork(reference);
  if (local && (scope == "swarm" || reference == local->id)) return local;
  return parts_.swarmNetworks.findIngress(reference);
}

// ---- all of them

base::Task<> NetworkCalls::list(Exchange& exchange, RouteMatch match) {
  std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(match.query);
  AllNodes::Options options;
  options.listed = docker::ObjectKind::network;
  return parts_.all.answer(exchange, match, options, [this, query](const auto& answers) {
    std::string engines = mergeNetworks(answers, clusterNetworkLabel);
    return query ? withOurs(engines, *query) : engines;
  });
}

// Engines' networks but for their parts of ours, and ours in their place.
std::string NetworkCalls::withOurs(const std::string& engines, docker::FilteredQuery query) const {
  const overlay::NetworkDirectory::All& ours = parts_.here.directory().all();
  std::optional<overlay::Network> ingress = parts_.swarmNetworks.ingress();
  if (ours.empty() && !ingress) return engines;
  std::vector<std::string> shown;
  std::set<std::string, std::less<>> names;
  const bool isOfSomeNodes = !docker::takeNodeFilter(query).empty();
  std::string dangling = query.lastValue("dangling");
  query.erase("dangling");
  auto add = [&](const overlay::Network& network) {
    std::string entry = overlay::shown(network, network.scope == "swarm" ? "null" : "{}");
    bool isUnused = dangling == "true" || dangling == "1";
    bool isIn = catalog::matchesHeld(docker::ObjectKind::network, entry, query.filters, false) &&
                (dangling.empty() || isUnused != isUsed(network));
    if (!isIn) return;
    shown.push_back(std::move(entry));
    if (!isOfSomeNodes && !network.ingress) names.insert(network.name);
  };
  for (const auto& [id, network] : ours) add(network);
  if (ingress) add(*ingress);
  std::vector<std::string_view> all =
      docker::jsonElements(engines).value_or(std::vector<std::string_view>());
  // Compose rejects a name that is listed twice.
  std::erase_if(all, [&](std::string_view each) {
    return each.find(catalog::networkPartLabel) != each.npos ||
           names.contains(base::text(base::parseJson(each), "Name"));
  });
  all.insert(all.end(), shown.begin(), shown.end());
  return docker::jsonList(all) + "\n";
}

// By a container that runs, wherever.
bool NetworkCalls::isUsed(const overlay::Network& network) const {
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      if (!entry->second.running) continue;
      const std::vector<catalog::Endpoint>& endpoints = entry->second.endpoints;
      if (std::any_of(endpoints.begin(), endpoints.end(),
                      [&](const auto& each) { return each.network == network.name; }))
        return true;
    }
  }
  return false;
}

// Of ours those that no container runs on; then engines remove theirs. What they have removed of
// their parts of ours they make again when it is needed, and no client hears of it.
base::Task<> NetworkCalls::prune(Exchange& exchange, RouteMatch match) {
  std::optional<docker::FilteredQuery> query = docker::parseFilteredQuery(match.query);
  std::vector<std::string> unused, removed;
  const bool isLeftToEngines =
      exchange.principal.isAdmin() && !storage::mayHaveStoppedContainers(parts_.storage);
  if (!isLeftToEngines)
    removed = co_await pruneUnprotectedNetworks(exchange, parts_, parts_.storage,
                                                std::string(match.query),
                                                nodesWithPreparedTasks(parts_.services));
  for (const auto& [id, network] : parts_.here.directory().all()) {
    bool isMeant = query && isPruned(network, *query) && !isUsed(network) &&
                   serviceOn(id, parts_.services).empty();
    if (isMeant) unused.push_back(id);
  }
  for (const std::string& id : unused) {
    const overlay::Network* network = parts_.here.directory().find(id);
    const std::string name = network ? network->name : std::string();
    const bool isAllowed = co_await mayRemove(exchange, parts_.restrictions,
                                              allowlist::Reference::Kind::network, name);
    if (!isAllowed || storage::willUseNetwork(parts_.storage, name, id)) continue;
    base::Status refusal = co_await parts_.networks.remove(id);
    if (refusal.ok()) removed.push_back(docker::jsonString(name));
  }
  if (!isLeftToEngines) {
    const std::string body = withPruned(R"({"NetworksDeleted":null})", std::move(removed));
    co_return co_await sendJson(exchange, 200, parts_.local.commonHeaders(), body);
  }
  AllNodes::Options options;
  options.walksDisk = true;
  options.skippedNodes = nodesWithPreparedTasks(parts_.services);
  AllNodes::Merge merge = [this, removed](const auto& answers) {
    return withPruned(mergePrune(answers, "networks"), removed);
  };
  co_await parts_.all.answer(exchange, match, options, std::move(merge));
}

// The engines' answer with these names (JSON), and without those of ours that are still there.
std::string NetworkCalls::withPruned(const std::string& engines,
                                     std::vector<std::string> names) const {
  std::optional<docker::JsonObject> answer = docker::JsonObject::parse(engines);
  if (!answer || (names.empty() && parts_.here.directory().all().empty())) return engines;
  for (std::string_view each : docker::jsonElements(answer->find("NetworksDeleted"))
                                   .value_or(std::vector<std::string_view>())) {
    bool isOurs = parts_.here.directory().findLately(docker::insideQuotes(each).value_or(""));
    if (!isOurs) names.emplace_back(each);
  }
  std::string all = names.empty() ? "null" : docker::jsonList({names.begin(), names.end()});
  answer->set("NetworksDeleted", std::move(all));
  return answer->text() + "\n";
}

// ---- one

base::Task<> NetworkCalls::create(Exchange& exchange, RouteMatch match) {
  std::string body = co_await readBody(exchange, parts_.maxBody);
  std::optional<overlay::Network> asked;
  const base::Head& head = exchange.request();
  std::string request = base::readAsGo(body, docker::networkCreateType).text;
  const std::string wanted = orchestrator::requestedName(request).value_or("");
  const std::optional<orchestrator::NodeName> onNode =
      orchestrator::parseNodeName(parts_.nodes, wanted);
  orchestrator::checkUnreserved(onNode ? onNode->name : wanted).throwIfFailed();
  if (std::string error = labels::protectedLabelError(base::parseJson(request)); !error.empty())
    throw base::ApiError(400, error);
  // The right to create a network does not include that of removing one.
  if (isFromCompose(head) && exchange.principal.isAdmin() && !find(wanted)) {
    const std::optional<cluster::Node> node = co_await removeKeptNetwork(parts_, request);
    if (node) {
      const std::string name = node->name + "/" + wanted;
      co_await createOfEngine(exchange, match, orchestrator::withText(request, "Name", name),
                              std::string());
      co_return;
    }
  }
  if (parts_.span && isSaidToBeJson(head, body) && hasSoundParameters(head))
    asked = overlay::askedNetwork(request);
  if (!asked || orchestrator::parseNodeName(parts_.nodes, asked->name)) {
    co_await createOfEngine(exchange, match, std::move(body), std::string());
    co_return;
  }
  if (parts_.local.isBefore(match.version, ipv4OptionSince)) asked->ipv4 = true;
  if (std::string why = overlay::whyNotSpanning(*asked); !why.empty()) {
    if (asked->scope == "swarm")
      throw base::ApiError(
          400, asked->ipv4 ? "network " + asked->name + " cannot be an overlay network: " + why
                           : "IPv4 cannot be disabled in a Swarm scoped network");
    std::string warning = "network " + asked->name +
                          " exists on this node only, and its containers run here, because " + why;
    co_await createOfEngine(exchange, match, std::move(body), std::move(warning));
    co_return;
  }
  if (asked->ingress) {
    std::string id = co_await parts_.swarmNetworks.createIngress(std::move(request));
    std::string warning =
        "published ports use drover's routing mesh regardless of this network's options";
    co_await sendCreated(exchange, std::move(id), std::move(warning));
    co_return;
  }
  overlay::NetworkService::Created created = co_await parts_.networks.create(std::move(*asked));
  if (!created.refusal.ok()) {
    co_await sendRefusal(exchange, parts_.local.commonHeaders(), std::move(created.refusal));
    co_return;
  }
  co_await sendCreated(exchange, std::move(created.id), std::move(created.warning));
}

base::Task<> NetworkCalls::sendCreated(Exchange& exchange, std::string id, std::string warning) {
  base::JsonWriter json;
  json.object().member("Id", id).member("Warning", warning).endObject();
  std::string answer = json.text() + "\n";
  co_await sendJson(exchange, 201, parts_.local.commonHeaders(), answer);
}

// On our engine, unless its name says otherwise.
base::Task<> NetworkCalls::createOfEngine(Exchange& exchange, RouteMatch match, std::string body,
                                          std::string warning) {
  // The engine rejects a predefined name in its own words, whatever the driver is.
  if (isOfSwarmMode(body) &&
      !overlay::isPredefined(orchestrator::requestedName(body).value_or(""))) {
    std::string why(parts_.span ? unsupportedOverlay : noOverlay);
    co_await sendError(exchange, 501, parts_.local.commonHeaders(), std::move(why), false);
    co_return;
  }
  const std::string request = base::readAsGo(body, docker::networkCreateType).text;
  if (const std::string label =
          overlay::policyLabelIn(base::textMap(base::parseJson(request), "Labels"));
      !label.empty()) {
    const std::string why = parts_.here.whyNoPolicy(label);
    throw base::ApiError(
        400, why.empty() ? overlay::policyRefusal(label, "this would be no overlay network") : why);
  }
  std::optional<orchestrator::NodeName> named =
      orchestrator::parseNodeName(parts_.nodes, orchestrator::requestedName(body).value_or(""));
  std::optional<cluster::Node> node = parts_.locator.node(parts_.nodes.self());
  if (named) {
    body = orchestrator::withText(body, "Name", named->name);
    node = std::move(named->node);
  }
  base::HttpCall call =
      passedOn(exchange.request(), std::move(body), changeTimeout, parts_.maxBody);
  exchange.upstream = parts_.nodeClient.clientFor(*node).name();
  catalog::NodeReply reply = co_await parts_.nodeClient.change(std::move(*node), std::move(call),
                                                               match.route().effect, std::string());
  reply.throwFault();
  std::optional<docker::JsonObject> created = docker::JsonObject::parse(reply.body);
  if (reply.status == 201 && created && !warning.empty()) {
    // The docker CLI does not print the warning of this response.
    parts_.log.info("network created on this node only", {{"reason", warning}});
    created->set("Warning", docker::jsonString(warning));
    reply.body = created->text();
  }
  co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
}

base::Task<> NetworkCalls::inspect(Exchange& exchange, RouteMatch match) {
  const overlay::Network* found = find(match.object);
  std::string scope = docker::parseQuery(match.query).value("scope");
  if (std::optional<overlay::Network> predefined = findSwarmNetwork(match.object, scope);
      predefined && !found) {
    std::string shown = overlay::shown(*predefined, "null") + "\n";
    co_await sendJson(exchange, 200, parts_.local.commonHeaders(), shown);
    co_return;
  }
  if (!found) {
    co_await parts_.objects.network(exchange, match);
    co_return;
  }
  // Services can use every cluster network, and the CLI looks those up with scope=swarm.
  if (!scope.empty() && scope != found->scope && scope != "swarm")
    throw base::ApiError(404,
                         "network " + base::decodePath(match.object).value_or("") + " not found");
  overlay::Network network = *found;
  Members members = co_await membersOf(network);
  std::string shown = overlay::shown(network, members.containers, members.peers);
  if (!parts_.local.isBefore(match.version, networkStatusSince)) {
    std::optional<docker::JsonObject> inspection = docker::JsonObject::parse(shown);
    inspection->set("Status", overlay::networkStatus(network, addressesOn(network)));
    shown = inspection->text();
  }
  shown += "\n";
  co_await sendJson(exchange, 200, parts_.local.commonHeaders(), shown);
}

std::set<overlay::Address> NetworkCalls::addressesOn(const overlay::Network& network) const {
  std::set<overlay::Address> addresses;
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      for (const catalog::Endpoint& endpoint : entry->second.endpoints) {
        if (endpoint.network != network.name) continue;
        for (const std::string* text : {&endpoint.address, &endpoint.addressV6}) {
          if (std::optional<overlay::Address> address = overlay::Address::parse(*text))
            addresses.insert(*address);
        }
      }
    }
  }
  return addresses;
}

// As the engines tell that have a part of it, all together.
base::Task<NetworkCalls::Members> NetworkCalls::membersOf(const overlay::Network& network) {
  std::string target = "/networks/" + base::encodeQueryValue(network.name);
  std::vector<cluster::Node> nodes = parts_.nodes.nodes();
  base::HttpCall call = base::httpGet(std::move(target), catalog::lookupTimeout, parts_.maxBody);
  std::vector<catalog::NodeReply> replies =
      co_await catalog::askAll(parts_.nodeClient.engine(), std::move(nodes), std::move(call));
  std::string all = "{";
  base::JsonWriter peers;
  peers.list();
  for (const catalog::NodeReply& each : replies) {
    if (each.status != 200 || !overlay::isPartOf(each.body, network.id)) continue;
    peers.object().member("Name", each.node.name).member("IP", each.node.address).endObject();
    std::optional<docker::JsonObject> part = docker::JsonObject::parse(each.body);
    std::string_view containers = part->find("Containers");
    if (containers.size() <= 2 || containers.front() != '{') continue;
    all.append(all.size() > 1 ? "," : "").append(containers.substr(1, containers.size() - 2));
  }
  Members members{all + "}", peers.endList().text()};
  co_return members;
}

base::Task<> NetworkCalls::remove(Exchange& exchange, RouteMatch match) {
  const overlay::Network* network = find(match.object);
  if (std::optional<overlay::Network> predefined = findSwarmNetwork(match.object, "");
      predefined && !network) {
    if (!predefined->ingress)
      throw base::ApiError(403,
                           predefined->name + " is a pre-defined network and cannot be removed");
    co_await parts_.swarmNetworks.removeIngress();
    co_await sendJson(exchange, 204, parts_.local.commonHeaders(), "");
    co_return;
  }
  if (!network) {
    const std::string object = base::decodePath(match.object).value_or("");
    bool isKept = isFromCompose(exchange.request());
    if (isKept) isKept = co_await hasNamesake(parts_, object);
    if (isKept) {
      parts_.log.info("kept a project's network, because another node has one of its name",
                      {{"network", object}});
      co_await sendJson(exchange, 204, parts_.local.commonHeaders(), "");
      co_return;
    }
    co_await parts_.objects.network(exchange, match);
    co_return;
  }
  size_t named = parts_.here.directory().countOf(network->name);
  if (named > 1 && base::decodePath(match.object) == network->name) {
    base::Status ambiguous{400, "network " + network->name + " is ambiguous (" +
                                    std::to_string(named) + " matches found based on name)"};
    co_await sendRefusal(exchange, parts_.local.commonHeaders(), std::move(ambiguous));
    co_return;
  }
  std::string id = network->id;
  co_await untilTasksLeft(id);
  if (std::string user = serviceOn(id, parts_.services); !user.empty())
    services::refuse(400, "FailedPrecondition", "network " + id + " is in use by service " + user);
  base::Status refusal = co_await parts_.networks.remove(std::move(id));
  if (!refusal.ok()) {
    co_await sendRefusal(exchange, parts_.local.commonHeaders(), std::move(refusal));
  } else {
    co_await sendJson(exchange, 204, parts_.local.commonHeaders(), "");
  }
}

// `docker stack rm` removes services, and then at once their networks, on which tasks are that are
// still being stopped.
base::Task<> NetworkCalls::untilTasksLeft(std::string id) {
  base::Time until = parts_.loop.now() + tasksLeaveWithin;
  for (;;) {
    const overlay::Network* network = parts_.here.directory().find(id);
    if (!network || !hasLeavingTask(*network) || parts_.loop.now() >= until) co_return;
    co_await base::sleepFor(parts_.loop, lookForTasksEvery);
  }
}

bool NetworkCalls::hasLeavingTask(const overlay::Network& network) const {
  // It is about to follow its task, its service or its template, which is gone.
  auto isLeaving = [this](const catalog::ContainerFacts& facts) {
    if (const std::string* main = catalog::findLabel(facts.labels, services::sidekickOfLabel))
      return !parts_.index.find(*main).entry;
    const std::string* id = catalog::findLabel(facts.labels, services::label::serviceId);
    if (!id || !catalog::findLabel(facts.labels, services::label::revision)) return false;
    auto service = parts_.services.services().find(*id);
    if (service == parts_.services.services().end()) return true;
    const std::string& origin = service->second.asked.madeOf;
    const auto* entry = parts_.index.find(origin.substr(origin.find('/') + 1)).entry;
    return !origin.empty() && (!entry || !entry->second.running);
  };
  for (const cluster::Node& node : parts_.nodes.nodes()) {
    for (const auto& [id, entry] : parts_.index.of(node.id)) {
      const catalog::ContainerFacts& facts = entry->second;
      if (isLeaving(facts) &&
          std::any_of(facts.endpoints.begin(), facts.endpoints.end(),
                      [&](const auto& each) { return each.network == network.name; }))
        return true;
    }
  }
  return false;
}

}  // namespace proxy
