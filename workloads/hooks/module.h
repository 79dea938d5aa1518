#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "ingress/module.h"
#include "workloads/hooks/failures.h"
#include "workloads/hooks/runner.h"
#include "workloads/hooks/settings.h"
#include "workloads/hooks/targets.h"
#include "workloads/hooks/test_events.h"
#include "workloads/hooks/watch.h"

namespace hooks {

struct Module {
  Module(catalog::Context& c, const ingress::Module& ingress, const HookSettings& settings,
         const std::string& stateDir)
      : runner(c.loop, c.log, settings.hooks),
        watch({c, c.state, c.store, c.index, runner, stateDir,
               [&ingress] { return ingress.certificateEnds(); }}),
        failures(c, runner),
        targets(c, failures,
                [this](const std::vector<Hook>& hooks) {
                  runner.setClusterHooks(hooks);
                  watch.hooksChanged();
                }),
        tests(c, runner, watch) {}

  Runner runner;
  Watch watch;
  Failures failures;
  Targets targets;
  TestEvents tests;
};

}  // namespace hooks
