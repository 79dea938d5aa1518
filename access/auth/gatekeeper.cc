#include "access/auth/gatekeeper.h"

#include <utility>

#include "base/wall_clock.h"

namespace auth {
namespace {

// Expiry goes by the time of day, which can jump, so open requests are polled.
constexpr base::milliseconds recheckEvery(1'000);

}  // namespace

Gatekeeper::Gatekeeper(Site& site, base::milliseconds fenceAfter)
    : site_(site), fenceAfter_(fenceAfter), timer_(site.context.loop) {
  site.onChange([this] { recheck(); });
  site.context.whole.leadership.onChange([this] { trackMajority(); });
}

void Gatekeeper::trackMajority() {
  if (site_.context.whole.leadership.hasQuorum()) {
    inMinoritySince_.reset();
  } else if (!inMinoritySince_) {
    inMinoritySince_ = site_.context.loop.now();
  }
}

Decision Gatekeeper::decide(const Credential& credential, std::string_view environment,
                            Permission permission, std::string_view action) const {
  const catalog::Context& c = site_.context;
  NodeState node{base::unixTime(), c.view.environmentId(), c.agent.clustered()};
  node.hasSynced =
      !node.isClustered || credential.kind == Credential::Kind::socket || c.agent.hasTriedToSync();
  node.hasMajority = !inMinoritySince_ || c.loop.now() < *inMinoritySince_ + fenceAfter_;
  node.acceptsAdminCertificates = site_.settings.adminCertificates;
  return auth::decide(site_.directory(), node, credential, environment, permission, action);
}

void Gatekeeper::recheck() {
  for (OpenRequest& request : open_) {
    if (!request.end) continue;
    const Decision now =
        decide(request.credential, request.environment, request.permission, request.action);
    if (now.status != 0) {
      std::exchange(request.end, nullptr)(now.refusal);
    } else if (request.role == Role::admin && now.role != Role::admin) {
      // The request has not passed the allow-list.
      std::exchange(request.end, nullptr)("the role admin was revoked");
    }
  }
}

void Gatekeeper::recheckSoon() {
  if (std::exchange(isTimerSet_, true)) return;
  timer_.start(recheckEvery, [this] {
    isTimerSet_ = false;
    recheck();
    if (!open_.empty()) recheckSoon();
  });
}

Gatekeeper::Watch::Watch(Gatekeeper& owner, const Credential& credential, const Decision& decision,
                         Permission permission, std::string_view action,
                         std::function<void(const std::string&)> end)
    : owner_(owner),
      entry_(owner.open_.insert(owner.open_.end(), {credential, decision.environment, permission,
                                                    action, decision.role, std::move(end)})) {
  owner.recheckSoon();
}

}  // namespace auth
