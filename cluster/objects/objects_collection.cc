// Collects tombstones. docs/design/cluster.md explains why an erased object cannot come back.
//
// A collection is a version of the object `collected` that lists the keys to delete, and its index
// is the generation. A member deletes those keys in the transaction that stores the collection.
// Members exchange objects only within one generation. A member that missed one collection applies
// it; a member that missed more replaces its objects with a snapshot.

#include <algorithm>
#include <utility>

#include "cluster/objects/objects_impl.h"

namespace cluster {
namespace {

constexpr Time snapshotPageTimeout(2'000);
// Keeps counterFloor() within the range of a ballot.
constexpr uint64_t maxGeneration = uint64_t{1} << 29;

struct Collection {
  std::set<std::string> keys;
  std::map<NodeId, uint64_t> serials;  // the highest that was ever collected, by creator

  // Returns true if the object was provably in no collection up to this one.
  bool neverCollected(const ObjectVersion& version) const {
    auto highest = serials.find(version.creator);
    return version.serial > (highest == serials.end() ? 0 : highest->second);
  }
};

std::string encodeCollection(const Collection& collection) {
  wire::ObjectCollection encoded;
  for (const std::string& key : collection.keys) encoded.add_keys(key);
  for (const auto& [id, serial] : collection.serials)
    writeBallot(*encoded.add_origins(), {serial, id});
  return encoded.SerializeAsString();
}

// Returns the committed collection in `slots`, or an empty one if there is none.
std::optional<Collection> collectionIn(const Slots& slots) {
  auto slot = slots.find(collectedKey);
  if (slot == slots.end() || !slot->second.committed.version) return Collection();
  wire::ObjectCollection encoded;
  if (!encoded.ParseFromString(slot->second.committed.version->value)) return std::nullopt;
  Collection collection{{encoded.keys().begin(), encoded.keys().end()}, {}};
  for (const wire::Ballot& each : encoded.origins()) {
    std::optional<Ballot> origin = readBallot(each);
    if (!origin) return std::nullopt;
    collection.serials[origin->node] = origin->counter;
  }
  return collection;
}

// A key can be used again after its tombstone was collected; the origin tells the objects apart.
Ballot originOf(const Slot& slot) {
  const ObjectVersion& version = *(slot.committed.version ? slot.committed : slot.accepted).version;
  return {version.serial, version.creator};
}

// Returns true if `ours` remains valid after a snapshot: the snapshot has the same object, or the
// object was created without a quorum and the cluster has not received it yet.
bool survivesSnapshot(const std::string& key, const Slot& ours, const Slots& snapshot,
                      const Collection& last) {
  if (ours.committed.version && last.neverCollected(*ours.committed.version)) return true;
  auto theirs = snapshot.find(key);
  return theirs != snapshot.end() && originOf(theirs->second) == originOf(ours);
}

}  // namespace

Objects::Tombstones Objects::Impl::tombstones() const {
  Tombstones counts{0, collected_};
  for (const auto& [key, slot] : acceptor_.slots()) counts.stored += slot.isTombstone();
  return counts;
}

// Objects of generation 0 have no origin.
void Objects::Impl::setOrigin(ObjectVersion& first) {
  if (generation_ == 0) return;
  lastSerial_ = std::max(lastSerial_, counterFloor()) + 1;
  first.creator = self_;
  first.serial = lastSerial_;
}

// Returns the members that cannot take part in a collection.
std::vector<NodeId> Objects::Impl::blockers() const {
  std::set<NodeId> all = voters_.members();
  all.insert(members_.counting.begin(), members_.counting.end());
  std::erase_if(all, [&](const NodeId& id) {
    return members_.living.contains(id) || members_.removed.contains(id);
  });
  return {all.begin(), all.end()};
}

void Objects::Impl::collect(Time now) {
  size_t threshold = capacityLeft() < reserve() + options_.collectAt ? 1 : options_.collectAt;
  if (tombstones().stored < threshold || queues_.contains(collectedKey) || !blockers().empty())
    return;
  std::optional<Collection> next = collectionIn(acceptor_.slots());
  if (!next) return;
  next->keys.clear();
  size_t bytes = 0;
  for (const auto& [key, slot] : acceptor_.slots()) {
    if (!slot.isTombstone()) continue;
    next->keys.insert(key);
    const ObjectVersion& version = *slot.committed.version;
    if (next->neverCollected(version)) next->serials[version.creator] = version.serial;
    bytes += key.size();
    if (bytes > options_.maxDelta) break;
  }
  Proposal proposal;
  proposal.aim = Aim::collect;
  proposal.index = generation_;
  proposal.next.value = encodeCollection(*next);
  enqueue(now, collectedKey, std::move(proposal));
}

// Enters the generation of the collection in `slots`, in one transaction. Unless that is the next
// generation, `slots` must be a complete snapshot that is part of `survey_`.
bool Objects::Impl::advance(const Slots& slots) {
  std::optional<Collection> last = collectionIn(slots);
  uint64_t generation = slots.at(collectedKey).committed.index();
  if (!last || generation >= maxGeneration) return false;
  // The collection also deletes what is only in memory.
  if (!storeUnsaved()) return false;
  bool isSnapshot = generation > generation_ + 1;
  std::set<std::string> dropped;
  for (const auto& [key, slot] : acceptor_.slots()) {
    if (isInternalKey(key)) continue;
    // A promise alone is obsolete: proposals restart below, with ballots above counterFloor().
    bool isDropped = !slot.accepted.version ||
                     (isSnapshot ? !survey_.survivors.contains(key) : last->keys.contains(key));
    if (isDropped) dropped.insert(key);
  }
  if (!store(slots, dropped)) return false;
  snapshot_.reset();
  survey_ = {};
  for (auto& [key, queue] : queues_) {
    if (isInternalKey(key)) continue;
    Proposal& proposal = queue.front();
    proposal.phase = Phase::waiting;
    proposal.retryAt = Time(0);
    bool isNew = proposal.aim == Aim::create && last->neverCollected(proposal.next);
    if (!proposal.mayBeIn || (isSnapshot ? isNew : !last->keys.contains(key))) continue;
    // Its value may have been committed, erased and collected. It ends as `unknown`, since a retry
    // would bring the object back.
    proposal.aim = Aim::edit;
    proposal.until = Time(0);
  }
  return true;
}

// Ignores the content of `message`, and sends what the sender needs to catch up.
void Objects::Impl::serveEarlierGeneration(const NodeId& sender, const wire::Message& message) {
  wire::Message response = newMessage();
  if (!message.has_object_snapshot_request() || message.object_generation() + 1 == generation_) {
    writeSlot(*response.mutable_object_news()->add_slots(), collectedKey,
              *acceptor_.find(collectedKey));
    return network_.stream(sender, std::move(response));
  }
  wire::ObjectSnapshot& page = *response.mutable_object_snapshot();
  page.set_after(message.object_snapshot_request().after());
  size_t bytes = 0;
  auto slot = acceptor_.slots().upper_bound(page.after());
  for (; slot != acceptor_.slots().end() && bytes <= options_.maxDelta; ++slot) {
    if (!slot->second.accepted.version) continue;
    writeSlot(*page.add_slots(), slot->first, slot->second);
    bytes += slot->first.size() + slot->second.accepted.version->value.size();
  }
  page.set_more(slot != acceptor_.slots().end());
  network_.stream(sender, std::move(response));
}

void Objects::Impl::followLaterGeneration(Time now, const NodeId& sender,
                                          const wire::Message& message) {
  uint64_t generation = message.object_generation();
  bool isNext = generation == generation_ + 1;
  const auto& news = message.object_news().slots();
  if (isNext && news.size() == 1 && news[0].key() == collectedKey) {
    takeSlots(news);
    return;
  }
  const wire::ObjectSnapshot& page = message.object_snapshot();
  if (!snapshot_ || snapshot_->until <= now) {
    snapshot_ = Snapshot{sender, generation};
  } else if (isNext || !message.has_object_snapshot() || sender != snapshot_->from ||
             generation != snapshot_->generation || page.after() != snapshot_->lastKey()) {
    return;
  } else {
    for (const wire::ObjectSlot& each : page.slots()) {
      auto slot = readSlot(each, limits());
      if (!slot || !slot->second.accepted.version) return;
      if (snapshot_->slots.size() > 2 * options_.maxObjects) return;
      snapshot_->slots.insert(std::move(*slot));
    }
    if (!page.more()) return finishSnapshot(now, *std::exchange(snapshot_, std::nullopt));
  }
  requestSnapshotPage(now);
}

void Objects::Impl::requestSnapshotPage(Time now) {
  snapshot_->until = now + snapshotPageTimeout;
  wire::Message request = newMessage();
  request.mutable_object_snapshot_request()->set_after(snapshot_->lastKey());
  network_.stream(snapshot_->from, std::move(request));
}

// Adds to the survivors. Returns true if applying the snapshot would still delete a live object.
bool Objects::Impl::surveyObjects(const Slots& snapshot) {
  const Collection last = collectionIn(snapshot).value_or(Collection());
  bool deletesLiveObject = false;
  for (const auto& [key, slot] : acceptor_.slots()) {
    if (isInternalKey(key) || !slot.accepted.version) continue;
    if (survivesSnapshot(key, slot, snapshot, last)) survey_.survivors.insert(key);
    if (slot.committed.version && !slot.isTombstone() && !survey_.survivors.contains(key))
      deletesLiveObject = true;
  }
  return deletesLiveObject;
}

// One member may not have received an object yet. The object is known to be collected only if a
// majority of the voters lacks it. This node counts toward that majority, because it has decided
// nothing since it was out of the voters.
void Objects::Impl::finishSnapshot(Time now, const Snapshot& snapshot) {
  const Slots& slots = snapshot.slots;
  const auto last = slots.find(collectedKey), theirs = slots.find(votersKey);
  if (last == slots.end() || last->second.committed.index() != snapshot.generation) return;
  if (!storeUnsaved()) return;
  if (survey_.generation != snapshot.generation) survey_ = {snapshot.generation, votersIndex_};
  if (!surveyObjects(slots)) {
    advance(slots);
    return;
  }
  if (theirs == slots.end() || !theirs->second.committed.version) return;
  const ObjectVersion& version = *theirs->second.committed.version;
  const Voters voters = Voters::parse(version.value).value_or(Voters());
  if (version.index >= survey_.votersIndex) {
    if (std::exchange(survey_.votersIndex, version.index) != version.index) survey_.sources.clear();
    survey_.sources.insert({snapshot.from, self_});
    if (voters.isMajority(survey_.sources, members_.removed)) {
      advance(slots);
      return;
    }
  }
  std::vector<NodeId> others;
  for (const NodeId& id : voters.members()) {
    const bool isAsked = id == self_ || id == snapshot.from || survey_.sources.contains(id);
    if (!isAsked && members_.living.contains(id)) others.push_back(id);
  }
  // With no voter left to ask, the timeout delays the next attempt.
  snapshot_ = Snapshot{self_, snapshot.generation, now + snapshotPageTimeout};
  if (others.empty()) return;
  snapshot_->from = others[draw() % others.size()];
  requestSnapshotPage(now);
}

}  // namespace cluster
