#pragma once

// Builds and connects the classes of this folder.

#include <memory>

#include "providers/module.h"

namespace zones {

class Module {
 public:
  Module(catalog::Context& c, ingress::Module& ingress, services::Module& services,
         providers::Module& providers);
  ~Module();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace zones
