#include "storage/jobs/label_sources.h"

#include "cluster/catalog/moving_name.h"
#include "labels/identity.h"

namespace storage {

bool LabelSource::differsFrom(const Volume& volume) const {
  return labels != volume.containerLabels || name != volume.labelSource ||
         (!project.empty() && project != volume.project);
}

labels::Labels labelsIn(const rapidjson::Value& volume) {
  const std::map<std::string, std::string> given = base::textMap(volume, "Labels");
  return labels::storageLabelsOf({given.begin(), given.end()});
}

// Compose gives a recreated container its name later. An image that Compose has built passes the
// labels of its service on to any container, but no number.
std::string sourceNameOf(const labels::Labels& given, const std::string& name) {
  if (const auto service = given.find("com.docker.swarm.service.name"); service != given.end())
    return "service " + service->second;
  labels::Labels own = given;
  if (!own.contains("com.docker.compose.container-number") && !isOneOff(own))
    own.erase("com.docker.compose.service");
  const std::string service = labels::identityOf(own).fullService();
  return service.empty() ? "container " + catalog::nameAfterMove(name) : "service " + service;
}

std::string projectOf(const labels::Labels& given) {
  for (const char* key : {"com.docker.stack.namespace", "com.docker.compose.project"}) {
    if (const auto found = given.find(key); found != given.end() && !found->second.empty())
      return found->second;
  }
  return {};
}

bool isOneOff(const labels::Labels& given) {
  const auto found = given.find("com.docker.compose.oneoff");
  return found != given.end() && found->second == "True";
}

labels::Labels policyLabelsOf(const labels::Labels& container) {
  labels::Labels own = labels::storageLabelsOf(container);
  own.erase(labels::volumesLabel);
  return own;
}

}  // namespace storage
