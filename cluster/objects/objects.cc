#include "cluster/objects/objects.h"

#include <algorithm>
#include <utility>

#include "cluster/envelope.h"
#include "cluster/objects/objects_impl.h"

namespace cluster {

Objects::Impl::Impl(NodeId self, ObjectOptions options, uint64_t seed, Network& network,
                    ObjectListener& listener)
    : self_(self), options_(options), random_(seed), network_(network), listener_(listener) {}

void Objects::Impl::start(Time now, Slots slots, ObjectStore* store) {
  acceptor_.start(std::move(slots), store);
  if (const Slot* slot = acceptor_.find(votersKey); slot && slot->committed.version)
    committedChanged(votersKey);
  compareAt_ = now;
}

void Objects::Impl::found() {
  take({{votersKey, firstVoters(self_, Voters({self_}), draw())}});
}

// ---- what is kept

// False if the disk does not take them, or there are too many.
bool Objects::Impl::take(const Slots& slots) {
  std::map<std::string, Ballot> known;
  size_t fresh = 0;
  for (const auto& [key, slot] : slots) {
    const Slot* before = acceptor_.find(key);
    if (!before) fresh++;
    known[key] = before ? before->committed.ballot : Ballot();
  }
  if (acceptor_.slots().size() + fresh > options_.maxObjects) return false;
  if (!acceptor_.take(slots)) return false;
  for (const auto& [key, ballot] : known) {
    const Slot* after = acceptor_.find(key);
    if (after && after->committed.ballot != ballot) committedChanged(key);
  }
  return true;
}

// False also if one of them makes no sense.
bool Objects::Impl::takeSlots(const google::protobuf::RepeatedPtrField<wire::ObjectSlot>& slots) {
  Slots all;
  for (const wire::ObjectSlot& each : slots) {
    auto slot = readSlot(each, limits());
    if (!slot) return false;
    all.insert(std::move(*slot));
  }
  return take(all);
}

void Objects::Impl::takeVoters(const wire::ObjectSlot& slot) {
  auto read = readSlot(slot, limits());
  if (read && read->first == votersKey) take({*read});
}

void Objects::Impl::committedChanged(const std::string& key) {
  const ObjectVersion& version = *acceptor_.find(key)->committed.version;
  if (key == votersKey) {
    voters_ = Voters::parse(version.value).value_or(Voters());
    votersIndex_ = version.index;
    followAt_ = Time(0);
  } else {
    listener_.objectChanged(key, version);
  }
}

// By which nobody else may count any more.
uint64_t Objects::Impl::acceptedVoters() const {
  const Slot* slot = acceptor_.find(votersKey);
  return slot ? slot->accepted.index() : 0;
}

void Objects::Impl::tellAll(const std::string& key, const Accepted& decided) {
  wire::Message message = envelope(self_);
  writeSlot(*message.mutable_object_news()->add_slots(), key, {decided.ballot, decided, decided});
  for (const auto& [id, gossip] : members_.living) {
    if (id != self_) network_.stream(id, message);
  }
}

// ---- messages and time

void Objects::Impl::receive(Time now, const NodeId& sender, const wire::Message& message) {
  if (message.has_object_ask()) {
    wire::Message reply = envelope(self_);
    *reply.mutable_object_answer() = answer(message.object_ask());
    if (reply.object_answer().number() != 0) network_.stream(sender, std::move(reply));
  } else if (message.has_object_answer()) {
    answered(now, sender, message.object_answer());
  } else if (message.has_object_news()) {
    takeSlots(message.object_news().slots());
  } else if (message.has_object_digest()) {
    answerDigest(sender, message.object_digest());
  } else if (message.has_object_delta()) {
    takeDelta(now, sender, message.object_delta());
  } else if (message.has_object_copy()) {
    pull(now, sender, message.object_copy().voters(), message.object_copy().number());
  }
}

void Objects::Impl::tick(Time now) {
  std::vector<std::string> due;
  for (const auto& [key, queue] : queues_) {
    if (std::min(queue.front().until, queue.front().retryAt) <= now) due.push_back(key);
  }
  for (const std::string& key : due) {
    auto queue = queues_.find(key);
    if (queue == queues_.end()) continue;
    Proposal& proposal = queue->second.front();
    if (proposal.until <= now) {
      giveUp(now, key);
    } else if (proposal.phase == Phase::waiting) {
      begin(now, key);
    } else {
      askAgain(now, key);
    }
  }
  if (followAt_ <= now) followMembers(now);
  if (compareAt_ <= now) compare(now);
}

Time Objects::Impl::nextTick() const {
  Time next = std::min(followAt_, compareAt_);
  for (const auto& [key, queue] : queues_)
    next = std::min({next, queue.front().until, queue.front().retryAt});
  return next;
}

// ---- the outside

Objects::Objects(NodeId self, ObjectOptions options, uint64_t seed, Network& network,
                 ObjectListener& listener)
    : impl_(std::make_unique<Impl>(self, options, seed, network, listener)) {}
Objects::~Objects() = default;

void Objects::start(Time now, Slots slots, ObjectStore* store) {
  impl_->start(now, std::move(slots), store);
}
void Objects::found() {
  impl_->found();
}
void Objects::leave(Time now) {
  impl_->leave(now);
}
bool Objects::hasLeft() const {
  return impl_->hasLeft();
}
void Objects::setMembers(Time now, Members members) {
  impl_->setMembers(now, std::move(members));
}
void Objects::create(Time now, const std::string& key, std::string value, bool confidential,
                     Done done) {
  ObjectVersion first;
  first.value = std::move(value);
  first.confidential = confidential;
  impl_->create(now, key, std::move(first), std::move(done));
}
void Objects::edit(Time now, const std::string& key, uint64_t index, std::string value, Done done) {
  ObjectVersion next;
  next.value = std::move(value);
  impl_->edit(now, key, index, std::move(next), std::move(done));
}
void Objects::erase(Time now, const std::string& key, uint64_t index, Done done) {
  ObjectVersion next;
  next.deleted = true;
  impl_->edit(now, key, index, std::move(next), std::move(done));
}
const ObjectVersion* Objects::find(const std::string& key) const {
  const Slot* slot = impl_->acceptor().find(key);
  bool isThere = slot && slot->committed.version && !slot->committed.version->deleted;
  return isThere ? slot->committed.version.get() : nullptr;
}
void Objects::each(std::string_view prefix, const ObjectService::TakeObject& take) const {
  const Slots& slots = impl_->acceptor().slots();
  for (auto slot = slots.lower_bound(std::string(prefix));
       slot != slots.end() && slot->first.starts_with(prefix); ++slot) {
    const Accepted& committed = slot->second.committed;
    if (slot->first != votersKey && committed.version && !committed.version->deleted)
      take(slot->first, *committed.version);
  }
}
uint64_t Objects::hash() const {
  return impl_->acceptor().hash();
}
std::set<NodeId> Objects::voters() const {
  return impl_->voters().members();
}
void Objects::receive(Time now, const NodeId& sender, const wire::Message& message) {
  impl_->receive(now, sender, message);
}
void Objects::tick(Time now) {
  impl_->tick(now);
}
Time Objects::nextTick() const {
  return impl_->nextTick();
}

}  // namespace cluster
