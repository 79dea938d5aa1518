#include "workloads/hooks/test_events.h"

#include <utility>

namespace hooks {
namespace {

constexpr const char* nodeTestRoute = "/drover/v1/notification-test";
constexpr std::chrono::seconds nodeTestTimeout(45);  // longer than a delivery

}  // namespace

TestEvents::TestEvents(catalog::Context& c, Runner& runner, const Watch& watch)
    : c_(c), runner_(runner), watch_(watch) {
  c.routes.add({.method = "POST",
                .pattern = "/drover/notifications/test?name",
                .action = "notification.test",
                .target = catalog::Target::none,
                .help = "Sends the event `test` from this node to every notification target and "
                        "every entry of the setting `hooks`, or from every node to the target "
                        "with this `name`."},
               [this](const auto& request) { return send(request.query.value("name")); });
  c.routes.addForNodes("POST", nodeTestRoute, [this](const auto& request) {
    return sendFromHere(std::string(base::text(base::parseJson(request.body), "Name")));
  });
}

base::Task<api::Empty> TestEvents::send(std::string name) {
  co_await sendFromHere(name);
  if (!name.empty()) co_await sendFromOtherNodes(name);
  co_return api::Empty();
}

base::Task<std::string> TestEvents::sendFromHere(std::string name) {
  if (!name.empty() && !runner_.has(name))
    throw base::ApiError(404, "no such notification target: " + name);
  if (!runner_.isOn())
    throw base::ApiError(400,
                         "this node has no hooks; add one with \"docker drover notify add\" or "
                         "in the hooks setting");
  Event event = watch_.test();
  const base::Status sent = co_await runner_.test(std::move(event), std::move(name));
  if (!sent.ok()) throw base::ApiError(502, sent.why());
  co_return "{}";
}

// One after the other, because chat services limit the rate of messages.
base::Task<> TestEvents::sendFromOtherNodes(std::string name) {
  const std::string body = base::JsonWriter().object().member("Name", name).endObject().text();
  const std::vector<cluster::Node> nodes = c_.nodes.nodes();
  for (const cluster::Node& node : nodes) {
    if (node.self || !node.up) continue;
    const catalog::NodeReply reply =
        co_await catalog::postToPeer(c_.causality, node, nodeTestRoute, body, nodeTestTimeout);
    if (reply.done) continue;
    throw base::ApiError(502, "node " + node.name + " cannot send to this target: " + reply.why());
  }
}

}  // namespace hooks
