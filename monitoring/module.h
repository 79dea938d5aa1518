#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "monitoring/settings.h"
#include "monitoring/usage.h"
#include "services/module.h"

namespace monitoring {

struct Module {
  Module(catalog::Context& c, ingress::Module& ingress, services::Module& services,
         const HistorySettings& settings, const std::string& stateDir);

  const Sample& latest() const { return sample; }

  Sample sample;
};

}  // namespace monitoring
