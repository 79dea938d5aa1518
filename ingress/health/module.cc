#include "ingress/health/module.h"

#include "base/json.h"

namespace health {

Module::Module(catalog::Context& c, const overlay::Module& overlay, const ingress::Module& ingress)
    : events(c.index),
      observer({c, c.records, std::bind_front(&ingress::PortService::addressOf, &ingress.ports)}),
      local({c, c.nodeClient, c.state, c.lists, c.records, observations,
             std::bind_front(&ingress::ContainerPorts::meshPortOf, &ingress.containerPorts),
             overlay.isOn}) {
  observations.follow(c.feed);
  events.follow(c.feed);
  observer.follow(c.feed);
  local.follow(c.feed);
  auto meshPortsChanged = [this](const auto&...) { local.meshPortsChanged(); };
  c.feed.on(ingress::reachKind, {meshPortsChanged, meshPortsChanged});

  using Counts = Observer::Counts;
  for (auto [result, count] : {std::pair{"passed", &Counts::passed}, {"failed", &Counts::failed}})
    c.metrics.counter(
        "drover_health_probes_total", "Container health probes, by result.",
        [this, count = count] { return static_cast<double>(observer.counts().*count); },
        {{"result", result}});
  c.metrics.gauge("drover_health_checked_containers", "Containers that this node probes.",
                  [this] { return static_cast<double>(observer.size()); });

  c.routes.addForNodes(
      "POST", "/drover/v1/observation", [this](const catalog::ApiRequest& request) {
        const std::string container(base::text(base::parseJson(request.body), "container"));
        const std::optional<Observation> latest = observer.latest(container);
        return latest ? encode(*latest) : std::string();
      });
}

}  // namespace health
