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
  for (const char* key : {votersKey, collectedKey}) {
    if (const Slot* slot = acceptor_.find(key); slot && slot->committed.version)
      committedChanged(key);
  }
  for (const auto& [key, slot] : acceptor_.slots()) {
    const ObjectVersion* version = slot.accepted.version.get();
    if (version && version->creator == self_ && version->serial >> 32 == generation_)
      lastSerial_ = std::max(lastSerial_, version->serial);
  }
  compareAt_ = now;
}

void Objects::Impl::found() {
  take({{votersKey, firstVoters(self_, Voters({self_}), draw())}});
}

// ---- what is kept

// False if the disk does not take them, or there are too many. A new collection is applied alone,
// because the other slots belong to the generation that it ends.
bool Objects::Impl::take(const Slots& slots) {
  auto collection = slots.find(collectedKey);
  uint64_t generation = collection == slots.end() ? 0 : collection->second.committed.index();
  if (generation > generation_)
    return generation == generation_ + 1 && advance({*collection}) && slots.size() == 1;
  if (!hasRoomFor(slots)) return false;
  if (store(slots, {})) return true;
  holdInMemory(slots);
  return false;
}

bool Objects::Impl::hasRoomFor(const Slots& slots) const {
  size_t fresh = 0;
  for (const auto& [key, slot] : slots) fresh += key != collectedKey && !acceptor_.find(key);
  return fresh <= capacityLeft();
}

// A committed version is a fact whether or not this disk has it, so the node acts on it. It never
// offers such a version to another member.
void Objects::Impl::holdInMemory(const Slots& slots) {
  for (const auto& [key, slot] : slots) {
    const Accepted* known = committed(key);
    const Accepted& news = slot.committed;
    if (isInternalKey(key) || !news.version || (known && news.ballot <= known->ballot)) continue;
    if (!known && unsaved_.size() >= capacityLeft()) continue;
    unsaved_[key] = {news.ballot, news, news};
    listener_.objectChanged(key, *news.version);
  }
}

bool Objects::Impl::storeUnsaved() {
  if (!acceptor_.take(unsaved_)) return false;
  unsaved_.clear();
  return true;
}

const Accepted* Objects::Impl::committed(const std::string& key) const {
  const auto unsaved = unsaved_.find(key);
  const Slot* slot = unsaved == unsaved_.end() ? acceptor_.find(key) : &unsaved->second;
  return slot && slot->committed.version ? &slot->committed : nullptr;
}

void Objects::Impl::each(std::string_view prefix, const ObjectService::TakeObject& take) const {
  const Slots* slots = &acceptor_.slots();
  Slots merged;
  if (!unsaved_.empty()) {
    merged = unsaved_;
    merged.insert(slots->begin(), slots->end());
    slots = &merged;
  }
  for (auto slot = slots->lower_bound(std::string(prefix));
       slot != slots->end() && slot->first.starts_with(prefix); ++slot) {
    const ObjectVersion* version = slot->second.committed.version.get();
    if (!isInternalKey(slot->first) && version && !version->deleted) take(slot->first, *version);
  }
}

// Deletes `dropped`, merges `slots`, and notifies the listener.
bool Objects::Impl::store(const Slots& slots, const std::set<std::string>& dropped) {
  if (!storeUnsaved()) return false;
  std::map<std::string, Accepted> known;
  for (const auto& [key, slot] : slots) known[key];
  for (const std::string& key : dropped) known[key];
  for (auto& [key, before] : known) {
    if (const Slot* slot = acceptor_.find(key)) before = slot->committed;
  }
  if (!acceptor_.take(slots, dropped)) return false;
  for (const auto& [key, before] : known) {
    const Slot* after = acceptor_.find(key);
    if (after && after->committed.version) {
      if (after->committed.version != before.version) committedChanged(key);
    } else if (before.version && before.version->deleted) {
      collected_++;
    } else if (before.version) {
      listener_.objectChanged(key, {.index = before.index() + 1, .value = {}, .deleted = true});
    }
  }
  return true;
}

// `collected` does not count, so that a full cluster can still collect.
size_t Objects::Impl::capacityLeft() const {
  size_t count = acceptor_.slots().size() - (acceptor_.find(collectedKey) ? 1 : 0);
  return options_.maxObjects - std::min(count, options_.maxObjects);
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
  } else if (key == collectedKey) {
    generation_ = version.index;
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
  wire::Message message = newMessage();
  writeSlot(*message.mutable_object_news()->add_slots(), key, {decided.ballot, decided, decided});
  for (const auto& [id, gossip] : members_.living) {
    if (id != self_) network_.stream(id, message);
  }
}

// ---- messages and time

wire::Message Objects::Impl::newMessage() const {
  wire::Message message = envelope(self_);
  message.set_object_generation(generation_);
  return message;
}

void Objects::Impl::receive(Time now, const NodeId& sender, const wire::Message& message) {
  if (message.body_case() < wire::Message::kObjectAsk ||
      message.body_case() > wire::Message::kObjectSnapshot)
    return;
  if (message.object_generation() < generation_) {
    serveEarlierGeneration(sender, message);
  } else if (message.object_generation() > generation_) {
    followLaterGeneration(now, sender, message);
  } else if (message.has_object_ask()) {
    wire::Message reply = newMessage();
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
void Objects::setTimeouts(Time answerWithin, Time retryAfter) {
  impl_->setTimeouts(answerWithin, retryAfter);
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
  const Accepted* committed = impl_->committed(key);
  return committed && !committed->version->deleted ? committed->version.get() : nullptr;
}
void Objects::each(std::string_view prefix, const ObjectService::TakeObject& take) const {
  impl_->each(prefix, take);
}
uint64_t Objects::hash() const {
  return impl_->acceptor().hash();
}
std::set<NodeId> Objects::voters() const {
  return impl_->voters().members();
}
uint64_t Objects::generation() const {
  return impl_->generation();
}
Objects::Tombstones Objects::tombstones() const {
  return impl_->tombstones();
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
