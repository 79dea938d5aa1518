#pragma once

// Builds and connects the classes of this folder.

#include <optional>
#include <string>

#include "operations/monitoring/api.h"
#include "operations/monitoring/sampler.h"
#include "operations/monitoring/scrape_targets.h"
#include "operations/monitoring/settings.h"
#include "operations/monitoring/usage.h"
#include "workloads/services/module.h"

namespace monitoring {

struct Module {
  Module(catalog::Context& context, overlay::Module& overlay, ingress::Module& ingress,
         services::Module& services, const HistorySettings& historySettings,
         const std::string& stateDir);

  // Starts sampling and the history. Until then the module does no I/O, which keeps tests on a
  // virtual clock deterministic.
  void start();
  // Saves the history that is only in memory.
  base::Task<> flush();

  const Sample& latest() const { return sample; }

  catalog::Context& c;
  const overlay::Module& networks;
  services::ServiceEvents& serviceEvents;
  const HistorySettings settings;
  const std::string historyPath;
  Sample sample;
  ContainerWatch watch;
  Sampler sampler;
  std::optional<History> history;
  Api api;
  ScrapeTargets targets;
  base::Scope tasks;
};

}  // namespace monitoring
