#pragma once

// What `doctor` measures on one host: its programs, its kernel, its disks and its engine.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/task.h"
#include "docker/engine.h"

namespace diagnosis {

// The values of droverd's settings, by name.
using Settings = std::map<std::string, std::string>;

struct DiskUsage {
  std::string path;
  uint64_t freeBytes = 0, bytes = 0;
  uint64_t freeInodes = 0, inodes = 0;  // 0 on a file system without a fixed number
};

struct HostFacts {
  std::string engineError;  // empty if the engine responds
  std::string engineVersion;
  bool isEngineInSwarmMode = false;

  std::set<std::string> programs;  // of those that droverd may run
  bool forwardsPackets = true;
  bool hasIpv6 = true;
  bool hasWireguardModule = true;
  bool hasTunDevice = true;

  std::vector<std::string> networksWithoutNat;
  std::vector<std::string> tablesThatListClients;  // of published ports
  std::vector<std::string> savedRulesets;  // files that have drover's tables for its devices

  std::vector<DiskUsage> disks;  // of the state directory and of the engine's data
  std::string stateDir;
  std::string stateError;  // empty if the state directory is writable
};

// `engine` must outlive the task.
base::Task<HostFacts> measureHost(docker::Engine& engine, std::string stateDir, Settings settings);

}  // namespace diagnosis
