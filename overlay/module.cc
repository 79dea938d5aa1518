#include "overlay/module.h"

#include "overlay/shown_networks.h"

namespace overlay {

Module::Module(catalog::Context& c, const NetworkSettings& settings,
               const cluster::AgentOptions& node, const Kernel& kernel)
    : isOn(settings.spanningNetworks),
      networks(c.store),
      addresses({c, c.causality, c.index, networks}),
      dataPath({c, c.records, c.index, networks, settings, node.stateDir, node.gossipPort, kernel,
                [this] { return addresses.beingMade(); }, [this] { return sandboxes.all(); },
                [&c] { return c.agent.dataPathAddress(); }}),
      sandboxes({c, c.nodeClient, c.state, networks,
                 [this] {
                   dataPath.changed();
                   dns->sandboxesChanged();
                 },
                 isOn}),
      localNetworks({c, c.local, c.nodeClient, networks, addresses, dataPath,
                     [this] { return dns->fallbackServers(); },
                     [&c] { return c.publisher.published(); }}),
      service({c, c.nodeClient, c.claims, c.store, c.objects, networks, localNetworks, dataPath,
               settings, [&c] { return c.agent.config().options; }}) {
  networks.follow(c.feed);
  addresses.follow(c.feed);
  sandboxes.follow(c.feed);
  dataPath.follow(c.feed);
  c.lists.onListed([this](std::string& entry) { showNetworkIds(entry, networks); });
  c.warnings.emplace_back([this] { return dataPath.warnings(); });

  c.metrics.gauge("drover_networks", "Overlay networks in the cluster.",
                  [this] { return static_cast<double>(networks.all().size()); });
  c.metrics.gauge(
      "drover_network_peers_unreachable",
      "Nodes that are unreachable over overlay networks, or reachable only with small packets.",
      [this] { return static_cast<double>(dataPath.closedWays().size()); });
  c.metrics.gauge("drover_network_sync_failed",
                  "1 if the kernel's network configuration could not be applied, otherwise 0.",
                  [this] { return dataPath.fault().empty() ? 0 : 1; });

  c.routes.add({"GET", "/drover/network", "cluster.diagnose",
                "Shows how this node reaches each other node through the mesh."},
               [this](const auto&) { return dataPath.report(); });
  c.routes.addForNodes("POST", "/drover/v1/networks/remove-part",
                       [this](const auto& request) { return service.removePart(request.body); });
  c.routes.addForNodes("POST", "/drover/v1/networks/address", [this](const auto& request) {
    return addresses.lend(*cluster::NodeId::parse(request.principal.name), request.body);
  });
}

}  // namespace overlay
