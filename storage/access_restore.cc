#include "storage/access_restore.h"

#include <algorithm>
#include <vector>

namespace storage {

base::Task<AccessRestore> restoreAccess(catalog::Context& context,
                                        std::map<std::string, std::string> objects) {
  const auto kind = catalog::textKind(cluster::accessObjects, true);
  const std::map<std::string, std::string> present = context.whole.store.list(kind);
  std::vector<std::string> missing;
  for (const auto& each : objects) {
    if (!present.contains(each.first)) missing.push_back(each.first);
  }
  if (missing.empty()) co_return AccessRestore::unneeded;
  if (present.size() + missing.size() > objects.size()) co_return AccessRestore::skipped;
  // Revocations come first, so that a revoked credential is not valid for a moment.
  const std::string_view revoked = cluster::revocationObjects.substr(cluster::accessObjects.size());
  std::stable_partition(missing.begin(), missing.end(),
                        [&](const std::string& id) { return id.starts_with(revoked); });
  for (const std::string& id : missing)
    co_await context.whole.store.create(kind, id, objects[id], catalog::Wait::quorum);
  co_return AccessRestore::done;
}

}  // namespace storage
