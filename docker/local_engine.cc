#include "docker/local_engine.h"

#include "docker/version.h"

namespace docker {

bool LocalEngine::isForeign(std::string_view version) const {
  const EngineFacts* facts = state_.facts();
  if (version.empty() || !facts || facts->minApiVersion.empty()) return false;
  return isOlderVersion(version, facts->minApiVersion) ||
         isOlderVersion(facts->apiVersion, version);
}

bool LocalEngine::isBefore(std::string_view version, std::string_view feature) const {
  return isOlderVersion(version.empty() ? state_.lastFacts().apiVersion : version, feature);
}

base::Task<std::shared_ptr<void>> LocalEngine::withdraw(Effect effect,
                                                        std::string_view object) const {
  std::shared_ptr<void> withdrawn;
  if (effect == Effect::stop && withdraw_) withdrawn = co_await withdraw_(std::string(object));
  co_return withdrawn;
}

base::Task<base::HttpReply> LocalEngine::change(base::HttpCall call, Effect effect,
                                                std::string object) {
  std::shared_ptr<void> withdrawn = co_await withdraw(effect, object);
  ContainerListCache::Change change(lists_, effect, object);
  base::HttpReply reply = co_await engine_.call(std::move(call));
  change.answered(reply.status, reply.body);
  co_return reply;
}

}  // namespace docker
