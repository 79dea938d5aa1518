#include "cluster/objects/acceptor.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"

namespace cluster {
namespace {

uint64_t hashOfBallot(const Ballot& ballot, uint64_t seed) {
  return base::hashOf(ballot.node.text(), seed ^ base::spread(ballot.counter));
}

// 0 for one of which nothing was accepted: a promise alone is nobody else's business.
uint64_t hashOfSlot(const std::string& key, const Slot& slot) {
  if (!slot.accepted.version) return 0;
  uint64_t accepted = hashOfBallot(slot.accepted.ballot, base::hashOf(key));
  return hashOfBallot(slot.committed.ballot, accepted);
}

}  // namespace

void Acceptor::start(Slots slots, ObjectStore* store) {
  slots_ = std::move(slots);
  store_ = store;
  buckets_ = {};
  for (const auto& [key, slot] : slots_) buckets_[bucketOf(key)] ^= hashOfSlot(key, slot);
}

const Slot* Acceptor::find(const std::string& key) const {
  auto found = slots_.find(key);
  return found == slots_.end() ? nullptr : &found->second;
}

Acceptor::Answer Acceptor::promise(const std::string& key, const Ballot& ballot) {
  const Slot* found = find(key);
  Slot slot = found ? *found : Slot();
  if (ballot < slot.promised) return Answer::preempted;
  if (ballot == slot.promised) return Answer::done;
  slot.promised = ballot;
  return put({{key, std::move(slot)}}) ? Answer::done : Answer::unwritable;
}

Acceptor::Answer Acceptor::accept(const std::string& key, const Accepted& proposal) {
  const Slot* found = find(key);
  Slot slot = found ? *found : Slot();
  if (proposal.ballot < slot.promised) return Answer::preempted;
  if (proposal.ballot == slot.accepted.ballot) return Answer::done;
  slot.promised = proposal.ballot;
  slot.accepted = proposal;
  return put({{key, std::move(slot)}}) ? Answer::done : Answer::unwritable;
}

bool Acceptor::take(const Slots& slots, const std::set<std::string>& dropped) {
  Slots news;
  for (const std::string& key : dropped) news[key] = Slot();
  for (const auto& [key, theirs] : slots) {
    const Slot* found = dropped.contains(key) ? nullptr : find(key);
    Slot slot = found ? *found : Slot();
    bool isNews = false;
    for (const Accepted* each : {&theirs.accepted, &theirs.committed}) {
      if (!each->version || each->ballot <= slot.accepted.ballot) continue;
      slot.accepted = *each;
      isNews = true;
    }
    if (theirs.committed.version && theirs.committed.ballot > slot.committed.ballot) {
      slot.committed = theirs.committed;
      isNews = true;
    }
    slot.promised = std::max(slot.promised, slot.accepted.ballot);
    if (isNews) news[key] = std::move(slot);
  }
  return news.empty() || put(std::move(news));
}

bool Acceptor::put(Slots slots) {
  if (store_ && !store_->keep(slots)) return false;
  for (auto& [key, slot] : slots) {
    Slot& here = slots_[key];
    buckets_[bucketOf(key)] ^= hashOfSlot(key, here) ^ hashOfSlot(key, slot);
    here = std::move(slot);
    if (here.isEmpty()) slots_.erase(key);
  }
  return true;
}

size_t Acceptor::bucketOf(const std::string& key) {
  return base::hashOf(key) % bucketCount;
}

uint64_t Acceptor::hash() const {
  uint64_t hash = 0;
  for (uint64_t bucket : buckets_) hash = base::spread(hash ^ bucket);
  return hash;
}

}  // namespace cluster
