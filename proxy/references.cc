#include "proxy/references.h"

#include <algorithm>
#include <filesystem>

#include "clients/api/openapi.h"
#include "ingress/haproxy/route_statistics.h"
#include "proxy/api/api_description.h"
#include "proxy/parts.h"
#include "workloads/hooks/event.h"

namespace proxy {
namespace {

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

}  // namespace

std::string openApiReference() {
  std::string document;
  withModules([&](Parts& parts) { document = openApiDocument(parts.context.routes); });
  return document;
}

std::string routeReference() {
  return api::markdownReference(openApiReference());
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
