#include "workloads/orchestrator/create/dependencies.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/catalog/merge_errors.h"
#include "docker/heads.h"

namespace orchestrator {
namespace {

// A dependency that its engine has, and whose record has not come yet, is waited for.
constexpr base::milliseconds lateRecordWait(1'000);
constexpr size_t askedAtOnce = 16;

}  // namespace

base::Task<base::Status> Dependencies::learn(const labels::Policy& policy, CreateClaims* claims) {
  base::Status refusal = co_await askAbout(policy.containers, &Dependencies::learnContainer);
  if (!refusal.ok()) co_return refusal;
  // Each node has its own of a global container's.
  std::set<std::string> volumes;
  if (!policy.global) volumes.insert(policy.volumes.begin(), policy.volumes.end());
  for (const std::string& each : volumes) {
    const scheduler::ManagedVolume* managed = scheduler_.managedVolume(each);
    if (managed && managed->isShared) continue;
    refusal = co_await learnVolume(each, claims);
    if (!refusal.ok()) co_return refusal;
  }
  refusal = co_await askAbout(policy.networks, &Dependencies::learnNetwork);
  co_return refusal;
}

// Side by side, but not so many at once that an engine has no time for others.
base::Task<base::Status> Dependencies::askAbout(const std::vector<std::string>& objects, Ask ask) {
  Round round;
  round.left.assign(objects.begin(), objects.end());
  base::Scope workers([&round](std::exception_ptr fault) {
    round.fault = fault;
    round.left.clear();
  });
  for (size_t i = 0; i < std::min(objects.size(), askedAtOnce); i++)
    workers.spawn(work(round, ask));
  while (!workers.empty()) co_await workers.taskEnded().wait();
  if (round.fault) std::rethrow_exception(round.fault);
  co_return std::move(round.refusal);
}

// Asks about one after the other until none is left, or the first refusal.
base::Task<> Dependencies::work(Round& round, Ask ask) {
  while (!round.left.empty()) {
    std::string next = std::move(round.left.front());
    round.left.pop_front();
    base::Status refusal = co_await (this->*ask)(next);
    if (refusal.ok()) continue;
    round.refusal = std::move(refusal);
    round.left.clear();
  }
}

base::Task<base::Status> Dependencies::learnContainer(const std::string& container) {
  base::Status refusal;
  if (scheduler_.knows(container)) co_return refusal;
  catalog::Located located = co_await locator_.find(catalog::Kind::container, inPath(container));
  if (!located.node && catalog::isSilence(located.status))
    refusal = {503, docker::errorMessage(located.body)};
  if (!located.node || scheduler_.knows(container)) co_return refusal;
  std::vector<cluster::Node> home = {std::move(*located.node)};
  co_await catchUp_.with(std::move(home));
  // Its engine may not have told of it yet.
  std::function<bool()> isKnown = [this, &container] { return scheduler_.knows(container); };
  co_await causality_.untilRecords(std::move(isKnown), lateRecordWait);
  co_return refusal;
}

base::Task<base::Status> Dependencies::learnVolume(const std::string& volume,
                                                   CreateClaims* claims) {
  if (!claims) {
    base::Status refusal = co_await lookUp(catalog::Kind::volume, volume);
    co_return refusal;
  }
  volumes::VolumeClaims::Found found = co_await volumes_.find(volume);
  if (found.homes.empty()) {
    scheduler_.missing(catalog::Kind::volume, volume);
  } else {
    scheduler_.found(catalog::Kind::volume, volume, found.homes);
  }
  if (found.claim.held) claims->add(std::move(found.claim));
  co_return found.refusal;
}

base::Task<base::Status> Dependencies::learnNetwork(const std::string& network) {
  base::Status refusal;
  if (networks_.find(network)) co_return refusal;  // it is wherever the container goes
  refusal = co_await lookUp(catalog::Kind::network, network);
  co_return refusal;
}

base::Task<base::Status> Dependencies::lookUp(catalog::Kind kind, const std::string& object) {
  base::Status refusal;
  catalog::Locator::Holders holders = co_await locator_.holders(kind, inPath(object));
  if (!holders.up.empty()) {
    scheduler_.found(kind, object, holders.up);
  } else if (!holders.down) {
    scheduler_.missing(kind, object);
  } else {
    // Another one of that name, made in its place, would not be the same.
    refusal = {503, holders.fault};
  }
  co_return refusal;
}

}  // namespace orchestrator
