#pragma once

// Builds and connects the classes of this folder.

#include "providers/module.h"

namespace zones {

struct Module {
  Module(catalog::Context& c, ingress::Module& ingress, services::Module& services,
         providers::Module& providers);
};

}  // namespace zones
