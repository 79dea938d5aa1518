#include "workloads/apps/ignored_protection.h"

#include <algorithm>
#include <set>

#include "base/api_error.h"
#include "labels/protected_label.h"
#include "workloads/apps/model/json_edit.h"

namespace apps {
namespace {

bool existsWithoutLabel(const catalog::Context& context, const std::string& volume) {
  const std::string key = std::string(docker::recordsOf(docker::ObjectKind::volume)) + volume;
  return std::ranges::any_of(
      context.objects.holders(docker::ObjectKind::volume, volume), [&](const auto& node) {
        const cluster::Record* record = context.records.find(node, key);
        return record && !labels::hasProtectedLabel(base::parseJson(record->value));
      });
}

void refuseIneffectiveLabel(const std::string& subject, const std::string& spec) {
  const std::string error = labels::protectedLabelError(base::parseJson(spec));
  if (!error.empty()) throw base::ApiError(400, subject + ": " + error);
}

}  // namespace

void refuseIneffectiveProtection(const StackSpecs& wanted, const StackSpecs& live) {
  for (const auto& [name, request] : wanted.networks) {
    if (!live.networks.contains(name)) refuseIneffectiveLabel("network " + name, request);
  }
  for (const DataNames& names : dataKinds) {
    for (const auto& [name, data] : wanted.data(names.kind)) {
      if (!live.data(names.kind).contains(name))
        refuseIneffectiveLabel(names.word + (" " + name), data.spec);
    }
  }
}

std::vector<std::string> ignoredProtectionWarnings(const catalog::Context& context,
                                                   const overlay::NetworkDirectory& networks,
                                                   const StackSpecs& wanted) {
  std::set<std::string> warnings;
  for (const auto& [name, request] : wanted.networks) {
    const overlay::Network* present = networks.find(name);
    if (present && labels::hasProtectedLabel(base::parseJson(request)) &&
        !labels::hasProtectedLabel(base::parseJson(overlay::shown(*present, "{}"))))
      warnings.insert("network " + name +
                      " exists, so it does not get the label io.drover.protected, and protects "
                      "no service; give the label to a service, or give the network a new name");
  }
  for (const auto& service : wanted.services) {
    const JsonEdit spec(service.second);
    for (const Json& mount : base::elements(spec["TaskTemplate.ContainerSpec.Mounts"])) {
      const std::string name(base::text(mount, "Source"));
      if (labels::hasProtectedLabel(base::child(mount, "VolumeOptions")) &&
          existsWithoutLabel(context, name))
        warnings.insert("volume " + name +
                        " exists, so it does not get the label io.drover.protected, and is "
                        "protected only while the stack exists; copy its data to a new volume "
                        "with the label");
    }
  }
  return {warnings.begin(), warnings.end()};
}

}  // namespace apps
