#include "proxy/references.h"

#include <algorithm>
#include <filesystem>

#include "hooks/event.h"
#include "ingress/haproxy/route_statistics.h"
#include "proxy/parts.h"

namespace proxy {
namespace {

constexpr std::pair<std::string_view, std::string_view> routeHelp[] = {
    {"GET /drover/balance", "Lists the load balancer's routes with their backends and errors."},
    {"GET /drover/balance/weights", "Returns the backend weights that override labels."},
    {"POST /drover/balance/weights",
     R"(Changes weights atomically. Body: `{"blue": 0, "green": 1, "old": null}`; `null` restores the default.)"},
    {"POST /containers/{id}/clone",
     "Creates a copy of a container. Query: `name`. Body: a JSON merge patch of its create "
     "request."},
    {"POST /services/{id}/clone",
     "Creates a copy of a service. Body: a JSON merge patch of its spec."},
    {"GET /drover/certificates", "Lists HTTPS certificates and pending ACME orders."},
    {"POST /drover/certificates",
     "Stores a certificate for all nodes. Body: `Name`, and `Certificate` and `Key` in PEM."},
    {"DELETE /drover/certificates/{name}", "Removes a stored certificate."},
    {"POST /drover/heal",
     "Shows where containers would go if their node failed. Query: `dry-run` (required), `node`."},
    {"POST /drover/notifications/test",
     "Sends the event `test` to every entry of the setting `hooks`."},
    {"GET /drover/webhooks", "Lists webhooks."},
    {"POST /drover/webhooks",
     "Creates a webhook and returns its token once. Body: `Action` (`scale` or `update`), "
     "`Service`, `By`, `Min`, `Max`."},
    {"POST /drover/webhooks/{id}",
     "Runs a webhook. Body: `Replicas`, for a scale webhook without `By`."},
    {"DELETE /drover/webhooks/{id}", "Removes a webhook."},
    {"POST /drover/hook", "Alias of `POST /drover/notifications/test`."},
    {"GET /drover/hooks", "Alias of `GET /drover/webhooks`."},
    {"POST /drover/hooks", "Alias of `POST /drover/webhooks`."},
    {"POST /drover/hooks/{id}", "Alias of `POST /drover/webhooks/{id}`."},
    {"DELETE /drover/hooks/{id}", "Alias of `DELETE /drover/webhooks/{id}`."},
    {"POST /drover/placement",
     "Shows how the scheduler judges each node, and creates nothing. Query and body: as for `POST "
     "/containers/create`."},
    {"POST /drover/rebalance",
     "Moves containers with `io.drover.rebalance=true` until the load is even."},
    {"GET /drover/network", "Shows how this node reaches each other node through the mesh."},
    {"GET /drover/dns",
     "Shows which containers a DNS name resolves to. Query: `name`, and `as` for the querying "
     "container."},
    {"GET /drover/names", "Alias of `GET /drover/dns`."},
    {"GET /drover/doctor", "Runs the checks of `docker drover doctor`. Query: `node`."},
    {"GET /drover/why", "Explains a container, a service or a URL. Query: `target`."},
    {"GET /drover/logs",
     "Streams merged logs in Docker's multiplexed format; each line starts with "
     "`name=NAME,node=NODE`. Query: `filters` (`target`, `name`, `id`, `label`, `service`, "
     "`stack`, `node`), `follow`, `since`, `tail`, `timestamps`, `stdout`, `stderr`. The header "
     "`Drover-Unreachable` names each node that is down."},
    {"GET /drover/join-tokens", "Lists limited join tokens, without their secrets."},
    {"POST /drover/join-tokens",
     "Creates a limited join token and returns it once. Body: `ValidFor` (default `1h`), `Uses` "
     "(default 1), `Labels`."},
    {"DELETE /drover/join-tokens/{id}", "Revokes a limited join token."}};

bool isPublicExtension(const Route& route) {
  return route.pattern.ends_with("/clone") ||
         (route.pattern.starts_with("/drover/") && !route.pattern.starts_with("/drover/v1/"));
}

}  // namespace

std::string routeReference() {
  std::string text = "| Route | Description |\n|---|---|\n";
  for (const Route& route : routes()) {
    if (!isPublicExtension(route)) continue;
    const std::string name = std::string(route.method).append(" ").append(route.pattern);
    const auto* help =
        std::ranges::find_if(routeHelp, [&](const auto& each) { return each.first == name; });
    if (help == std::end(routeHelp))
      throw std::logic_error(name + " has no description in " __FILE__);
    text.append("| `").append(name).append("` | ").append(help->second).append(" |\n");
  }
  return text;
}

// The parts register their metrics when they are built, so this builds them without running them.
std::string metricReference() {
  std::string directory = std::filesystem::temp_directory_path() / "drover-reference-XXXXXX";
  if (!::mkdtemp(directory.data())) throw std::runtime_error("cannot create " + directory);
  std::vector<base::MetricFamily> families = ingress::statisticsFamilies();
  {
    base::Loop loop;
    base::Log log;
    Parts::Options options;
    options.agent.stateDir = directory;
    const auto parts = std::make_unique<Parts>(loop, options, Parts::Hooks(), log);
    std::ranges::move(parts->metrics.families(), std::back_inserter(families));
  }
  std::filesystem::remove_all(directory);
  std::ranges::sort(families, {}, &base::MetricFamily::name);
  std::string text = "| Metric | Type | Description |\n|---|---|---|\n";
  for (const base::MetricFamily& each : families)
    text.append("| `")
        .append(each.name)
        .append("` | ")
        .append(each.type)
        .append(" | ")
        .append(each.help)
        .append(" |\n");
  return text;
}

std::string eventReference() {
  std::string text = "| Event | Description |\n|---|---|\n";
  for (const hooks::EventKind& each : hooks::eventKinds) {
    text.append("| `").append(each.name).append("` | ").append(each.help);
    if (!each.alias.empty())
      text.append(" Alias: `")
          .append(each.alias)
          .append("`, which is also the name that a hook receives unless it lists the new one.");
    text += " |\n";
  }
  return text;
}

}  // namespace proxy
