#pragma once

// Builds and connects the classes of this folder.

#include <string>

#include "operations/cron/dispatcher.h"
#include "operations/cron/requests.h"
#include "workloads/services/module.h"

namespace cron {

struct Module {
  Module(catalog::Context& c, services::Module& services, orchestrator::LostHosts& hosts,
         const std::string& stateDir)
      : jobs(c, services.directory),
        history(c, {services.directory, hosts}, stateDir + "/cron.db"),
        commands(c, jobs, history),
        serviceRuns(c, services.directory, jobs, history, {services.directory, hosts}),
        dispatcher(c, jobs, history, commands, serviceRuns),
        requests(c, jobs, history, commands, serviceRuns) {}

  Jobs jobs;
  History history;
  CommandRuns commands;
  ServiceRuns serviceRuns;
  Dispatcher dispatcher;
  Requests requests;
};

}  // namespace cron
