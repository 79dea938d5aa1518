#include "workloads/services/spec/predefined_networks.h"

#include "base/digest.h"

namespace services {

overlay::Network predefinedNetwork(const std::string& name, const std::string& driver) {
  overlay::Network network;
  network.id = base::sha256("drover network " + name);
  network.name = name;
  network.created = "1970-01-01T00:00:00Z";
  network.driver = driver;
  network.scope = "swarm";
  return network;
}

std::optional<overlay::Network> nodeLocalNetwork(std::string_view reference) {
  for (const char* name : {"host", "bridge"}) {
    overlay::Network network = predefinedNetwork(name, name);
    if (reference != name && reference != network.id) continue;
    network.labels["com.docker.swarm.predefined"] = "true";
    return network;
  }
  return std::nullopt;
}

}  // namespace services
