#pragma once

// Finds the services that write to the directories of a scheduled job. On a node without their
// files, the job would succeed with an empty or outdated directory. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace services {

// A service of the job's stack.
struct DirectoryUser {
  enum class Kind : uint8_t { service, step, scheduled };

  std::string name;
  Kind kind = Kind::service;
  std::map<std::string, bool> directories;  // true for those that it can write
  std::string node;                         // where it runs or last wrote; empty if not one node
  bool isPinned = false;                    // it has a volume or a constraint
  std::vector<std::string> spreadBy = {};   // its constraints, if it runs on several nodes
};

struct DirectoryWriter {
  std::string service, directory, node;
};

struct RunTies {
  // The job must run on their node: services, steps, and jobs whose output it only reads.
  std::vector<DirectoryWriter> sources;
  // Scheduled jobs that write where this one does, and cannot come to its node.
  std::vector<DirectoryWriter> fixedPeers;
  // Those that can.
  std::vector<DirectoryWriter> freePeers;
  // Those of the writers that run on several nodes, as a global service does.
  std::vector<std::string> constraints;
};

RunTies runTiesOf(const std::map<std::string, bool>& directories,
                  const std::vector<DirectoryUser>& others);

}  // namespace services
