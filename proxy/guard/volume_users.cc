#include "proxy/guard/volume_users.h"

#include <algorithm>

namespace proxy {

VolumeProtectors protectorsOf(const VolumeUsers& users) {
  using Service = VolumeUsers::Service;
  const auto any = [&users](const auto& test) { return std::ranges::any_of(users.services, test); };
  const bool isProjectUp = users.hasContainerInProject || any([](const Service& each) {
                             return each.isConfirmed && each.isInProject && !each.isProtected;
                           });
  if (users.hasProject && isProjectUp) return {};

  // While its project is down, only a writer takes the volume over.
  const bool hasServiceWriter =
      any([](const Service& each) { return each.isConfirmed && each.writes; });
  VolumeProtectors protectors;
  for (const Service& each : users.services) {
    if (!each.writes && !each.hasWritingTask && (users.hasProject || hasServiceWriter)) continue;
    if (each.isProtected) protectors.protectedService = each.name;
    protectors.services.push_back(each.id);
  }
  for (const VolumeUsers::Container& each : users.containers) {
    const bool isBackup =
        each.writes ? hasServiceWriter : users.hasProject || any(&Service::isConfirmed);
    if (users.isAnonymous || !isBackup) protectors.containers.push_back(each.id);
  }
  return protectors;
}

}  // namespace proxy
