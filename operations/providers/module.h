#pragma once

// Builds and connects the classes of this folder.

#include <functional>
#include <string>
#include <vector>

#include "operations/providers/programs.h"
#include "operations/providers/settings.h"
#include "workloads/hooks/module.h"
#include "workloads/services/module.h"

namespace providers {

// A pool or a zone whose provider keeps failing.
struct Failure {
  std::string kind;  // "pool" or "zone"
  std::string name, error;
  std::string text() const { return kind + " " + name + " keeps failing: " + error; }
};

class Module {
 public:
  Module(catalog::Context& c, services::Module& services, hooks::Module& hooks,
         const ProviderSettings& settings);

  // Sends the event provider-failed. Call it once, when the failure begins.
  void notify(const Failure& failure);
  // For the alert sync-failed and for doctor.
  std::vector<Failure> failures() const;

  Programs programs;
  // Each reads stored objects, so that every node returns the same.
  std::vector<std::function<std::vector<Failure>()>> failureSources;

 private:
  hooks::Module& hooks_;
};

}  // namespace providers
