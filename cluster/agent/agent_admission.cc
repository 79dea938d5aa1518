// Admits nodes to the cluster, and checks and consumes their join tokens.

#include "cluster/agent/admission.h"
#include "cluster/agent/agent.h"
#include "cluster/agent/environments.h"
#include "cluster/agent/join_callback.h"
#include "cluster/agent/limited_token.h"
#include "cluster/agent/running.h"
#include "cluster/ca/join_token.h"

namespace cluster {
namespace {

constexpr int tokenAttempts = 50;
constexpr base::milliseconds tokenRetryDelay(20);

int64_t wallSeconds() {
  return std::chrono::duration_cast<std::chrono::seconds>(wallNow().time_since_epoch()).count();
}

// Throws base::ApiError unless the token admits a node now.
LimitedToken usableToken(const ObjectVersion* stored) {
  std::optional<LimitedToken> token = stored ? decodeLimitedToken(stored->value) : std::nullopt;
  const std::string why = whyUnusable(token, wallSeconds());
  if (!token || !why.empty()) throw base::ApiError(403, why);
  return std::move(*token);
}

}  // namespace

std::string Agent::joinTokenWith(const Secret& secret) const {
  return textOf(JoinToken{digestOf(running().config.authorities.front()), secret.copy()});
}

void Agent::checkJoinToken(std::string_view id) const {
  const ClusterConfig& config = running().config;
  if (id == joinTokenId(config.workerSecret) || id == joinTokenId(config.managerSecret)) return;
  const ObjectVersion* stored = findObject(joinTokenKey(id));
  const std::string why =
      whyUnusable(stored ? decodeLimitedToken(stored->value) : std::nullopt, wallSeconds());
  if (!why.empty()) throw base::ApiError(410, why);
}

// The compare-and-set keeps two nodes from spending the same use, so it needs a quorum.
base::Task<std::map<std::string, std::string>> Agent::useJoinToken(std::string id) {
  for (int attempt = 0; attempt < tokenAttempts; attempt++) {
    const ObjectVersion* stored = findObject(joinTokenKey(id));
    LimitedToken token = usableToken(stored);
    token.usesLeft--;
    const EditResult used = co_await editObject(joinTokenKey(id), stored->index, encode(token));
    if (used.verdict == EditResult::Verdict::done) co_return std::move(token.labels);
    if (used.verdict != EditResult::Verdict::conflict) break;
    co_await base::sleepFor(loop_, tokenRetryDelay);
  }
  throw base::ApiError(
      503,
      "cannot use the join token: the cluster has no quorum; restore or remove the "
      "nodes that \"docker node ls\" shows as down");
}

base::Task<std::string> Agent::admit(std::string request) {
  const std::string tokenId = presentedTokenId(request);
  const bool isLimited = findObject(joinTokenKey(tokenId)) != nullptr;
  const Member joiner = joinerOf(request, running().config, removed_, isLimited);
  if (isLimited) usableToken(findObject(joinTokenKey(tokenId)));
  if (answersCallback(request)) co_await callJoinerBack(loop_, joiner, options_.name);
  Admission admission;
  admission.certificate = certify(request, joiner, running().config, wallNow());
  if (isLimited) admission.labels = co_await useJoinToken(tokenId);
  Running& run = running();
  if (hasEnvironments(*this)) admission.environments = run.memberEnvironments(true);
  admission.config = run.config;
  for (const Member* each : run.membership.members()) {
    if (each->status == Status::alive || each->status == Status::suspect)
      admission.members.push_back(*each);
  }
  admission.removed = removed_;
  log_.info("node admitted",
            {{"node", joiner.id.text()}, {"name", joiner.name}, {"address", joiner.gossip.text()}});
  co_return encode(admission);
}

}  // namespace cluster
