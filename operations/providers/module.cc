#include "operations/providers/module.h"

namespace providers {

Module::Module(catalog::Context& c, services::Module& services, hooks::Module& hooks,
               const ProviderSettings& settings)
    : programs({c.loop,
                {settings.providerDir, shippedDirectory()},
                [&c] { return c.nodes.clusterId(); },
                [&services](const std::string& name) -> std::optional<std::string> {
                  const services::DataObject* secret =
                      services.directory.data(services::DataKind::secret, name).object;
                  if (!secret || secret->name != name) return std::nullopt;
                  return services::dataOf(*secret);
                }}),
      hooks_(hooks) {
  c.routes.add({"GET", "/drover/pool-providers", "pool.providers", catalog::Target::none,
                "Lists the providers of node pools that this node has, with their options."},
               [this](const auto&) { return programs.list("pool"); });
  c.routes.add({"GET", "/drover/zone-providers", "zone.providers", catalog::Target::none,
                "Lists the providers of DNS zones that this node has, with their options."},
               [this](const auto&) { return programs.list("zone"); });
}

void Module::notify(const Failure& failure) {
  hooks_.runner.tell(hooks_.watch.made("provider-failed", failure.text()));
}

std::vector<Failure> Module::failures() const {
  std::vector<Failure> all;
  for (const auto& source : failureSources) {
    for (Failure& each : source()) all.push_back(std::move(each));
  }
  return all;
}

}  // namespace providers
