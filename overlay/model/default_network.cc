#include "overlay/model/default_network.h"

#include <algorithm>

namespace overlay {

bool isDefaultBridge(std::string_view network) {
  return network == "default" || network == "bridge";
}

bool usesOnlyDefaultBridge(const docker::CreateRequest& request) {
  std::vector<std::string> networks = request.networks();
  return request.endpoints().size() <= 1 &&
         std::all_of(networks.begin(), networks.end(), isDefaultBridge);
}

void replaceDefaultBridge(docker::CreateRequest& request, const std::string& network) {
  request.setNetworkMode(network);
  docker::CreateRequest::Endpoints endpoints = request.endpoints();
  if (endpoints.empty()) return;
  auto& [name, settings] = endpoints.front();
  name = network;
  if (settings == "null") settings = "{}";
  request.setEndpoints(endpoints);
}

}  // namespace overlay
