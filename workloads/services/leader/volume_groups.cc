#include "workloads/services/leader/volume_groups.h"

#include <algorithm>
#include <map>
#include <utility>

#include "workloads/services/spec/shared_directory.h"
#include "workloads/services/spec/spec_json.h"

namespace services {

std::vector<const Service*> siblingsOf(const Service& service, const ServiceDirectory& directory) {
  const rapidjson::Document spec = base::parseJson(service.spec);
  const std::string stack(base::text(part(spec, "Labels"), "com.docker.stack.namespace"));
  std::vector<const Service*> siblings;
  for (const auto& [id, other] : directory.services()) {
    if (!stack.empty() && id != service.id && other.asked.name.starts_with(stack + "_"))
      siblings.push_back(&other);
  }
  return siblings;
}

VolumeGroup volumeGroupOf(const Service& service, std::vector<std::string> volumes,
                          const ServiceDirectory& directory, const VolumeHomes& homes) {
  VolumeGroup group{std::move(volumes), {}};
  std::map<const Service*, std::vector<std::string>> others;
  for (const Service* sibling : siblingsOf(service, directory)) {
    const Service& other = *sibling;
    Task first;
    first.slot = 1;
    first.revision = other.revision;
    const TaskVolumes mounted = homes.localVolumesOf(other, first);
    others[&other] = mounted.single;
    // Replicas share a volume if their constraints keep them on one node.
    if (!other.asked.constraints.empty())
      std::ranges::copy(mounted.copied, std::back_inserter(others[&other]));
  }
  for (size_t i = 0; i < group.volumes.size(); i++) {
    for (auto& [other, mounted] : others) {
      if (!std::ranges::contains(mounted, group.volumes[i])) continue;
      std::ranges::copy(other->asked.constraints, std::back_inserter(group.constraints));
      const std::string node =
          homes.portHomeOf(base::parseJson(other->templateOf(other->revision)));
      if (!node.empty()) group.constraints.push_back("node.id==" + node);
      Task first;
      first.slot = 1;
      first.revision = other->revision;
      const std::string bindHome = homes.bindHomeOf(*other, first, volumesOf(*other, first));
      if (!bindHome.empty()) group.bindHome = bindHome;
      for (std::string& each : std::exchange(mounted, {})) {
        if (!std::ranges::contains(group.volumes, each)) group.volumes.push_back(std::move(each));
      }
    }
  }
  return group;
}

std::vector<const Service*> servicesSharingDirectory(const Service& service,
                                                     const ServiceDirectory& directory) {
  std::vector<const Service*> others = siblingsOf(service, directory);
  std::erase_if(others, [&service](const Service* each) {
    return sharedDirectory(service.spec, each->spec).empty();
  });
  return others;
}

}  // namespace services
