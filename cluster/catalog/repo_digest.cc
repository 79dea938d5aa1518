#include "cluster/catalog/repo_digest.h"

#include "cluster/catalog/image_record.h"
#include "docker/image_reference.h"

namespace catalog {

std::string repoDigestOf(const cluster::Records& records, const cluster::NodeId& node,
                         const std::string& imageId, const std::string& image) {
  const cluster::Record* record = records.find(node, std::string(imageKind.prefix) + imageId);
  if (!record) return {};
  const ImageFacts facts = imageFacts(record->value).value_or(ImageFacts());
  const std::string prefix = docker::imageRepository(docker::listedImageName(image)) + "@";
  for (const std::string& each : facts.names) {
    if (each.starts_with(prefix)) return each;
  }
  return {};
}

}  // namespace catalog
