#include "overlay/cloud_metadata.h"

#include <algorithm>
#include <stdexcept>

#include "base/offload.h"
#include "cluster/agent/environments.h"
#include "overlay/kernel/environment_rules.h"

namespace overlay {

CloudMetadata::CloudMetadata(catalog::Context& context, DataPath& dataPath, const Kernel& kernel)
    : context_(context),
      putTable_(kernel.putTable),
      controller_(
          context,
          {.name = "cloud-metadata", .runsOn = catalog::RunsOn::everyHost, .wakesOnNodes = false},
          [this] { return reconcile(); }) {
  context.restrictions.listeners.emplace_back([this] {
    if (isBlocked_ != isWanted()) controller_.wake();
  });
  dataPath.onFlush([this] { controller_.wake(); });
  context.warnings.emplace_back([this] {
    return error_.empty() ? std::vector<std::string>() : std::vector<std::string>{error_};
  });
}

bool CloudMetadata::isWanted() const {
  const catalog::Restrictions& restrictions = context_.restrictions;
  return context_.nodes.clustered() && restrictions.hasNonAdmins &&
         !std::ranges::contains(restrictions.rules.exceptions, "cloud-metadata");
}

// While it blocks, every pass writes the table, in case another program has flushed the rules.
base::Task<> CloudMetadata::reconcile() {
  const bool blocks = isWanted();
  // An earlier process can have left a table only in a cluster that uses access control.
  if (!blocks && !isBlocked_ && !cluster::usesAccessControl(context_.agent)) isBlocked_ = false;
  if (!blocks && isBlocked_ == false) {
    error_.clear();
    co_return;
  }
  auto put = [putTable = putTable_, table = cloudMetadataRules(blocks)] {
    try {
      putTable(table);
      return std::string();
    } catch (const std::exception& failed) {
      return std::string(failed.what());
    }
  };
  const std::string why = co_await base::offload(context_.loop, std::move(put));
  error_ = why.empty() ? why : "cannot update the rules for the cloud metadata address: " + why;
  if (!why.empty()) throw std::runtime_error(error_);
  isBlocked_ = blocks;
  if (blocks != isWanted()) controller_.wake();
}

}  // namespace overlay
