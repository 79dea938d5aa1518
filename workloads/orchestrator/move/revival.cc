#include "workloads/orchestrator/move/revival.h"

#include "base/json.h"

namespace orchestrator {
namespace {

// Gives `container` the policy if `model` has the policy "always".
base::Task<base::Status> replaceAlways(catalog::NodeClient client, cluster::Node node,
                                       std::string model, std::string container,
                                       std::string policy) {
  catalog::NodeReply reply = co_await client.inspect(node, model);
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value& own = base::child(base::child(json, "HostConfig"), "RestartPolicy");
  if (base::text(own, "Name") == "always") {
    std::string body = R"({"RestartPolicy":{"Name":")" + policy + R"("}})";
    base::HttpCall call =
        catalog::changeCall("POST", "/containers/" + container + "/update", std::move(body));
    reply = co_await client.change(node, std::move(call), docker::Effect::containers, container);
  }
  co_return reply.status == 404 ? base::Status() : reply.outcome();
}

}  // namespace

base::Task<base::Status> preventRevival(catalog::NodeClient client, cluster::Node node,
                                        std::string container) {
  return replaceAlways(client, std::move(node), container, container, "unless-stopped");
}

base::Task<base::Status> restoreRevival(catalog::NodeClient client, cluster::Node node,
                                        std::string container, std::string successor) {
  return replaceAlways(client, std::move(node), std::move(successor), std::move(container),
                       "always");
}

}  // namespace orchestrator
