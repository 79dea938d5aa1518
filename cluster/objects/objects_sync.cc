// Copies what others have and we lack: now and then from anybody, and when the voters change from
// whoever is to be copied.

#include <algorithm>
#include <utility>

#include "cluster/objects/objects_impl.h"

namespace cluster {
namespace {

constexpr Time pullWithin(2'000);
// Who was away compares more often for a while: some of those it asks may still be out of reach.
constexpr Time catchUpFor(5'000), catchUpEvery(250);

bool isIn(uint64_t buckets, const std::string& key) {
  return (buckets >> Acceptor::bucketOf(key) & 1) != 0;
}

}  // namespace

// Nearly always both have the same, so the question is one datagram and needs no answer. A lost one
// is made good by the next.
void Objects::Impl::compare(Time now) {
  compareAt_ = now + options_.compareEvery / 2 + Time(draw() % options_.compareEvery.count());
  bool catchesUp = missedUntil_ && now < *missedUntil_ + catchUpFor;
  if (now >= returnedAt_ + catchUpFor) returned_.clear();
  if (catchesUp || !returned_.empty()) compareAt_ = std::min(compareAt_, now + catchUpEvery);
  std::vector<Receiver> others;
  for (const auto& [id, gossip] : members_.living) {
    const bool isCandidate = catchesUp || returned_.empty() || returned_.contains(id);
    if (id != self_ && isCandidate) others.push_back({id, gossip});
  }
  if (!catchesUp && returned_.empty()) finishLeft(now);
  if (others.empty()) return;
  wire::Message message = newMessage();
  message.mutable_object_digest()->set_voters(votersIndex_);
  message.mutable_object_digest()->set_hash(acceptor_.hash());
  const uint64_t choice = draw();
  const bool isStream = draw() % streamEvery == 0;
  if (!comparisons_.allowsAnyPeer(acceptor_.hash(), isStream))
    others = neighborsOf(self_, std::move(others));
  const Receiver& other = others[choice % others.size()];
  if (isStream) {
    network_.stream(other.id, std::move(message));
  } else {
    network_.datagram(other, std::move(message));
  }
}

// Whoever proposed something may have died when a majority had accepted it, and before it told them
// that. So what was accepted and is not committed for long is brought to an end, by the first of
// the voters that live. The same node collects tombstones.
void Objects::Impl::finishLeft(Time now) {
  std::map<std::string, Ballot> before = std::exchange(left_, {});
  for (const NodeId& id : voters_.members()) {
    if (id == self_) break;
    if (members_.living.contains(id)) return;
  }
  if (!voters_.contains(self_)) return;
  for (const auto& [key, slot] : acceptor_.slots()) {
    bool isOpen = key != votersKey && slot.accepted.ballot > slot.committed.ballot;
    if (isOpen && !queues_.contains(key)) left_[key] = slot.accepted.ballot;
  }
  for (const auto& [key, ballot] : before) {
    auto still = left_.find(key);
    if (still == left_.end() || still->second != ballot) continue;
    Proposal proposal;
    proposal.aim = Aim::finish;
    enqueue(now, key, std::move(proposal));
  }
  collect(now);
}

void Objects::Impl::answerCompare(const NodeId& sender, const wire::ObjectDigest& digest) {
  if (digest.hash() == acceptor_.hash()) return;
  wire::Message message = newMessage();
  message.mutable_object_copy()->set_voters(digest.voters());
  network_.stream(sender, std::move(message));
}

// In place of one that is under way, unless that is of the same kind and goes on.
void Objects::Impl::pull(Time now, const NodeId& from, uint64_t votersIndex, uint64_t tell) {
  Pull& pull = pulls_[from];
  bool isSame = pull.votersIndex == votersIndex && pull.tell == tell && pull.until > now;
  if (from == self_ || isSame) return;
  pull = Pull();
  pull.number = ++lastNumber_;
  pull.votersIndex = votersIndex;
  pull.tell = tell;
  pull.until = now + pullWithin;
  sendDigest(from, pull, false);
}

void Objects::Impl::sendDigest(const NodeId& to, const Pull& pull, bool withVoters) {
  wire::Message message = newMessage();
  wire::ObjectDigest& digest = *message.mutable_object_digest();
  digest.set_number(pull.number);
  digest.set_voters(pull.votersIndex);
  digest.set_hash(acceptor_.hash());
  digest.set_buckets(pull.buckets);
  const Slot* voters = withVoters ? acceptor_.find(votersKey) : nullptr;
  if (voters) writeSlot(*digest.mutable_voters_slot(), votersKey, *voters);
  for (const auto& [key, slot] : acceptor_.slots()) {
    if (!slot.accepted.version || !isIn(pull.buckets, key)) continue;
    wire::ObjectHave& have = *digest.add_have();
    have.set_key(key);
    writeBallot(*have.mutable_accepted(), slot.accepted.ballot);
    writeBallot(*have.mutable_committed(), slot.committed.ballot);
  }
  network_.stream(to, std::move(message));
}

// By whom we know that we do not count any more counts, so all that the voters before decided is
// here by then, as far as it ever will be.
void Objects::Impl::answerDigest(const NodeId& sender, const wire::ObjectDigest& digest) {
  if (digest.number() == 0) return answerCompare(sender, digest);
  if (digest.has_voters_slot()) takeVoters(digest.voters_slot());
  wire::Message message = newMessage();
  wire::ObjectDelta& delta = *message.mutable_object_delta();
  delta.set_number(digest.number());
  delta.set_voters(acceptedVoters());
  bool isBehind = acceptedVoters() < digest.voters();
  if (!isBehind && digest.hash() != acceptor_.hash()) {
    if (digest.buckets() == 0) {
      for (uint64_t bucket : acceptor_.buckets()) delta.add_bucket_hashes(bucket);
    } else {
      fillDelta(delta, digest);
    }
  }
  network_.stream(sender, std::move(message));
}

void Objects::Impl::fillDelta(wire::ObjectDelta& delta, const wire::ObjectDigest& digest) const {
  std::map<std::string_view, const wire::ObjectHave*> theirs;
  for (const wire::ObjectHave& have : digest.have()) theirs[have.key()] = &have;
  size_t bytes = 0;
  for (const auto& [key, slot] : acceptor_.slots()) {
    if (!slot.accepted.version || !isIn(digest.buckets(), key)) continue;
    auto have = theirs.find(key);
    if (have != theirs.end()) {
      std::optional<Ballot> accepted = readBallot(have->second->accepted());
      std::optional<Ballot> committed = readBallot(have->second->committed());
      bool isNews = !accepted || !committed || slot.accepted.ballot > *accepted ||
                    slot.committed.ballot > *committed;
      if (!isNews) continue;
    }
    if (bytes > options_.maxDelta) {
      delta.set_more(true);
      return;
    }
    writeSlot(*delta.add_slots(), key, slot);
    bytes += key.size() + slot.accepted.version->value.size();
  }
}

void Objects::Impl::takeDelta(Time now, const NodeId& sender, const wire::ObjectDelta& delta) {
  auto found = pulls_.find(sender);
  if (found == pulls_.end() || found->second.number != delta.number()) return;
  Pull& pull = found->second;
  pull.until = now + pullWithin;
  if (delta.voters() < pull.votersIndex) {
    if (std::exchange(pull.toldVoters, true)) return;
    return sendDigest(sender, pull, true);
  }
  if (delta.bucket_hashes_size() == static_cast<int>(Acceptor::bucketCount)) {
    const Acceptor::Buckets& ours = acceptor_.buckets();
    for (size_t i = 0; i < Acceptor::bucketCount; i++) {
      if (delta.bucket_hashes(static_cast<int>(i)) != ours[i]) pull.buckets |= uint64_t{1} << i;
    }
    if (pull.buckets != 0) return sendDigest(sender, pull, false);
  }
  // If not, tried again later, from the beginning.
  if (!takeSlots(delta.slots())) return;
  // Nothing more without anything would go on for ever.
  if (delta.more() && delta.slots_size() > 0) return sendDigest(sender, pull, false);
  pulled(now, sender);
}

void Objects::Impl::pulled(Time now, const NodeId& from) {
  Pull pull = pulls_.extract(from).mapped();
  if (pull.tell != 0) {
    wire::Message message = newMessage();
    message.mutable_object_answer()->set_number(pull.tell);
    message.mutable_object_answer()->set_verdict(wire::ObjectAnswer::COPIED);
    network_.stream(from, std::move(message));
  }
  Proposal* change = changing(Phase::gathering);
  if (change && pull.votersIndex == change->proposed->index) gathered(now, from);
}

}  // namespace cluster
