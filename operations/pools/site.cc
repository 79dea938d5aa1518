#include "operations/pools/site.h"

namespace pools {

base::Task<> Site::update(std::string id, std::function<void(Pool&)> change) {
  const std::string name = pools.contains(id) ? pools.at(id).spec.name : id;
  std::string failure;
  const auto edit = [&](std::optional<Pool>& stored) {
    failure.clear();
    if (!stored) return false;
    const Pool before = *stored;
    change(*stored);
    if (before.failure().empty()) failure = stored->failure();
    return *stored != before;
  };
  co_await c.store.update(poolKind, id, edit, catalog::Wait::allNodes, name);
  if (!failure.empty()) providers.notify({"pool", name, failure});
}

const Pool* Site::named(std::string_view name) const {
  for (const auto& [id, pool] : pools) {
    if (pool.spec.name == name || id == name) return &pool;
  }
  return nullptr;
}

providers::Call Site::callOf(const Pool& pool, std::string verb, std::chrono::minutes timeout,
                             const std::function<void(base::JsonWriter&)>& more) {
  base::JsonWriter json;
  more(json.object().member("Pool", pool.spec.name).member("PoolID", pool.id));
  return {pool.spec.account, std::move(verb), json.endObject().text(), timeout};
}

Secrets Site::secretsOf(const Instance& instance) const {
  return c.store.get(secretsKind, instance.token).value_or(Secrets());
}

std::optional<cluster::NodeView> Site::memberOf(const Instance& instance) const {
  for (cluster::NodeView& each : c.agent.nodeViews()) {
    if (each.id.text() == instance.node) return std::move(each);
  }
  return std::nullopt;
}

}  // namespace pools
