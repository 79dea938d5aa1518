#include "operations/alerts/module.h"

#include "base/wall_clock.h"
#include "operations/alerts/routes.h"
#include "operations/alerts/stored.h"

namespace alerts {

Module::Module(catalog::Context& c, overlay::Module& overlay, ingress::Module& ingress,
               services::Module& services, hooks::Module& hooks, storage::Module& storage,
               const monitoring::Module& monitoring, const providers::Module& providers,
               cron::Module& cron)
    : observer({c, overlay, ingress, services.directory, storage.site, monitoring, providers,
                cron.requests}),
      monitor({c, c.store, [this](const Rules& rules) { return observer.observe(rules); },
               [&hooks](const hooks::Event& event) { hooks.runner.tell(event); }}),
      repetition(c,
                 {.name = "alert-repetition",
                  .runsOn = catalog::RunsOn::leader,
                  .resync = seconds(60),
                  .grace = settlingTime,
                  .wakesOnNodes = false},
                 [&c, &hooks] {
                   hooks.runner.repeat(eventsToRepeat(currentAlerts(c.store),
                                                      c.leadership.hasQuorum(), base::unixTime()));
                 }) {
  addAlertRoutes(c.routes, c.store, c.nodes);
}

}  // namespace alerts
