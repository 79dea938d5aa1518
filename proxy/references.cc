#include "proxy/references.h"

#include <algorithm>
#include <filesystem>

#include "ingress/haproxy/route_statistics.h"
#include "proxy/parts.h"
#include "workloads/hooks/event.h"

namespace proxy {
namespace {

constexpr std::pair<std::string_view, std::string_view> routeHelp[] = {
    {"POST /containers/{id}/clone",
     "Creates a copy of a container. Query: `name`. Body: a JSON merge patch of its create "
     "request."},
    {"POST /services/{id}/clone",
     "Creates a copy of a service. Body: a JSON merge patch of its spec."},
    {"POST /drover/placement",
     "Shows how the scheduler judges each node, and creates nothing. Query and body: as for `POST "
     "/containers/create`."},
    {"POST /drover/rebalance",
     "Moves containers with `io.drover.rebalance=true` until the load is even. Query: `all` "
     "adds containers without the label, `containers` limits the moves to these comma-separated "
     "IDs, and `dry-run` responds as `GET` does."},
    {"DELETE /drover/volumes/{name}/snapshots/{snapshot}",
     "Removes a snapshot from the nodes. Backups stay."},
    {"GET /drover/volumes/{name}/snapshots/{snapshot}/archive",
     "Streams a snapshot, which may be `latest`, as a tar archive. Query: `path`."},
    {"GET /drover/ui", "Returns the page of the web UI."},
    {"GET /drover/ui/", "Returns the page of the web UI."},
    {"GET /drover/ui/{path...}",
     "Returns a file of the web UI, or its page for an unknown path outside `assets/`."},
    {"GET /drover/ws/{path...}", "Runs the stream or hijack route at that path over a WebSocket."},
    {"GET /drover/access/whoami",
     "Shows the caller, its role and permissions, and the environments in which it has a role."},
    {"GET /drover/why", "Explains a container, a service or a URL. Query: `target`."},
    {"GET /drover/logs",
     "Streams merged logs in Docker's multiplexed format; each line starts with "
     "`name=NAME,node=NODE`. Query: `filters` (`target`, `name`, `id`, `label`, `service`, "
     "`stack`, `node`), `follow`, `since`, `tail`, `timestamps`, `stdout`, `stderr`. The header "
     "`Drover-Unreachable` names each node that is down."}};

// Modules register their routes and metrics when they are built, so this builds them without
// running them.
void withModules(const std::function<void(Parts&)>& use) {
  std::string directory = std::filesystem::temp_directory_path() / "drover-reference-XXXXXX";
  if (!::mkdtemp(directory.data())) throw std::runtime_error("cannot create " + directory);
  {
    base::Loop loop;
    base::Log log;
    catalog::Daemon daemon;
    Parts::Options options;
    options.agent.stateDir = directory;
    use(*std::make_unique<Parts>(loop, options, daemon, log));
  }
  std::filesystem::remove_all(directory);
}

std::string helpOf(const Route& route, const std::string& name) {
  if (route.registered && route.pattern == route.registered->alias)
    return "Alias of `" + std::string(route.method).append(" ").append(route.registered->pattern) +
           "`.";
  if (route.registered) return std::string(route.registered->help);
  for (const auto& [each, help] : routeHelp) {
    if (each == name) return std::string(help);
  }
  throw std::logic_error(name + " has no description in " __FILE__);
}

bool isPublicExtension(const Route& route) {
  return route.pattern.ends_with("/clone") ||
         (route.pattern.starts_with("/drover/") && !route.pattern.starts_with("/drover/v1/"));
}

}  // namespace

std::string routeReference() {
  std::multimap<std::string_view, std::string> rows;  // by pattern
  withModules([&](Parts& parts) {
    for (const Route& route : parts.handlers.api.routes()) {
      if (!isPublicExtension(route)) continue;
      const std::string name = std::string(route.method).append(" ").append(route.pattern);
      rows.emplace(route.pattern,
                   std::string("| `").append(name).append("` | ").append(helpOf(route, name)));
    }
  });
  std::string text = "| Route | Description |\n|---|---|\n";
  for (const auto& [pattern, row] : rows) text.append(row).append(" |\n");
  return text;
}

std::string metricReference() {
  std::vector<base::MetricFamily> families = ingress::statisticsFamilies();
  withModules([&](Parts& parts) {
    std::ranges::move(parts.metrics.families(), std::back_inserter(families));
  });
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
