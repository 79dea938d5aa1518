#include "cluster/objects/object_wire.h"

#include <limits>

#include "cluster/objects/voters.h"

namespace cluster {
namespace {

// Higher ones are lies: they would leave no room above.
constexpr uint64_t maxCounter = std::numeric_limits<int64_t>::max() / 2;

}  // namespace

void writeBallot(wire::Ballot& to, const Ballot& ballot) {
  to.set_counter(ballot.counter);
  if (ballot.counter > 0) to.set_node(std::string(ballot.node.text()));
}

void writeVersion(wire::ObjectVersion& to, const ObjectVersion& version) {
  to.set_index(version.index);
  to.set_value(version.value);
  to.set_deleted(version.deleted);
  to.set_confidential(version.confidential);
  to.set_edit(version.edit);
  if (version.serial > 0) writeBallot(*to.mutable_origin(), {version.serial, version.creator});
}

void writeSlot(wire::ObjectSlot& to, const std::string& key, const Slot& slot) {
  to.set_key(key);
  if (!slot.accepted.version) return;
  writeBallot(*to.mutable_accepted(), slot.accepted.ballot);
  writeVersion(*to.mutable_version(), *slot.accepted.version);
  if (!slot.committed.version) return;
  writeBallot(*to.mutable_committed(), slot.committed.ballot);
  if (slot.committed.ballot != slot.accepted.ballot)
    writeVersion(*to.mutable_committed_version(), *slot.committed.version);
}

std::optional<Ballot> readBallot(const wire::Ballot& from) {
  if (from.counter() == 0 && from.node().empty()) return Ballot();
  std::optional<NodeId> node = NodeId::parse(from.node());
  if (!node || from.counter() == 0 || from.counter() > maxCounter) return std::nullopt;
  return Ballot{from.counter(), *node};
}

std::shared_ptr<const ObjectVersion> readVersion(const wire::ObjectVersion& from,
                                                 const ObjectLimits& limits) {
  bool isBad = from.index() == 0 || from.index() > maxCounter ||
               from.value().size() > limits.maxValue || (from.deleted() && !from.value().empty());
  std::optional<Ballot> origin = readBallot(from.origin());
  if (isBad || !origin) return nullptr;
  ObjectVersion version;
  version.index = from.index();
  version.value = from.value();
  version.deleted = from.deleted();
  version.confidential = from.confidential();
  version.edit = from.edit();
  version.creator = origin->node;
  version.serial = origin->counter;
  return std::make_shared<const ObjectVersion>(std::move(version));
}

std::optional<std::pair<std::string, Slot>> readSlot(const wire::ObjectSlot& from,
                                                     const ObjectLimits& limits) {
  std::optional<Ballot> accepted = readBallot(from.accepted());
  std::optional<Ballot> committed = readBallot(from.committed());
  if (!isKey(from.key(), limits) || !accepted || !committed || *committed > *accepted)
    return std::nullopt;
  Slot slot;
  if (accepted->counter == 0) return std::pair(from.key(), slot);
  slot.accepted = {*accepted, readVersion(from.version(), limits)};
  if (committed->counter > 0) {
    slot.committed = *committed == *accepted
                         ? slot.accepted
                         : Accepted{*committed, readVersion(from.committed_version(), limits)};
  }
  bool isWhole = slot.accepted.version && (committed->counter == 0 || slot.committed.version);
  if (!isWhole) return std::nullopt;
  for (const Accepted* each : {&slot.accepted, &slot.committed}) {
    if (from.key() == votersKey && each->version && !Voters::parse(each->version->value))
      return std::nullopt;
  }
  return std::pair(from.key(), std::move(slot));
}

std::string encodeSlot(const std::string& key, const Slot& slot) {
  wire::ObjectSlot kept;
  writeSlot(kept, key, slot);
  writeBallot(*kept.mutable_promised(), slot.promised);
  return kept.SerializeAsString();
}

std::optional<std::pair<std::string, Slot>> decodeSlot(const std::string& bytes,
                                                       const ObjectLimits& limits) {
  wire::ObjectSlot kept;
  if (!kept.ParseFromString(bytes)) return std::nullopt;
  auto slot = readSlot(kept, limits);
  std::optional<Ballot> promised = readBallot(kept.promised());
  if (!slot || !promised || *promised < slot->second.accepted.ballot) return std::nullopt;
  slot->second.promised = *promised;
  return slot;
}

bool isKey(const std::string& key, const ObjectLimits& limits) {
  return !key.empty() && key.size() <= limits.maxKey;
}

}  // namespace cluster
