#include "workloads/services/store/swarm_networks.h"

#include <algorithm>

#include "base/api_error.h"
#include "base/digest.h"
#include "base/rfc3339.h"
#include "docker/short_id.h"
#include "overlay/kernel/mesh.h"
#include "overlay/model/network_request.h"
#include "workloads/services/spec/predefined_networks.h"
#include "workloads/services/spec/rpc_error.h"
#include "workloads/services/spec/spec_json.h"

namespace services {
namespace {

// {"Id":…,"Created":…,"Request":{…}} for a network that a client created, or {} after a removal.
constexpr auto ingressKind = catalog::textKind("ingress-network");

}  // namespace

std::optional<overlay::Network> SwarmNetworks::ingress() const {
  if (!parts_.hasIngress) return std::nullopt;
  std::optional<overlay::Network> network = predefinedNetwork("ingress", "overlay");
  network->created = parts_.clusterCreatedAt();
  if (const std::optional<std::string> stored = parts_.store.get(ingressKind)) {
    const rapidjson::Document json = base::parseJson(*stored);
    network = overlay::askedNetwork(textOf(part(json, "Request")));
    if (!network) return network;
    network->id = base::text(json, "Id");
    network->created = base::text(json, "Created");
  }
  if (parts_.networks.countOf(network->name) > 0) return std::nullopt;
  network->ingress = true;
  if (network->pools.empty())
    network->pools.push_back(
        {overlay::meshSubnetV4, overlay::meshSubnetV4.at(1), std::nullopt, {}});
  return network;
}

std::optional<overlay::Network> SwarmNetworks::findIngress(std::string_view reference) const {
  std::optional<overlay::Network> network = ingress();
  if (!network) return network;
  bool isId = reference.size() >= docker::shortIdSize && network->id.starts_with(reference);
  return isId || reference == network->name ? network : std::nullopt;
}

base::Task<std::string> SwarmNetworks::createIngress(std::string request) {
  const std::string id = base::sha256(catalog::randomId());
  auto change = [this, &id, &request](std::optional<std::string>& stored) {
    if (std::optional<overlay::Network> present = ingress())
      refuse(409, "AlreadyExists", "ingress network (" + present->id + ") is already present");
    std::string name(base::text(base::parseJson(request), "Name"));
    if (parts_.networks.countOf(name) > 0)
      throw base::ApiError(409, "network with name " + name + " already exists");
    base::JsonWriter json;
    json.object().member("Id", id).member("Created", base::rfc3339Now());
    stored = json.raw("Request", request).endObject().text();
    return true;
  };
  co_await parts_.store.update(ingressKind, "", change);
  co_return id;
}

base::Task<> SwarmNetworks::removeIngress() {
  auto change = [this](std::optional<std::string>& stored) {
    for (const auto& [id, service] : parts_.services.services()) {
      if (std::any_of(service.ports.begin(), service.ports.end(),
                      [](const ServicePort& port) { return !port.onHost; }))
        refuse(400, "FailedPrecondition",
               "ingress network cannot be removed because service " + id + " depends on it");
    }
    stored = "{}";
    return true;
  };
  co_await parts_.store.update(ingressKind, "", change);
}

}  // namespace services
