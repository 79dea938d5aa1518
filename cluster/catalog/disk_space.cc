#include "cluster/catalog/disk_space.h"

namespace catalog {

DiskSpace diskSpaceOf(const cluster::Records& records, const cluster::NodeId& node) {
  const cluster::Record* record = records.find(node, diskSpaceRecord);
  if (!record) return {};
  try {
    return base::decodeJson<DiskSpace>(base::parseJson(record->value));
  } catch (const std::exception&) {
    return {};
  }
}

}  // namespace catalog
