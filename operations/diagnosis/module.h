#pragma once

// Builds and connects the classes of this folder.

#include "operations/diagnosis/doctor.h"
#include "workloads/services/module.h"

namespace diagnosis {

struct Module {
  Module(catalog::Context& c, overlay::Module& overlay, const ingress::Module& ingress,
         const services::Module& services, const cluster::AgentOptions& node,
         const overlay::Kernel& kernel, const Settings& settings,
         std::function<Findings()> moduleFindings, std::function<Findings()> nodeFindings)
      : traffic(c, overlay),
        doctor({c.loop, c.engine, c.agent, c.nodes, overlay.networks, overlay.dataPath,
                ingress.balancer, ingress.ports, services.directory, services.volumeHomes, traffic,
                node, kernel, settings, std::move(moduleFindings), std::move(nodeFindings)}) {
    c.routes.add(
        {.method = "GET",
         .pattern = "/drover/doctor?node",
         .action = "cluster.doctor",
         .target = catalog::Target::none,
         .help = "Runs the checks of `docker drover doctor` that start no containers.",
         .needsCluster = false},
        [this](const auto& request) { return doctor.report(request.query.value("node"), false); });
    c.routes.add(
        {.method = "POST",
         .pattern = "/drover/doctor?node",
         .action = "cluster.probe",
         .target = catalog::Target::none,
         .help = "Runs all checks of `docker drover doctor`, with a test container on each node.",
         .needsCluster = false},
        [this](const auto& request) { return doctor.report(request.query.value("node"), true); });
    c.routes.addForNodes("GET", "/drover/v1/doctor",
                         [this](const auto&) { return doctor.nodeReport(); });
  }

  Traffic traffic;
  Doctor doctor;
};

}  // namespace diagnosis
