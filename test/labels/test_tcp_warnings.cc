// TCP routers that no ordinary client could reach.

#include <criterion/criterion.h>

#include "labels/routes.h"

namespace {

std::string warningOfTcpRouter(const std::string& host, const char* tls, const char* port) {
  labels::RouteSource source;
  source.labels = {{"traefik.tcp.routers.db.rule", "HostSNI(`" + host + "`)"},
                   {"traefik.tcp.routers.db.tls", tls},
                   {"traefik.tcp.services.db.loadbalancer.server.port", port}};
  const labels::Routes routes = labels::routesOf(source);
  return routes.warnings.empty() ? "" : routes.warnings.front();
}

}  // namespace

Test(tcp_warnings, a_router_that_needs_a_handshake_which_clients_do_not_send_draws_a_warning) {
  cr_expect(warningOfTcpRouter("db.example", "true", "5432")
                .starts_with("traefik.tcp.routers.db.tls: PostgreSQL"));
  cr_expect(warningOfTcpRouter("db.example", "false", "6379")
                .starts_with("traefik.tcp.routers.db.rule: "));
  cr_expect(warningOfTcpRouter("db.example", "true", "6379").empty());
  cr_expect(warningOfTcpRouter("*", "false", "5432").empty());
}
