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
    bool writes = false;
    // False if only a slot or node without a task would mount it, which was never checked.
    bool isConfirmed = true;
  };

  bool isAnonymous = false;
  bool hasProject = false;  // its labels name a project or a stack
  bool hasContainerInProject = false;
  bool hasWritingContainer = false;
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
