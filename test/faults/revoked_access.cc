// The phases of the scenario. revoked_access_steps.cc has their requests and the invariants.

#include "test/faults/revoked_access.h"

#include <algorithm>
#include <numeric>
#include <stdexcept>

#include "access/auth/model/garbage.h"

namespace faults {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr size_t faultRounds = 2;
// Of one holder of each kind. The phases revoke 31 holders at most.
constexpr size_t holderGroups = 5;
constexpr std::chrono::hours pastRetention(auth::revocationsKept / 3600 + 24);
// The collector runs five seconds after a change, and erases a revocation one pass after its
// target.
constexpr seconds collectorDelay(5), twoPasses(12);

}  // namespace

void RevokedAccess::run() {
  prepare();
  confirmOverTls();
  for (size_t round = 0; round < faultRounds; round++) {
    splitInTwo();
    revokeAmidFaults();
  }
  const std::vector<Response> race{accept(spareInvitation_, "spare", 0),
                                   accept(spareInvitation_, "spare", 1),
                                   accept(spareInvitation_, "spare", 2)};
  if (countUses(race, "spare") == 0)
    throw std::runtime_error("an unused invitation does not work: " + await(race[0]).body);
  jumpLeaderClock();
  collectWhileAway();
  restartAll();
  confirmOverTls();
}

void RevokedAccess::prepare() {
  growOld();
  bystander_ = issue(machines_[anyUp()], Holder::Kind::token, 0);
  disabled_ = issue(machines_[anyUp()], Holder::Kind::epoch, 1);
  const size_t first = draw(Holder::kinds);
  holders_.reserve(holderGroups * Holder::kinds);
  for (size_t i = 0; i < holderGroups * Holder::kinds; i++) {
    const auto kind = static_cast<Holder::Kind>((first + i) % Holder::kinds);
    holders_.push_back(issue(machines_[anyUp()], kind, i + 2));
  }
  spareInvitation_ = invite();
  revoke(disabled_, anyUp());
  isPrepared_ = true;
}

void RevokedAccess::splitInTwo() {
  std::vector<size_t> order(machines_.size());
  std::iota(order.begin(), order.end(), 0);
  for (size_t i = 1; i < order.size(); i++) std::swap(order[i], order[draw(i + 1)]);
  const size_t few = 1 + draw((order.size() - 1) / 2);
  const size_t inMinority = order.front(), inMajority = order.back();

  // The split interrupts two uses of one invitation at any step.
  const std::string invitation = invite(), group = "guest" + std::to_string(revoked_);
  std::vector<Response> uses{accept(invitation, group, inMinority),
                             accept(invitation, group, inMajority)};
  runTurns(draw(60));
  for (size_t one = 0; one < few; one++) {
    tell("host " + std::to_string(order[one] + 1) + " is in the minority");
    for (size_t other = few; other < order.size(); other++) machines_.cut(order[one], order[other]);
  }
  jumpClocks();
  // Either before or after the nodes have noticed the split.
  live(milliseconds(draw(2) * draw(15'000)));
  tryToAddRights(inMinority);
  revoke(nextHolder(), inMinority);
  revoke(nextHolder(), inMajority);
  uses.push_back(accept(invitation, group, order[few]));
  await(uses.back());
  revokeAndCrash(order[draw(few)]);
  live(milliseconds(draw(15'000)));
  heal();
  uses.push_back(accept(invitation, group, inMinority));
  countUses(uses, group);
}

void RevokedAccess::revokeAmidFaults() {
  for (size_t faults = 2 + draw(2); faults > 0; faults--) {
    strike(1, true);
    revoke(nextHolder(), anyUp());
  }
  revokeAndCrash(anyUp());
  heal();
}

// The other nodes' clocks stay right, so a 12-hour certificate still needs its revocation.
void RevokedAccess::jumpLeaderClock() {
  revokeEachKind();
  live(twoPasses);
  Machine& collector = machines_[leader()];
  tell("the leader's clock jumps forward by 31 days");
  collector.dateSkew += pastRetention;
  revoke(nextHolder(), leader());  // wakes the collector
  live(twoPasses);
  tell("the leader's clock jumps back");
  collector.dateSkew -= pastRetention;
  live(twoPasses);
}

// A node knows revocations, but misses the erasure of their targets. It returns at about the time
// at which the revocations themselves have become old enough to be erased.
void RevokedAccess::collectWhileAway() {
  revokeEachKind();
  const size_t away = (leader() + 1 + draw(machines_.size() - 1)) % machines_.size();
  tell("host " + std::to_string(away + 1) + " is cut off");
  for (size_t other = 0; other < machines_.size(); other++) {
    if (other != away) machines_.cut(away, other);
  }
  if (draw(2) == 0) machines_.killDroverd(away);
  live(twoPasses);
  tell("all clocks jump forward by 31 days");
  for (const std::unique_ptr<Machine>& each : machines_.all()) each->dateSkew += pastRetention;
  revoke(nextHolder(), leader());
  live(milliseconds(draw(milliseconds(collectorDelay).count() + 1'000)));
  heal();
  live(twoPasses);
  revoke(nextHolder(), anyUp());
  live(twoPasses);
  // Otherwise this phase would pass without a collector.
  const auto removed = std::ranges::find(holders_, Holder::Kind::account, &Holder::kind);
  for (const std::unique_ptr<Machine>& each : machines_.all()) {
    if (each->host->droverd->auth.site.directory().isRevoked(removed->credential.user))
      throw std::runtime_error(each->host->name() + " keeps a revocation that nothing needs");
  }
}

void RevokedAccess::restartAll() {
  tell("all droverds restart");
  for (size_t i = 0; i < machines_.size(); i++) machines_.killDroverd(i);
  for (size_t i = 0; i < machines_.size(); i++) machines_.startDroverd(i);
  live(twoPasses);
}

}  // namespace faults
