#include "docker/local_engine.h"

#include "docker/internal_objects.h"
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

base::Task<std::shared_ptr<void>> LocalEngine::withdraw(Effect effect, std::string object,
                                                        bool isRemoval) const {
  std::shared_ptr<void> withdrawn;
  if (effect == Effect::stop && withdraw_) withdrawn = co_await withdraw_(object);
  if (effect != Effect::none && isRemoval && beforeRemoval_) co_await beforeRemoval_(object);
  co_return withdrawn;
}

base::Task<> LocalEngine::passGate(std::string_view target, Effect effect,
                                   std::string object) const {
  using Request = ContainerGate::Request;
  const std::string_view path = target.substr(0, target.find('?'));
  const bool changes = effect == Effect::container || effect == Effect::stop;
  std::optional<Request> request;
  if (changes || path.ends_with("/attach")) request = Request::change;
  if (changes && path.ends_with("/stop")) request = Request::stop;
  if (changes && (path.ends_with("/pause") || path.ends_with("/unpause"))) request = Request::pause;
  if (path.ends_with("/exec")) request = Request::createExec;
  if (path.ends_with("/start") || path.ends_with("/restart"))
    request = changes ? Request::start : Request::startExec;
  if (!request || isInternalName(object)) co_return;
  if (gate_ && gate_->isActive()) co_await gate_->admit(object, *request);
  if (beforeStart_ && request == Request::start) co_await beforeStart_(std::move(object));
}

base::Task<base::HttpReply> LocalEngine::change(base::HttpCall call, Effect effect,
                                                std::string object) {
  if (hasGate()) co_await passGate(call.target, effect, object);
  std::shared_ptr<void> withdrawn = co_await withdraw(effect, object, call.method == "DELETE");
  ContainerListCache::Change change(lists_, effect, object);
  base::HttpReply reply = co_await engine_.call(std::move(call));
  change.answered(reply.status, reply.body);
  co_return reply;
}

}  // namespace docker
