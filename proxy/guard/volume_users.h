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
    bool writes = false;          // by its current spec
    bool hasWritingTask = false;  // that runs
  };
  struct Container {
    std::string id;
    bool writes = false;
  };

  bool isAnonymous = false;
  bool hasProject = false;  // its labels name a project or a stack
  bool hasContainerInProject = false;
  std::vector<Service> services = {};
  std::vector<Container> containers = {};  // without the tasks of those services
};

struct VolumeProtectors {
  std::string protectedService = {};  // the name of one that protects the volume
  // IDs. The volume is protected if one of them is.
  std::vector<std::string> services = {}, containers = {};

  bool operator==(const VolumeProtectors&) const = default;
};

VolumeProtectors protectorsOf(const VolumeUsers& users);

}  // namespace proxy
