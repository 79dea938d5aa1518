#pragma once

// Explains the state of a service from its tasks: dependency, placement, image, start, exit and
// health. Pure.

#include <map>
#include <set>
#include <string>

#include "operations/diagnosis/finding.h"
#include "workloads/services/store/service_directory.h"

namespace diagnosis {

struct ServiceFacts {
  const services::Service& service;
  const services::ServiceDirectory::Tasks& tasks;
  std::string awaited;  // workloads/services/store/dependencies.h
  bool hasQuorum = true;
  std::map<std::string, std::string> nodeNames = {};  // by ID
  std::set<std::string> downNodes = {};               // IDs
};

struct ServiceSteps {
  Findings steps;
  // The task that shows the failure, if there is one. Its container may add more steps.
  const services::Task* culprit = nullptr;
};

// Whether the task is pending because the node of its volume cannot run it.
bool waitsForVolume(const services::Task& task);

ServiceSteps serviceSteps(const ServiceFacts& facts);

}  // namespace diagnosis
