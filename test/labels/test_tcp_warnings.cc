// TCP routers that no ordinary client could reach.

#include <criterion/criterion.h>

#include "labels/routes.h"

namespace {

std::string warningOfTcpRouter(const std::string& host, const std::string& option,
                               const char* port) {
  labels::RouteSource source;
  source.labels = {{"traefik.tcp.routers.db.rule", "HostSNI(`" + host + "`)"},
                   {"traefik.tcp.services.db.loadbalancer.server.port", port}};
  if (!option.empty()) source.labels["traefik.tcp.routers.db." + option] = "true";
  const labels::Routes routes = labels::routesOf(source);
  return routes.warnings.empty() ? "" : routes.warnings.front();
}

}  // namespace

Test(tcp_warnings, a_router_that_needs_a_handshake_which_clients_do_not_send_draws_a_warning) {
  cr_expect(warningOfTcpRouter("db.example", "tls.passthrough", "5432")
                .starts_with("traefik.tcp.routers.db.tls.passthrough: PostgreSQL"));
  cr_expect(
      warningOfTcpRouter("db.example", "", "6379").starts_with("traefik.tcp.routers.db.rule: "));
  cr_expect(warningOfTcpRouter("db.example", "tls.passthrough", "6379").empty());
  cr_expect(warningOfTcpRouter("db.example", "tls", "5432").empty());
  cr_expect(warningOfTcpRouter("*", "", "5432").empty());
}
