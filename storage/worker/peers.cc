#include "storage/worker/peers.h"

#include "base/json.h"

namespace storage {
namespace {

// Any failure becomes a response, so that the calling node learns its cause.
base::Task<std::string> respondWith(base::Task<std::string> work) {
  try {
    co_return co_await work;
  } catch (const base::ApiError&) {
    throw;
  } catch (const std::exception& error) {
    throw base::ApiError(409, error.what());
  }
}

}  // namespace

Peers::Peers(catalog::Context& context) : nodes_(context.nodes), causality_(context.causality) {
  context.routes.addForNodes("POST", "/drover/v1/storage/{operation}", [this](const auto& request) {
    return dispatch(request.object, request.body);
  });
}

void Peers::handle(const std::string& operation, Handler handler) {
  handlers_[operation] = std::move(handler);
}

base::Task<std::string> Peers::dispatch(const std::string& operation, std::string request) const {
  const auto handler = handlers_.find(operation);
  if (handler == handlers_.end()) throw base::ApiError(404, "page not found");
  return respondWith(handler->second(std::move(request)));
}

base::Task<std::string> Peers::call(std::string node, std::string operation, std::string request,
                                    base::milliseconds timeout) {
  if (node == self()) co_return co_await dispatch(operation, std::move(request));
  const cluster::Node peer = reachable(node);
  catalog::NodeReply reply = co_await catalog::postToPeer(
      causality_, peer, "/drover/v1/storage/" + operation, std::move(request), timeout);
  if (reply.done) co_return std::move(reply.body);
  throw base::ApiError(reply.status ? reply.status : 503, reply.why());
}

std::optional<cluster::Node> Peers::find(const std::string& id) const {
  for (cluster::Node& each : nodes_.nodes()) {
    if (each.id.text() == id) return std::move(each);
  }
  return std::nullopt;
}

cluster::Node Peers::reachable(const std::string& id) const {
  std::optional<cluster::Node> node = find(id);
  if (!node) throw base::ApiError(409, "node " + id + " has left the cluster");
  if (!node->up) throw base::ApiError(503, "node " + node->name + " is down");
  return std::move(*node);
}

bool Peers::isUp(const std::string& id) const {
  const std::optional<cluster::Node> node = find(id);
  return node && node->up;
}

std::string Peers::nameOf(const std::string& id) const {
  const std::optional<cluster::Node> node = find(id);
  return node ? node->name : id;
}

std::string Peers::resolve(std::string_view nameOrId) const {
  const std::optional<cluster::Node> node = catalog::nodeCalled(nodes_, nameOrId);
  if (!node) throw base::ApiError(404, "node " + std::string(nameOrId) + " not found");
  return std::string(node->id.text());
}

std::string idRequest(const std::string& id) {
  return base::JsonWriter().object().member("ID", id).endObject().text();
}

std::string requestedId(std::string_view request) {
  return std::string(base::text(base::parseJson(request), "ID"));
}

}  // namespace storage
