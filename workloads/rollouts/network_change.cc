#include "workloads/rollouts/network_change.h"

#include <algorithm>

#include "base/json.h"
#include "base/url.h"
#include "docker/create_request.h"
#include "ingress/ports/exposure.h"

namespace rollouts {
namespace {

// What a container's networks carry to it. Each value includes the earlier ones.
enum class Carries : uint8_t { nothing, routes, publishedPorts };

base::Task<Carries> carriedByNetwork(catalog::Context& c, cluster::Node node, std::string name) {
  const std::string reference = base::encodeQueryValue(name), path = "/networks/" + reference;
  catalog::NodeReply reply = co_await c.nodeClient.get(node, path);
  if (reply.status == 404) {
    // A node gets an overlay network with its first container on it.
    const catalog::Located located = co_await c.locator.find(catalog::Kind::network, reference);
    if (located.node) reply = co_await c.nodeClient.get(*located.node, path);
  }
  // The create reports an unknown network. Modes such as "default" are no networks.
  if (reply.status == 404) co_return Carries::publishedPorts;
  if (!reply.done) throw base::ApiError(503, "cannot inspect network " + name + ": " + reply.why());
  const rapidjson::Document network = base::parseJson(reply.body);
  const std::string_view driver = base::text(network, "Driver");
  if (driver == "host" || driver == "null" || driver == "macvlan" || driver == "ipvlan")
    co_return Carries::nothing;
  co_return base::isTrue(network, "Internal") ? Carries::routes : Carries::publishedPorts;
}

base::Task<Carries> carriedByAll(catalog::Context& c, cluster::Node node,
                                 std::vector<std::string> networks) {
  Carries most = networks.empty() ? Carries::publishedPorts : Carries::nothing;
  for (const std::string& each : networks) {
    const Carries carried = co_await carriedByNetwork(c, node, each);
    most = std::max(most, carried);
  }
  co_return most;
}

bool publishesPorts(const docker::CreateRequest& spec) {
  return !spec.portBindings().empty() || spec.publishesAllPorts();
}

bool hasRoute(const std::string& spec) {
  std::optional<ingress::Exposure> exposure = ingress::exposureOf(spec);
  if (!exposure) return false;
  exposure->checked = 0;  // a health check is no route
  return !ingress::portsOf(*exposure).empty();
}

}  // namespace

base::Task<std::string> whyCutOff(catalog::Context& c, cluster::Node node, std::string before,
                                  std::string after) {
  const docker::CreateRequest original(before), edited(after);
  const bool addsPorts = publishesPorts(edited) && !publishesPorts(original);
  const bool addsRoute = hasRoute(after) && !hasRoute(before);
  if (original.networks() == edited.networks() && !addsPorts && !addsRoute) co_return "";
  const Carries earlier = co_await carriedByAll(c, node, original.networks());
  const Carries later = co_await carriedByAll(c, node, edited.networks());
  // What was cut off before does not prevent an edit.
  if (later < Carries::publishedPorts && publishesPorts(edited) &&
      (addsPorts || earlier == Carries::publishedPorts))
    co_return "the container's published ports need a bridge or overlay network that is not "
              "internal; give it such a network, or remove the ports";
  if (later == Carries::nothing && hasRoute(after) && (addsRoute || earlier != Carries::nothing))
    co_return "the container's route needs a bridge or overlay network; give it such a network, or "
              "remove the route";
  co_return "";
}

}  // namespace rollouts
