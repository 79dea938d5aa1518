#include "proxy/guard/predecessor_check.h"

#include "cluster/catalog/unprotected.h"
#include "docker/short_id.h"
#include "labels/identity.h"

namespace proxy {
namespace {

// The label of Compose 5 is SERVICE-NUMBER, which may be the name of an unrelated container. The
// name of the new container then begins with the short ID of the real predecessor.
bool replacesOwnReplica(const catalog::ContainerIndex& index,
                        const orchestrator::CreateOrder& order) {
  const labels::Identity& identity = order.asked.policy.identity;
  if (identity.project.empty() || order.name.find('_') != docker::shortIdSize) return false;
  const auto* entry = index.find(order.name.substr(0, docker::shortIdSize)).entry;
  return entry &&
         labels::identityOf({entry->second.labels.begin(), entry->second.labels.end()}) == identity;
}

}  // namespace

base::Task<> requireUnprotectedPredecessor(const catalog::Restrictions& restrictions,
                                           const catalog::ContainerIndex& index,
                                           const orchestrator::CreateOrder& order) {
  const std::string& named = order.asked.policy.replaces;
  const auto* entry = named.empty() ? nullptr : index.find(named).entry;
  if (!entry || replacesOwnReplica(index, order)) co_return;
  co_await catalog::requireUnprotected(restrictions, allowlist::Reference::Kind::container,
                                       entry->first);
}

}  // namespace proxy
