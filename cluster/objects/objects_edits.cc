// The proposer of CASPaxos: an edit in two phases, and what becomes of it.

#include <algorithm>
#include <utility>

#include "cluster/environment.h"
#include "cluster/objects/objects_impl.h"

namespace cluster {

void Objects::Impl::create(Time now, const std::string& key, ObjectVersion first, Done done) {
  first.index = 1;
  Proposal proposal;
  proposal.aim = Aim::create;
  proposal.next = std::move(first);
  proposal.done = std::move(done);
  enqueue(now, key, std::move(proposal));
}

void Objects::Impl::edit(Time now, const std::string& key, uint64_t index, ObjectVersion next,
                         Done done) {
  Proposal proposal;
  proposal.aim = Aim::edit;
  proposal.index = index;
  proposal.next = std::move(next);
  proposal.done = std::move(done);
  enqueue(now, key, std::move(proposal));
}

void Objects::Impl::enqueue(Time now, const std::string& key, Proposal proposal) {
  bool isOurs = proposal.aim == Aim::create || proposal.aim == Aim::edit;
  const size_t keptFree = key.starts_with(revocationObjects) ? 0 : reserve();
  const bool isNew = proposal.aim == Aim::create ||
                     (proposal.aim == Aim::edit && proposal.index == 0 && !acceptor_.find(key));
  bool isFull = isNew && capacityLeft() <= keptFree;
  bool isTooLarge = !isKey(key, limits()) || proposal.next.value.size() > options_.maxValue;
  if (isOurs && (isTooLarge || isFull || isInternalKey(key))) {
    EditResult refusal{Verdict::refused, 0, isFull ? blockers() : std::vector<NodeId>()};
    if (proposal.done) proposal.done(refusal);
    return;
  }
  proposal.until = now + options_.answerWithin;
  proposal.next.edit = draw();
  Queue& queue = queues_[key];
  queue.push_back(std::move(proposal));
  if (queue.size() == 1) begin(now, key);
}

// ---- the first phase

// With a new ballot, counting by the voters that are committed now. Not while there are newer ones
// of which it is not known whether a majority has them: others may count by those already.
void Objects::Impl::begin(Time now, const std::string& key) {
  Proposal& proposal = queues_.at(key).front();
  byNumber_.erase(proposal.number);
  proposal.phase = Phase::waiting;
  proposal.retryAt = now + options_.retryAfter;
  proposal.votersIndex = votersIndex_;
  proposal.voters = voters_;
  proposal.said.clear();
  if (proposal.index == 0 && !proposal.mayBeIn) setOrigin(proposal.next);
  bool isUnsettled = key != votersKey && acceptedVoters() > votersIndex_;
  if (isUnsettled) finishVoters(now);
  if (isUnsettled || votersIndex_ == 0) return;

  proposal.number = ++lastNumber_;
  byNumber_[proposal.number] = key;
  proposal.toldVoters.clear();
  proposal.best = {};
  proposal.bestCommitted = {};
  proposal.gathered.clear();
  proposal.copied.clear();
  proposal.isFinishing = false;
  if (proposal.aim == Aim::create) {
    // Nobody else makes this one, so there is nothing to ask before.
    proposal.ballot = {1, self_};
    proposal.mayBeIn = true;
    propose(now, key, std::make_shared<const ObjectVersion>(proposal.next));
    return;
  }
  const Slot* slot = acceptor_.find(key);
  uint64_t highest = std::max(proposal.ballot.counter, slot ? slot->promised.counter : 0);
  if (const Accepted* last = committed(key)) highest = std::max(highest, last->ballot.counter);
  proposal.ballot = {std::max(highest, counterFloor()) + 1, self_};
  proposal.phase = Phase::preparing;
  ask(now, key, asked(key, proposal), false);
}

// Ourselves always: what we have is known to us. Non-voters take part in changes of the voters and
// in collections.
std::set<NodeId> Objects::Impl::asked(const std::string& key, const Proposal& proposal) const {
  std::set<NodeId> whom = proposal.voters.members();
  if (isInternalKey(key)) whom.insert(members_.counting.begin(), members_.counting.end());
  for (const NodeId& id : members_.removed) whom.erase(id);
  whom.insert(self_);
  return whom;
}

void Objects::Impl::askAgain(Time now, const std::string& key) {
  Proposal& proposal = queues_.at(key).front();
  proposal.retryAt = now + options_.retryAfter;
  if (proposal.phase == Phase::gathering) return gather(now);
  if (proposal.phase == Phase::spreading) return spread(now);
  std::set<NodeId> silent = asked(key, proposal);
  for (const NodeId& id : proposal.said) silent.erase(id);
  ask(now, key, silent, false);
}

// The proposal may have ended when this returns.
void Objects::Impl::ask(Time now, const std::string& key, const std::set<NodeId>& whom,
                        bool withVoters) {
  const Proposal& proposal = queues_.at(key).front();
  wire::Message message = newMessage();
  wire::ObjectAsk& ask = *message.mutable_object_ask();
  ask.set_number(proposal.number);
  ask.set_key(key);
  writeBallot(*ask.mutable_ballot(), proposal.ballot);
  ask.set_voters(proposal.votersIndex);
  if (proposal.phase == Phase::accepting) writeVersion(*ask.mutable_accept(), *proposal.proposed);
  if (withVoters) writeSlot(*ask.mutable_voters_slot(), votersKey, *acceptor_.find(votersKey));
  for (const NodeId& id : whom) {
    if (id != self_) network_.stream(id, message);
  }
  if (whom.contains(self_)) answered(now, self_, answer(ask));
}

// Without a number: nothing to be said, since the question makes no sense or the disk takes
// nothing.
wire::ObjectAnswer Objects::Impl::answer(const wire::ObjectAsk& ask) {
  wire::ObjectAnswer answer;
  std::optional<Ballot> ballot = readBallot(ask.ballot());
  if (!isKey(ask.key(), limits()) || !ballot || ballot->counter == 0) return answer;
  Accepted proposal{*ballot, ask.has_accept() ? readVersion(ask.accept(), limits()) : nullptr};
  if (ask.has_accept() && !proposal.version) return answer;
  bool isOfVoters = ask.key() == votersKey;
  if (isOfVoters && proposal.version && !Voters::parse(proposal.version->value)) return answer;
  bool isFull = capacityLeft() == 0 && ask.key() != collectedKey && !acceptor_.find(ask.key());
  if (isFull) return answer;

  if (ask.has_voters_slot()) takeVoters(ask.voters_slot());
  answer.set_accepting(ask.has_accept());
  if (ask.voters() < (isOfVoters ? votersIndex_ : acceptedVoters())) {
    answer.set_verdict(wire::ObjectAnswer::OUTDATED);
    writeSlot(*answer.mutable_slot(), votersKey, *acceptor_.find(votersKey));
  } else if (ask.voters() > votersIndex_) {
    answer.set_verdict(wire::ObjectAnswer::BEHIND);
  } else {
    Acceptor::Answer done = proposal.version ? acceptor_.accept(ask.key(), proposal)
                                             : acceptor_.promise(ask.key(), *ballot);
    if (done == Acceptor::Answer::unwritable) return answer;
    const Slot& slot = *acceptor_.find(ask.key());
    if (done == Acceptor::Answer::preempted) {
      answer.set_verdict(wire::ObjectAnswer::PREEMPTED);
      writeBallot(*answer.mutable_promised(), slot.promised);
    } else if (proposal.version) {
      answer.set_verdict(wire::ObjectAnswer::ACCEPTED);
    } else {
      answer.set_verdict(wire::ObjectAnswer::PROMISED);
      writeSlot(*answer.mutable_slot(), ask.key(), slot);
    }
  }
  answer.set_number(ask.number());
  return answer;
}

void Objects::Impl::answered(Time now, const NodeId& sender, const wire::ObjectAnswer& answer) {
  auto named = byNumber_.find(answer.number());
  if (named == byNumber_.end()) return;
  std::string key = named->second;
  Proposal& proposal = queues_.at(key).front();
  if (answer.verdict() == wire::ObjectAnswer::COPIED) return copied(now, sender, answer);
  bool isOfThisPhase = proposal.phase == Phase::preparing
                           ? !answer.accepting()
                           : proposal.phase != Phase::waiting && answer.accepting();
  if (!isOfThisPhase) return;
  switch (answer.verdict()) {
    case wire::ObjectAnswer::OUTDATED:
      takeVoters(answer.slot());
      proposal.phase = Phase::waiting;
      proposal.retryAt = now;
      return;
    case wire::ObjectAnswer::BEHIND:
      if (sender == self_ || !proposal.toldVoters.insert(sender).second) return;
      return ask(now, key, {sender}, true);
    case wire::ObjectAnswer::PREEMPTED:
      return preempted(now, proposal, answer.promised());
    case wire::ObjectAnswer::PROMISED:
      if (!answer.accepting()) promised(key, sender, answer);
      return proceed(now, key);
    case wire::ObjectAnswer::ACCEPTED:
      if (answer.accepting()) proposal.said.insert(sender);
      return proceed(now, key);
    default:
      return;
  }
}

void Objects::Impl::promised(const std::string& key, const NodeId& sender,
                             const wire::ObjectAnswer& answer) {
  auto slot = readSlot(answer.slot(), limits());
  if (!slot || slot->first != key) return;
  Proposal& proposal = queues_.at(key).front();
  proposal.said.insert(sender);
  if (slot->second.accepted.ballot > proposal.best.ballot) proposal.best = slot->second.accepted;
  proposal.bestCommitted = std::max(proposal.bestCommitted, slot->second.committed.ballot);
}

// Somebody else proposes, too. Whoever waits longer lets the other one end. The first version of an
// object has nobody beside it: that somebody edits it already harms it not.
void Objects::Impl::preempted(Time now, Proposal& proposal, const wire::Ballot& by) {
  if (proposal.aim == Aim::create) return;
  std::optional<Ballot> higher = readBallot(by);
  if (higher) proposal.ballot.counter = std::max(proposal.ballot.counter, higher->counter);
  proposal.phase = Phase::waiting;
  proposal.attempts = std::min(proposal.attempts + 1, 5);
  proposal.retryAt = now + Time(5 + draw() % (uint64_t{16} << proposal.attempts));
}

// ---- the second phase

void Objects::Impl::proceed(Time now, const std::string& key) {
  const Proposal& proposal = queues_.at(key).front();
  if (!proposal.voters.isMajority(proposal.said, members_.removed)) return;
  if (proposal.phase == Phase::preparing && !nextAreThere(proposal)) return;
  if (proposal.phase == Phase::preparing) return choose(now, key);
  if (key == votersKey) return gather(now);
  commit(now, key);
}

// What a majority's promises leave to be proposed: the highest that one of them had accepted, which
// may have been decided, or what comes after it.
void Objects::Impl::choose(Time now, const std::string& key) {
  Proposal& proposal = queues_.at(key).front();
  if (proposal.aim == Aim::edit || proposal.aim == Aim::collect) return chooseEdit(now, key);
  bool isOpen = proposal.best.ballot > proposal.bestCommitted;
  if (isOpen) return propose(now, key, proposal.best.version);
  bool isDue = proposal.aim == Aim::changeVoters && proposal.votersIndex == proposal.index &&
               proposal.best.index() == proposal.index;
  if (!isDue) return finish(now, key, Verdict::done, proposal.best.index());
  proposal.next.index = proposal.index + 1;
  propose(now, key, std::make_shared<const ObjectVersion>(proposal.next));
}

void Objects::Impl::chooseEdit(Time now, const std::string& key) {
  Proposal& proposal = queues_.at(key).front();
  const Accepted& best = proposal.best;
  if (best.version && best.version->edit == proposal.next.edit)
    return propose(now, key, best.version);
  bool isThere = best.version && !best.version->deleted;
  bool isFirst = !best.version && proposal.index == 0 && !proposal.next.deleted;
  if (isFirst || (isThere && best.index() == proposal.index)) {
    ObjectVersion next = proposal.next;
    next.index = proposal.index + 1;
    next.confidential = isThere && best.version->confidential;
    if (isThere) {
      next.creator = best.version->creator;
      next.serial = best.version->serial;
    }
    proposal.mayBeIn = true;
    return propose(now, key, std::make_shared<const ObjectVersion>(std::move(next)));
  }
  if (best.ballot > proposal.bestCommitted) {
    proposal.isFinishing = true;
    return propose(now, key, best.version);
  }
  finish(now, key, lostTo(proposal, best.index()), isThere ? best.index() : 0);
}

// What follows ours directly would have its index above; what follows later may be built on ours.
Objects::Impl::Verdict Objects::Impl::lostTo(const Proposal& proposal, uint64_t index) {
  return proposal.mayBeIn && index > proposal.index + 1 ? Verdict::unknown : Verdict::conflict;
}

void Objects::Impl::propose(Time now, const std::string& key,
                            std::shared_ptr<const ObjectVersion> version) {
  Proposal& proposal = queues_.at(key).front();
  proposal.proposed = std::move(version);
  proposal.phase = Phase::accepting;
  proposal.said.clear();
  proposal.retryAt = now + options_.retryAfter;
  ask(now, key, asked(key, proposal), false);
}

void Objects::Impl::commit(Time now, const std::string& key) {
  const Proposal& proposal = queues_.at(key).front();
  Accepted decided{proposal.ballot, proposal.proposed};
  bool isFinishing = proposal.isFinishing;
  take({{key, {decided.ballot, decided, decided}}});
  tellAll(key, decided);
  uint64_t index = decided.index();
  finish(now, key, isFinishing ? lostTo(proposal, index) : Verdict::done,
         isFinishing && decided.version->deleted ? 0 : index);
}

void Objects::Impl::giveUp(Time now, const std::string& key) {
  Proposal& proposal = queues_.at(key).front();
  if (proposal.aim != Aim::create)
    return finish(now, key, proposal.mayBeIn ? Verdict::unknown : Verdict::unreachable, 0);
  // Nobody else can decide anything else about it.
  Accepted first{{1, self_}, std::make_shared<const ObjectVersion>(proposal.next)};
  const Slots slots = {{key, {first.ballot, first, first}}};
  if (!hasRoomFor(slots) || !store(slots, {})) return finish(now, key, Verdict::unreachable, 0);
  tellAll(key, first);
  proposal.said.insert(self_);
  finish(now, key, Verdict::done, first.index());
}

void Objects::Impl::finish(Time now, const std::string& key, Verdict verdict, uint64_t index) {
  std::string name = key;  // which may be of what goes
  auto queue = queues_.find(name);
  Proposal ended = std::move(queue->second.front());
  queue->second.pop_front();
  byNumber_.erase(ended.number);
  EditResult result{verdict, index, {}};
  for (const NodeId& id : asked(name, ended)) {
    if (ended.voters.contains(id) && !ended.said.contains(id)) result.silent.push_back(id);
  }
  if (queue->second.empty()) {
    queues_.erase(queue);
  } else {
    begin(now, name);
  }
  if (ended.done) ended.done(result);
}

}  // namespace cluster
