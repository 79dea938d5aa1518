// Objects of the cluster as a whole: calls of the agent, and what the disk keeps of them.

#include "cluster/agent/agent.h"
#include "cluster/agent/running.h"
#include "cluster/ca/draw.h"
#include "cluster/environment.h"
#include "cluster/objects/object_wire.h"

namespace cluster {

base::Task<EditResult> Agent::createObject(std::string key, std::string value, bool confidential) {
  BeginEdit begin = [&](Running& run, EditDone done) {
    run.objects.create(run.now(), key, std::move(value), confidential, std::move(done));
  };
  EditResult result = co_await edited(std::move(begin));
  if (result.verdict != EditResult::Verdict::refused) co_return result;
  for (const NodeId& id : result.silent) {
    const Member* member = running_ ? running_->membership.find(id) : nullptr;
    log_.warn(
        "the cluster has too many objects, and a node blocks the collection of erased ones; start "
        "it, or remove it with \"docker node rm\"",
        {{"node", id.text()}, {"name", member ? member->name : ""}});
  }
  co_return result;
}

base::Task<EditResult> Agent::editObject(std::string key, uint64_t index, std::string value) {
  BeginEdit begin = [&](Running& run, EditDone done) {
    run.objects.edit(run.now(), key, index, std::move(value), std::move(done));
  };
  co_return co_await edited(std::move(begin));
}

base::Task<EditResult> Agent::eraseObject(std::string key, uint64_t index) {
  BeginEdit begin = [&](Running& run, EditDone done) {
    run.objects.erase(run.now(), key, index, std::move(done));
  };
  co_return co_await edited(std::move(begin));
}

base::Task<EditResult> Agent::edited(BeginEdit begin) {
  Running& run = running();
  using Pending = Running::Pending<EditResult>;
  std::shared_ptr<Pending> pending = std::make_shared<Pending>();
  run.editsPending.push_back(pending);
  begin(run, [pending](const EditResult& result) { pending->decide(result); });
  run.runDeferred();
  while (!pending->result) co_await pending->decided.wait();
  co_await loop_.nextTurn();  // out of the automaton, which tells us from within
  if (running_) std::erase(running_->editsPending, pending);
  co_return *pending->result;
}

const ObjectVersion* Agent::findObject(const std::string& key) const {
  return running_ ? running_->objects.find(key) : nullptr;
}

void Agent::eachObject(std::string_view prefix, const TakeObject& take) const {
  if (running_) running_->objects.each(prefix, take);
}

std::set<NodeId> Agent::objectVoters() const {
  return running_ ? running_->objects.voters() : std::set<NodeId>();
}

Objects::Tombstones Agent::tombstones() const {
  return running_ ? running_->objects.tombstones() : Objects::Tombstones();
}

// What cannot be read was promised to somebody: then nothing is to be said at all.
Slots Agent::keptObjects() {
  ObjectLimits limits{options_.objects.maxKey, options_.objects.maxValue};
  Slots slots;
  for (const auto& [key, bytes] : store_.loadObjects()) {
    auto slot = decodeSlot(bytes, limits);
    if (!slot || slot->first != key) throw StoreError("the object " + key + " on disk is damaged");
    slots.insert(std::move(*slot));
  }
  return slots;
}

void Agent::Running::objectChanged(const std::string& key, const ObjectVersion& version) {
  agent.log_.debug("object changed", {{"key", key}, {"index", std::to_string(version.index)}});
  deferred.push_back([this, key] {
    if (key.starts_with(environmentObjects)) rememberEnvironments();
    if (agent.listener_) agent.listener_->objectChanged(key);
  });
}

bool Agent::hasTriedToSync() const {
  if (!running_) return true;
  return running_->nodes().size() == 1 || running_->firstSync.isOver(running_->now());
}

void Agent::Running::syncObjects() {
  if (firstSync.isOver(now())) return;
  std::vector<NodeId> peers;
  for (const Node& node : nodes()) {
    if (node.up && !node.self) peers.push_back(node.id);
  }
  if (!peers.empty())
    objects.receive(now(), peers[drawSeed() % peers.size()],
                    FirstSync::request(objects.generation()));
  syncTimer.start(FirstSync::retryAfter, [this] {
    syncObjects();
    runDeferred();
  });
}

bool Agent::Running::keep(const Slots& slots) {
  Store::Objects kept;
  for (const auto& [key, slot] : slots) kept[key] = slot.isEmpty() ? "" : encodeSlot(key, slot);
  try {
    agent.store_.saveObjects(kept);
    return true;
  } catch (const StoreError& failed) {
    agent.log_.debug("failed to save cluster objects", {{"reason", failed.what()}});
    return false;
  }
}

}  // namespace cluster
