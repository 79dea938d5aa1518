// A frontend rule of Traefik 1 yields routes or a warning, and never rejects a container.

#include <string>

#include "labels/routes.h"
#include "test/fuzz/feed.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  labels::RouteSource source;
  source.labels["traefik.frontend.rule"].assign(reinterpret_cast<const char*>(data), size);
  const labels::Routes routes = labels::routesOf(source);
  fuzz::require(routes.routers.size() == 1 || !routes.warnings.empty());
  return 0;
}
