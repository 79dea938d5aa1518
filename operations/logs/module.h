#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "operations/logs/keeper.h"

namespace logs {

struct Module {
  Module(catalog::Context& c, const KeptLogSettings& settings, const std::string& stateDir)
      : store(c, settings, stateDir + "/logs"), keeper(c, store) {}

  Store store;
  Keeper keeper;
};

}  // namespace logs
