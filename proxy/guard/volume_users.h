#pragma once

// Decides which users of a volume pass their protection on to it.
//
// A volume is judged with its project or stack, or else with the services that write it. Otherwise
// an admin's backup would protect that owner, whose next task would then be rejected.

#include <string>
#include <vector>

namespace proxy {

struct VolumeUsers {
  struct Service {
    std::string id, name;
    bool isProtected = false;  // by its own spec, or by that of another service in its stack
    bool isInProject = false;  // in the volume's project or stack
    // False if only an earlier task mounts it, or a slot or node that has no task yet.
    bool isConfirmed = true;
    bool mayWrite = false;  // including such a task, slot or node
    bool writes = false;    // its current spec is known to write it
  };

  bool isAnonymous = false;
  bool hasProject = false;  // its labels name a project or a stack
  bool hasContainerInProject = false;
  bool hasWritingContainer = false;  // that is not a task
  std::vector<Service> services = {};
};

struct VolumeProtectors {
  std::string protectedService = {};       // the name of one that protects the volume
  std::vector<std::string> services = {};  // IDs; the volume is protected if one of them is
  bool includesContainers = false;         // the same holds for the containers that mount it

  bool operator==(const VolumeProtectors&) const = default;
};

VolumeProtectors protectorsOf(const VolumeUsers& users);

}  // namespace proxy
