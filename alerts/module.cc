#include "alerts/module.h"

#include "alerts/routes.h"

namespace alerts {

Module::Module(catalog::Context& c, overlay::Module& overlay, ingress::Module& ingress,
               services::Module& services, hooks::Module& hooks, storage::Module& storage,
               const monitoring::Module& monitoring, const providers::Module& providers)
    : observer({c, overlay, ingress, services.directory, storage.site, monitoring, providers}),
      monitor({c, c.store, [this](const Rules& rules) { return observer.observe(rules); },
               [&hooks](const hooks::Event& event) { hooks.runner.tell(event); }}) {
  addAlertRoutes(c.routes, c.store, c.nodes);
}

}  // namespace alerts
