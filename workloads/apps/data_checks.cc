#include "workloads/apps/data_checks.h"

#include <algorithm>

#include "workloads/apps/model/json_edit.h"
#include "workloads/apps/model/writers.h"
#include "workloads/services/spec/shared_directory.h"

namespace apps {

// A database initializes an empty volume and looks healthy, so a misspelled name would go
// unnoticed.
void checkReplacedDatabase(const catalog::ObjectIndex& held, const std::string& spec,
                           const services::Service& running, Plan& plan) {
  const Writer before = writerOfService(running.spec), after = writerOfService(spec);
  const auto volumeOnlyIn = [&held](const Writer& one, const Writer& other, bool exists) {
    for (const auto& [source, isDatabase] : one.sources) {
      const bool mayHaveData =
          source.starts_with('/') || !held.holders(docker::ObjectKind::volume, source).empty();
      if (isDatabase && mayHaveData == exists && !other.sources.contains(source) &&
          !source.starts_with(one.project + "_dir-"))
        return source;
    }
    return std::string();
  };
  const std::string left = volumeOnlyIn(before, after, true),
                    empty = volumeOnlyIn(after, before, false);
  // A new volume with a device has the data of that device.
  const auto hasDevice = [&empty](const Json& mount) {
    return base::text(mount, "Source") == empty &&
           !at(mount, "VolumeOptions.DriverConfig.Options.device").IsNull();
  };
  const JsonEdit json(spec);
  if (left.empty() || empty.empty() ||
      std::ranges::any_of(base::elements(json["TaskTemplate.ContainerSpec.Mounts"]), hasDevice))
    return;
  plan.needsForce.push_back("service " + running.asked.name + " would leave its database in " +
                            Overlap{.source = left}.data() + " and start on the empty volume " +
                            empty + "; correct the name, copy the data, or deploy with --force");
}

void warnOfSharedDirectory(const std::string& name, const StackSpecs& wanted, Plan& plan) {
  const std::string& spec = wanted.services.at(name);
  if (!base::elements(JsonEdit(spec)["TaskTemplate.Placement.Constraints"]).empty()) return;
  const auto other = std::ranges::find_if(wanted.services, [&](const auto& each) {
    return each.first != name && !services::sharedDirectory(spec, each.second).empty();
  });
  if (other == wanted.services.end()) return;
  plan.warnings.push_back("service " + name + " shares " +
                          services::sharedDirectory(spec, other->second) + " with service " +
                          other->first +
                          " only while they run on one node; unless it is on shared storage, "
                          "constrain both to that node");
}

}  // namespace apps
