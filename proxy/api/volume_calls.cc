#include "proxy/api/volume_calls.h"

#include <algorithm>
#include <optional>

#include "base/go_json.h"
#include "base/json.h"
#include "base/url.h"
#include "cluster/catalog/volume_record.h"
#include "docker/heads.h"
#include "labels/protected_label.h"
#include "labels/protection_labels.h"
#include "proxy/api/protection_guard.h"
#include "proxy/http/json_body.h"
#include "proxy/http/respond.h"
#include "proxy/merge/merge_lists.h"
#include "storage/model/loss.h"
#include "workloads/orchestrator/names/node_name.h"
#include "workloads/orchestrator/names/reserved_names.h"
#include "workloads/volumes/volume_conflicts.h"
#include "workloads/volumes/volume_move.h"

namespace proxy {
namespace {

// A driver may have to ask for it over the network.
constexpr base::milliseconds createTimeout(120'000);

// The engine's words about a volume, with the node that has it.
std::string shownOn(const cluster::Node& node, std::string body) {
  std::optional<docker::JsonObject> volume = docker::JsonObject::parse(body);
  if (!volume) return body;
  volume->set("Node",
              catalog::nodeMember({std::string(node.id.text()), node.name, node.address, ""}));
  return volume->text() + "\n";
}

std::string withStorageStatus(const storage::Site& storage, std::string body) {
  const storage::Volume* managed = storage.volumes.named(base::text(base::parseJson(body), "Name"));
  std::optional<docker::JsonObject> volume =
      managed ? docker::JsonObject::parse(body) : std::nullopt;
  if (!volume) return body;
  volume->set("Status", base::encodeJson(storage::shownVolume(storage, *managed)));
  return volume->text() + "\n";
}

// By its label; empty: wherever it is asked for.
std::string nodeWanted(const rapidjson::Value& request) {
  const rapidjson::Value* labels = base::member(request, "Labels");
  return labels ? std::string(base::text(*labels, volumes::volumeNodeLabel.data())) : std::string();
}

}  // namespace

base::Task<> VolumeCalls::create(Exchange& exchange, RouteMatch) {
  std::string body = co_await readBody(exchange, parts_.maxBody);
  if (!isSaidToBeJson(exchange.request(), body)) {
    co_await refuseContentType(exchange, parts_.local.engine());
    co_return;
  }
  std::optional<std::string> asked = orchestrator::requestedName(body);
  if (!asked) {
    std::string fault = base::readAsGo(body, base::go::any).fault;
    throw base::HttpError(400, fault.empty() ? "the request body is not valid JSON" : fault);
  }
  if (std::string fault = labels::protectionFault(base::parseJson(body)); !fault.empty())
    throw base::ApiError(400, fault);
  if (std::string error = labels::protectedLabelError(base::parseJson(body)); !error.empty())
    throw base::ApiError(400, error);
  std::string name = std::move(*asked);
  std::string wanted = nodeWanted(base::parseJson(body));
  std::optional<cluster::Node> node = wanted.empty() ? parts_.locator.node(parts_.nodes.self())
                                                     : catalog::nodeCalled(parts_.nodes, wanted);
  if (std::optional<orchestrator::NodeName> named =
          orchestrator::parseNodeName(parts_.nodes, name)) {
    name = named->name;
    body = orchestrator::withText(body, "Name", name);
    node = std::move(named->node);
  }
  orchestrator::checkUnreserved(name).throwIfFailed();
  volumes::VolumeClaims::Found found;
  if (!node) found.refusal = {409, "there is no node " + wanted + " for this volume"};
  // One without a name gets its own, and what is no name the engine refuses.
  if (node && !name.empty()) found = co_await parts_.claims.find(name);
  if (!found.refusal.ok()) {
    co_await sendRefusal(exchange, parts_.local.commonHeaders(), std::move(found.refusal));
    co_return;
  }
  // The labels of an existing volume do not change.
  std::string adoption;
  if (found.homes.empty()) adoption = co_await parts_.storageRequests.checkCreate(name, body);
  if (const storage::Volume* managed = parts_.storage.volumes.named(name)) {
    if (managed->loss)
      throw base::ApiError(409, storage::lossMessage(*managed, managed->loss->reason));
    found.homes = {parts_.storage.peers.reachable(managed->home)};
  }
  // The engine says whether that one is what is asked for.
  auto here = std::find_if(found.homes.begin(), found.homes.end(),
                           [](const cluster::Node& each) { return each.self; });
  if (!found.homes.empty())
    node = here == found.homes.end() ? std::move(found.homes.front()) : std::move(*here);
  co_await makeOn(exchange, std::move(*node), std::move(body), std::move(found.claim),
                  std::move(adoption));
}

base::Task<> VolumeCalls::makeOn(Exchange& exchange, cluster::Node node, std::string body,
                                 volumes::VolumeClaims::Claim claim, std::string adoption) {
  std::vector<volumes::VolumeClaims::Claim> claims;
  if (claim.held) claims.push_back(std::move(claim));
  exchange.upstream = parts_.nodeClient.clientFor(node).name();
  const bool wantsProtection = labels::hasProtectedLabel(base::parseJson(body));
  base::HttpCall call =
      passedOn(exchange.request(), std::move(body), createTimeout, parts_.maxBody);
  catalog::NodeReply reply = co_await parts_.nodeClient.call(node, std::move(call));
  if (reply.outcomeUnknown()) parts_.claims.made(std::move(claims), node.id, false);
  reply.throwFault();
  if (reply.status == 201) {
    parts_.claims.made(std::move(claims), node.id, true);
    if (!adoption.empty())
      co_await parts_.storageRequests.created(std::string(node.id.text()), adoption);
    if (wantsProtection && !labels::hasProtectedLabel(base::parseJson(reply.body)))
      throw base::ApiError(409,
                           "the volume exists, so it cannot get the label io.drover.protected; "
                           "create another one with the label, and copy the data");
    reply.body = shownOn(node, std::move(reply.body));
  }
  co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
}

base::Task<> VolumeCalls::list(Exchange& exchange, RouteMatch match) {
  AllNodes::Options options;
  options.listed = docker::ObjectKind::volume;
  return parts_.all.answer(
      exchange, match, options, [this](std::vector<catalog::NodeAnswer> answers) {
        for (catalog::NodeAnswer& each : answers)
          each.body =
              storage::shownEngineVolumes(parts_.storage, each.nodeId, std::move(each.body));
        return mergeVolumes(answers);
      });
}

base::Task<> VolumeCalls::inspect(Exchange& exchange, RouteMatch match) {
  ObjectCalls::Named named = co_await parts_.objects.named(exchange, match, catalog::Kind::volume);
  if (named.isAnswered) co_return;
  const storage::Volume* managed =
      parts_.storage.volumes.named(base::decodePath(match.object).value_or(""));
  if (!named.node && managed && parts_.storage.peers.isUp(managed->home))
    named.node = parts_.storage.peers.find(managed->home);
  if (named.node) {
    std::string ifMissing;
    if (managed && managed->home == named.node->id.text())
      ifMissing = storage::shownMissingVolume(*managed);
    co_await inspectOn(exchange, std::move(*named.node), std::move(ifMissing));
    co_return;
  }
  catalog::Located located =
      co_await parts_.locator.find(catalog::Kind::volume, std::string(match.object));
  if (!located.node) {
    co_await sendJson(exchange, located.status, parts_.local.commonHeaders(), located.body);
    co_return;
  }
  co_await inspectOn(exchange, std::move(*located.node), "");
}

base::Task<> VolumeCalls::inspectOn(Exchange& exchange, cluster::Node node, std::string ifMissing) {
  exchange.upstream = parts_.nodeClient.clientFor(node).name();
  base::HttpCall call = base::httpGet(std::string(exchange.request().target()),
                                      catalog::lookupTimeout, parts_.maxBody);
  catalog::NodeReply reply = co_await parts_.nodeClient.call(std::move(node), std::move(call));
  reply.throwFault();
  if (reply.status == 404 && !ifMissing.empty()) {
    std::string shown =
        withStorageStatus(parts_.storage, shownOn(reply.node, std::move(ifMissing)));
    co_return co_await sendJson(exchange, 200, parts_.local.commonHeaders(), shown);
  }
  if (reply.status == 200)
    reply.body = withStorageStatus(parts_.storage, shownOn(reply.node, std::move(reply.body)));
  co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
}

base::Task<> VolumeCalls::change(Exchange& exchange, RouteMatch match) {
  ObjectCalls::Named named = co_await parts_.objects.named(exchange, match, catalog::Kind::volume);
  if (named.isAnswered) co_return;
  catalog::Located located;
  located.node = std::move(named.node);
  const std::string name = base::decodePath(match.object).value_or("");
  if (!located.node && exchange.request().method() == "DELETE") {
    const bool isRemoved = co_await removePerNode(exchange, std::string(match.object));
    if (isRemoved) co_return;
  }
  const storage::Volume* managed = parts_.storage.volumes.named(name);
  std::optional<cluster::Node> home =
      managed ? parts_.storage.peers.find(managed->home) : std::nullopt;
  if (managed && exchange.request().method() == "DELETE" &&
      (!located.node || (home && home->id == located.node->id))) {
    if (home) guardVolume(exchange, name, *home, parts_.records);
    const bool isMissing =
        managed->loss && home &&
        !parts_.records.find(home->id, std::string(catalog::volumeKind.prefix) + name);
    co_await parts_.storageRequests.beforeRemove(name);
    if (!home || isMissing) co_return co_await sendBare(exchange, 204);
    located.node = std::move(home);
  }
  if (!located.node) located = co_await holder(std::string(match.object));
  if (located.node) {
    guardVolume(exchange, name, *located.node, parts_.records);
    co_await parts_.objects.send(exchange, match, std::move(*located.node));
  } else {
    co_await parts_.objects.sendLocated(exchange, located);
  }
}

// Responds and returns true if each node has such a volume by design. One copy may lack the label,
// because its service had a single replica at first. Removes none while any is in use.
base::Task<bool> VolumeCalls::removePerNode(Exchange& exchange, std::string object) {
  const std::string name = base::decodePath(object).value_or(object);
  // The home of a shared volume removes the other nodes' definitions.
  if (const storage::Volume* managed = parts_.storage.volumes.named(name);
      managed && managed->policy.isShared)
    co_return false;
  catalog::Locator::Holders holders =
      co_await parts_.locator.holders(catalog::Kind::volume, object);
  if (holders.down) holders.up.push_back(*holders.down);
  const auto unmarked = std::ranges::count_if(holders.up, [&](const cluster::Node& each) {
    return !catalog::volumeFactsOn(parts_.records, each.id, name).isPerNode;
  });
  if (holders.up.size() < 2 || unmarked > 1) co_return false;
  base::Status refusal;
  if (holders.down) refusal = {503, holders.fault};
  for (const cluster::Node& each : holders.up) {
    guardVolume(exchange, name, each, parts_.records);
    for (const auto* user : volumes::usersOn(parts_.index, each.id, name))
      refusal = {409, "remove " + name + ": volume is in use - [" + user->first + "]"};
  }
  if (!refusal.ok()) {
    co_await sendRefusal(exchange, parts_.local.commonHeaders(), std::move(refusal));
    co_return true;
  }
  co_await parts_.storageRequests.beforeRemove(name);
  catalog::NodeReply reply;
  for (const cluster::Node& each : holders.up) {
    base::HttpCall call = passedOn(exchange.request(), {}, createTimeout, parts_.maxBody);
    reply = co_await parts_.nodeClient.call(each, std::move(call));
    reply.throwFault();
    if (reply.status != 204) break;
  }
  co_await sendAnswer(exchange, reply.status, reply.head, reply.body);
  co_return true;
}

base::Task<catalog::Located> VolumeCalls::holder(std::string object) {
  catalog::Locator::Holders holders =
      co_await parts_.locator.holders(catalog::Kind::volume, object);
  catalog::Located located;
  std::string name = base::decodePath(object).value_or(object);
  std::vector<cluster::Node> all = std::move(holders.up);
  if (holders.down) all.push_back(std::move(*holders.down));
  if (all.empty()) {
    located.node =
        parts_.locator.node(parts_.nodes.self());  // whose engine says that there is none
  } else if (all.size() == 1 ||
             catalog::volumeFactsOn(parts_.records, all.front().id, name).isShared) {
    located = co_await parts_.locator.find(catalog::Kind::volume, std::move(object));
  } else {
    located.status = 409;
    std::vector<std::string> nodes;
    for (const cluster::Node& each : all) nodes.push_back(each.name);
    located.body =
        docker::errorBody("volume " + name + " is on nodes " + volumes::inWords(std::move(nodes)) +
                          "; specify the node, as in " + all.front().name + "/" + name);
  }
  co_return located;
}

}  // namespace proxy
