#pragma once

// Builds and connects the classes of this folder.

#include <memory>

#include "operations/providers/module.h"

namespace zones {

class Module {
 public:
  Module(catalog::Context& c, ingress::Module& ingress, services::Module& services,
         providers::Module& providers);
  ~Module();

  // Returns the seconds for which a resolver may keep the address of a node that was withdrawn.
  int64_t longestTtl() const;
  // Returns the name of a zone that publishes the addresses of nodes and failed to sync, if any.
  std::string failingZone() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace zones
