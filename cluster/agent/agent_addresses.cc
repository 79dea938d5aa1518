// How a node changes its address, and finds the nodes that have changed theirs.

#include "base/json.h"
#include "cluster/agent/agent.h"
#include "cluster/agent/running.h"
#include "cluster/transport/peer_call.h"

namespace cluster {
namespace {

constexpr base::milliseconds identifyTimeout(4'000), checkAnswersEvery(20);

base::Task<> askToConnect(Node peer, std::string request, std::string& objection) {
  base::HttpCall call{"POST", "/drover/v1/node/connect-back", "", std::move(request)};
  try {
    const base::HttpReply reply = co_await peer.http->call(std::move(call));
    if (reply.status == 409) objection = refusalOf(reply);
  } catch (const std::exception& error) {
    if (objection.empty())
      objection = "node " + peer.name + " cannot test the address: " + error.what() +
                  "; skip the test with --force";
  }
}

}  // namespace

const NodeAddresses& Agent::addresses() const {
  return running().addresses;
}

void Agent::setAddresses(const NodeAddresses& addresses) {
  Running& run = running();
  const NodeAddresses before = run.addresses;
  if (addresses.listen.ip != before.listen.ip)
    run.network.listenAt({addresses.listen.ip, options_.gossipPort});
  run.addresses = addresses;
  Store::Change change;
  change.addresses = encode(addresses);
  if (addresses.advertise != before.advertise) {
    run.trust->update(run.config, {}, run.trust->key().copy(), addresses.advertise, options_.name,
                      wallNow());
    change.certificate = run.trust->certificate();
    run.membership.updateSelf(run.now(), options_.name,
                              {addresses.advertise.ip, options_.gossipPort},
                              addresses.advertise.port);
    // These connections may have the old address as their source.
    for (const auto& [id, link] : run.links)
      run.deferred.emplace_back(
          [http = link.http] { http->cancelAll("this node has a new address"); });
    log_.info("node address changed",
              {{"from", before.advertise.text()}, {"to", addresses.advertise.text()}});
  }
  save(std::move(change));
  run.nodesChanged();
  run.runDeferred();
}

void Agent::setAddressError(const std::string& why) {
  Running& run = running();
  if (why.empty()) {
    mended(NodeConditions::Cause::address);
  } else {
    trouble(NodeConditions::Cause::address, why);
  }
  run.runDeferred();
}

// Throws base::StreamError unless a node of this cluster listens there.
base::Task<NodeId> Agent::identify(std::string host, uint16_t port) {
  const std::shared_ptr<NodeTrust> trust = running().trust;
  const std::unique_ptr<base::Stream> stream =
      co_await base::Stream::connectTcp(loop_, std::move(host), port, identifyTimeout);
  co_await stream->connectTls(trust->client(), "", identifyTimeout);
  const std::optional<NodeId> id = NodeId::parse(stream->peerName());
  if (!id) throw base::StreamError("it is not a node");
  co_return *id;
}

base::Task<NodeId> Agent::findNodeAt(std::string address) {
  const std::pair<std::string, uint16_t> given = splitHostPort(address);
  const std::optional<Endpoint> endpoint = Endpoint::parse(given.first, given.second);
  if (!endpoint) throw base::ApiError(400, "\"" + address + "\" is not an IP address");
  NodeId id;
  try {
    id = co_await identify(given.first, given.second);
  } catch (const base::StreamError& error) {
    throw base::ApiError(
        503, "no node of this cluster responds at " + endpoint->text() + ": " + error.what());
  }
  Running& run = running();
  // A node that is up may have several addresses, and decides itself which one the others use.
  const Member* member = run.membership.find(id);
  if (!member || member->status != Status::alive) run.membership.foundAt(run.now(), id, *endpoint);
  run.runDeferred();
  co_return id;
}

base::Task<> Agent::requireReachableAt(Endpoint address) {
  base::JsonWriter json;
  json.object().member("address", address.text()).endObject();
  std::string objection;
  base::Scope asking([](std::exception_ptr) {});
  for (const Node& each : nodes()) {
    if (!each.self && each.up) asking.spawn(askToConnect(each, json.text(), objection));
  }
  while (!asking.empty()) co_await base::sleepFor(loop_, checkAnswersEvery);
  if (!objection.empty()) throw base::ApiError(409, objection);
}

base::Task<> Agent::connectBack(NodeId sender, std::string request) {
  const std::string address(base::text(base::parseJson(request), "address"));
  const std::pair<std::string, uint16_t> given = splitHostPort(address);
  std::string why;
  try {
    const NodeId found = co_await identify(given.first, given.second);
    if (found == sender) co_return;
    why = "another node has that address";
  } catch (const base::StreamError& error) {
    why = error.what();
  }
  throw base::ApiError(409, "node " + options_.name + " cannot reach this node at " + address +
                                ": " + why + "; check the address, and allow TCP port " +
                                std::to_string(given.second) + " to it");
}

}  // namespace cluster
