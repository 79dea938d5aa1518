#include "proxy/guard/volume_users.h"

#include <algorithm>

namespace proxy {

VolumeProtectors protectorsOf(const VolumeUsers& users) {
  using Service = VolumeUsers::Service;
  const auto any = [&users](const auto& test) { return std::ranges::any_of(users.services, test); };
  const bool isProjectUp = users.hasContainerInProject || any([](const Service& each) {
                             return each.isConfirmed && each.isInProject && !each.isProtected;
                           });
  // While its project is down, only a writer takes the volume over.
  if (users.hasProject && (isProjectUp || !(users.hasWritingContainer || any(&Service::mayWrite))))
    return {};

  const bool hasWriter = any(&Service::writes);
  VolumeProtectors protectors;
  protectors.includesContainers =
      users.isAnonymous || !any(&Service::isConfirmed) || (!hasWriter && users.hasWritingContainer);
  for (const Service& each : users.services) {
    if (hasWriter && !each.mayWrite) continue;
    if (each.isProtected) protectors.protectedService = each.name;
    protectors.services.push_back(each.id);
  }
  return protectors;
}

}  // namespace proxy
