#include "proxy/api/network_events.h"

#include <chrono>
#include <set>
#include <string>

#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace proxy {
namespace {

// A node also learns of existing networks when it starts or joins.
constexpr std::chrono::seconds networkIsNewFor(10);

}  // namespace

void reportNetworkEvents(overlay::NetworkDirectory& networks, const cluster::Nodes& nodes,
                         services::ServiceEvents& events) {
  networks.onChange([&nodes, &events, known = std::set<std::string>()](
                        const overlay::Network& network, bool isGone) mutable {
    if (isGone) {
      known.erase(network.id);
      if (!nodes.clustered()) return;
    } else if (!known.insert(network.id).second ||
               network.created < base::rfc3339(base::wallTime() - networkIsNewFor)) {
      return;
    }
    events.add({.type = "network",
                .action = isGone ? "destroy" : "create",
                .id = network.id,
                .attributes = {{"name", network.name}, {"type", network.driver}},
                .scope = network.scope});
  });
}

}  // namespace proxy
