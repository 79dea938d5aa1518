#include "proxy/api/node_moves.h"

#include <algorithm>

#include "base/json.h"
#include "cluster/agent/environments.h"
#include "proxy/api/node_leftovers.h"
#include "storage/views.h"
#include "workloads/services/node/departure.h"

namespace proxy {
namespace {

// A write of an object takes at most two seconds on a LAN, so none that began in the previous
// environment is retried in the next one.
constexpr base::milliseconds pauseBetweenEnvironments(2'500);
constexpr size_t maxEngineList = size_t{64} << 20;

cluster::NodeRecord requestedNode(const std::string& body) {
  std::optional<cluster::NodeRecord> record = cluster::decodeNode(body);
  if (!record) throw base::ApiError(400, "a node update must be a JSON object");
  return std::move(*record);
}

}  // namespace

NodeMoves::NodeMoves(const storage::Site& storage) : storage_(storage), context_(storage.context) {
  context_.routes.addForAllNodes("POST", "/drover/v1/node/move", [this](const auto& request) {
    return moveSelf(requestedNode(request.body));
  });
  context_.routes.addForAllNodes("POST", "/drover/v1/node/needed", [this](const auto& request) {
    const std::string node(base::text(base::parseJson(request.body), "node"));
    base::JsonWriter json;
    return json.object().member("why", storage::whyNodeIsNeeded(storage_, node)).endObject().text();
  });
}

base::Task<> NodeMoves::move(cluster::NodeView node, std::string availability, Labels labels) {
  cluster::NodeRecord wanted;
  wanted.availability = std::move(availability);
  wanted.labels = std::move(labels);
  if (node.self) co_return co_await moveSelf(std::move(wanted));
  const std::vector<cluster::Node> all = context_.agent.nodes();
  const auto peer = std::ranges::find(all, node.id, &cluster::Node::id);
  if (peer == all.end() || !peer->up)
    throw base::ApiError(503, "node " + node.name + " is down and cannot be updated");
  base::Task<catalog::NodeReply> call =
      catalog::postToPeer(context_.causality, *peer, "/drover/v1/node/move", encode(wanted));
  const catalog::NodeReply reply = co_await std::move(call);
  if (!reply.done) throw base::ApiError(reply.status == 0 ? 503 : reply.status, reply.why());
  const std::string id =
      cluster::environmentIdOf(context_.agent, cluster::environmentOf(wanted.labels));
  std::function<bool()> isKnown = [&] {
    return !context_.agent.clustered() ||
           cluster::environmentServedBy(context_.agent, node.id) == id;
  };
  co_await context_.causality.untilRecords(std::move(isKnown), catalog::lookupTimeout);
}

// The node is checked again while it is in no environment, when no other node can create anything
// on it.
base::Task<> NodeMoves::moveSelf(cluster::NodeRecord wanted) {
  const std::vector<cluster::NodeView> views = context_.nodes.nodeViews();
  const cluster::NodeView& before = *std::ranges::find(views, true, &cluster::NodeView::self);
  const std::string name = cluster::environmentOf(wanted.labels);
  const std::string action = "cannot move node " + before.name + " to environment " + name;
  if (cluster::environmentIdOf(context_.agent, name).empty())
    throw base::ApiError(400, action + ": it does not exist; see \"docker drover env ls\"");
  if (std::exchange(isMoving_, true))
    throw base::ApiError(409, action + ": the node is being moved already");
  bool hasLeft = false;
  std::exception_ptr error;
  try {
    co_await requireEmpty(action);
    Labels between = before.record.labels;
    between[std::string(cluster::environmentLabel)] = cluster::betweenEnvironments;
    co_await setLabels(before.record.availability, std::move(between));
    hasLeft = true;
    co_await base::sleepFor(context_.loop,
                            pauseBetweenEnvironments + 2 * context_.agent.extraTime());
    co_await requireEmpty(action);
    co_await services::removeTasksAndNetworks(context_.nodeClient, context_.log);
    co_await setLabels(wanted.availability, wanted.labels);
  } catch (const std::exception&) {
    error = std::current_exception();
  }
  isMoving_ = false;
  if (error && hasLeft) co_await setLabels(before.record.availability, before.record.labels);
  if (error) std::rethrow_exception(error);
  co_await context_.publisher.published();
  co_await context_.whole.store.awaitRecordPropagation();
}

base::Task<> NodeMoves::setLabels(std::string availability, Labels labels) {
  return context_.agent.updateNode(context_.agent.self(), std::move(availability),
                                   std::move(labels));
}

base::Task<> NodeMoves::requireEmpty(std::string action) {
  EngineLists lists;
  lists.containers = co_await askEngine("/containers/json?all=1");
  lists.volumes = co_await askEngine("/volumes");
  lists.images = co_await askEngine("/images/json");
  lists.networks = co_await askEngine("/networks");
  std::vector<std::string> replicas;
  const std::string self(context_.agent.self().text());
  for (const auto& [id, volume] : storage_.volumes.all()) {
    if (volume.holders.contains(self) || volume.home == self) replicas.push_back(volume.name);
  }
  // Older engines ignore the type and measure every container and volume.
  if (!hasUserData(lists)) lists.diskUsage = co_await askEngine("/system/df?type=build-cache");
  if (const std::string left = leftoversOf(lists, replicas); !left.empty())
    throw base::ApiError(
        409, action + ": it still has " + left +
                 "; remove or move its containers, run \"docker system prune "
                 "--all --volumes\" on its engine, and remove its named volumes" +
                 (replicas.empty() ? ""
                                   : "; to move a replica, exclude this node with the label "
                                     "io.drover.replica.constraint; the snapshots of a removed "
                                     "volume stay for storage_keep_removed"));
}

base::Task<std::string> NodeMoves::askEngine(std::string target) {
  base::HttpCall call = base::httpGet(std::move(target), catalog::askTimeout, maxEngineList);
  catalog::NodeReply reply =
      co_await context_.nodeClient.call(catalog::NodeClient::here(), std::move(call));
  if (!reply.done) throw base::ApiError(503, "cannot list what the node has: " + reply.why());
  co_return std::move(reply.body);
}

base::Task<std::string> NodeMoves::whyNeeded(cluster::NodeView node) {
  const std::string id(node.id.text());
  if (context_.view.contains(node.id)) co_return storage::whyNodeIsNeeded(storage_, id);
  const std::string environment = cluster::environmentServedBy(context_.agent, node.id);
  if (environment.empty()) co_return "";
  base::JsonWriter json;
  const std::string body = json.object().member("node", id).endObject().text();
  const std::vector<cluster::Node> all = context_.agent.nodes();
  for (const cluster::Node& peer : all) {
    if (!peer.up || peer.self ||
        cluster::environmentServedBy(context_.agent, peer.id) != environment)
      continue;
    const catalog::NodeReply reply = co_await catalog::postToPeer(
        context_.causality, peer, "/drover/v1/node/needed", body, catalog::lookupTimeout);
    if (reply.done) co_return std::string(base::text(base::parseJson(reply.body), "why"));
  }
  if (node.status == cluster::Status::left) co_return "";
  co_return "no node in the environment of " + node.name +
      " responds, so it is unknown whether the node has the only copy of a volume; use --force to "
      "remove it anyway";
}

}  // namespace proxy
