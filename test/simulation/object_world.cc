#include "test/simulation/object_world.h"

#include <algorithm>
#include <utility>

#include "cluster/objects/voters.h"

namespace simulation {
namespace {

using cluster::EditResult;
using Verdict = EditResult::Verdict;

// From the last edit until all must agree.
constexpr Time objectsAgreeWithin{20'000};
// The last edits come when everything has been healed for long, and nobody else edits.
constexpr Time calmFor{15'000};
constexpr uint64_t maxObjects = 12;

}  // namespace

void ObjectWorld::schedule(Time from, Time until) {
  // An edit is asked of all and told to all, so there are fewer in a large cluster.
  uint64_t longest = 400 + 10 * places_.size();
  for (Time time = from; time < until - objectsAgreeWithin;
       time += Time(1 + network_.draw(longest))) {
    network_.at(time, [this] { act(); });
  }
  network_.at(until - calmFor + Time(1), [this] { editAtTheEnd(); });
}

void ObjectWorld::addPast(size_t place, Node::Past& past) {
  Place& here = places_[place];
  past.objects = &here.disk;
  past.slots = here.disk.slots;
  past.isFirst = !std::exchange(isFounded_, true);
  past.committed = [this, place](const std::string& key, const cluster::ObjectVersion& version) {
    committed(place, key, version);
  };
}

void ObjectWorld::started(size_t place, Node& node) {
  places_[place].node = &node;
}

void ObjectWorld::stopped(size_t place) {
  places_[place].node = nullptr;
  places_[place].seen.clear();
}

bool ObjectWorld::Disk::keep(const cluster::Slots& news) {
  for (const auto& [key, slot] : news) {
    slots[key] = slot;
    if (slot.isEmpty()) slots.erase(key);
  }
  return true;
}

// ---- what happens

void ObjectWorld::act() {
  size_t place = network_.draw(places_.size());
  if (!places_[place].node) return;
  if (truths_.size() < maxObjects && network_.draw(6) == 0) return create(place);
  std::vector<std::pair<std::string, uint64_t>> known;
  places_[place].node->objects().each(
      "object/", [&](const std::string& key, const cluster::ObjectVersion& version) {
        known.push_back({key, version.index});
      });
  if (known.empty()) return;
  auto [key, index] = known[network_.draw(known.size())];
  // Now and then by who has not looked for long.
  if (index > 1 && network_.draw(8) == 0) index--;
  edit(place, key, index, false);
}

void ObjectWorld::create(size_t place) {
  created_++;
  std::string key = "object/" + std::to_string(truths_.size());
  truths_[key];
  network_.act(place, [&] {
    places_[place].node->objects().create(
        network_.now(), key, std::to_string(network_.random()()), network_.draw(4) == 0,
        [this, place, key](const EditResult& result) {
          // Without a majority it lasts only if its maker does.
          size_t voters = places_[place].node->objects().voters().size();
          if (2 * result.silent.size() < voters) ended(key, 0, 0, false, result);
        });
  });
}

void ObjectWorld::edit(size_t place, const std::string& key, uint64_t index, bool isLast) {
  edits_++;
  bool isErasing = !isLast && network_.draw(30) == 0;
  uint64_t doneBefore = truths_[key].done;
  auto end = [this, key, index, doneBefore, isErasing, isLast](const EditResult& result) {
    ended(key, index, doneBefore, isErasing, result);
    bool isAnswered = result.verdict == Verdict::done || result.verdict == Verdict::conflict;
    if (isLast && !isAnswered && hasMajority())
      wrong("an edit of " + key + " was not answered, though a majority of the voters runs");
  };
  network_.act(place, [&] {
    cluster::Objects& objects = places_[place].node->objects();
    if (isErasing) {
      objects.erase(network_.now(), key, index, end);
    } else {
      objects.edit(network_.now(), key, index, std::to_string(network_.random()()), end);
    }
  });
}

void ObjectWorld::ended(const std::string& key, uint64_t replaced, uint64_t doneBefore,
                        bool isErasing, const EditResult& result) {
  Truth& truth = truths_[key];
  if (result.verdict == Verdict::unknown) unknown_++;
  if (result.verdict == Verdict::conflict) {
    conflicts_++;
    if (result.index == replaced)
      wrong("an edit of " + key + " was refused for the index that it named");
  }
  if (result.verdict != Verdict::done) return;
  done_++;
  if (result.index != replaced + 1 || result.index <= doneBefore)
    wrong(key + ": index " + std::to_string(result.index) + " in place of " +
          std::to_string(replaced) + ", though " + std::to_string(doneBefore) + " was done before");
  truth.done = std::max(truth.done, result.index);
  truth.isErased = truth.isErased || isErasing;
}

void ObjectWorld::committed(size_t place, const std::string& key,
                            const cluster::ObjectVersion& version) {
  uint64_t& seen = places_[place].seen[key];
  std::string host = "host-" + std::to_string(place);
  if (version.index < seen)
    wrong(host + " sees " + key + " go back from " + std::to_string(seen) + " to " +
          std::to_string(version.index));
  seen = version.index;
  if (version.deleted) truths_[key].isErased = true;
  if (version.deleted && version.edit == 0) return;  // the real tombstone was collected
  auto [edit, isFirst] = truths_[key].edits.emplace(version.index, version.edit);
  if (edit->second != version.edit)
    wrong(host + " sees another version " + std::to_string(version.index) + " of " + key);
}

// Any three of those that run.
void ObjectWorld::editAtTheEnd() {
  for (int i = 0; i < 3; i++) {
    size_t place = network_.draw(places_.size());
    while (!places_[place].node) place = (place + 1) % places_.size();
    std::vector<std::pair<std::string, uint64_t>> known;
    places_[place].node->objects().each(
        "object/", [&](const std::string& key, const cluster::ObjectVersion& version) {
          known.push_back({key, version.index});
        });
    if (known.empty()) return;
    auto [key, index] = known[network_.draw(known.size())];
    edit(place, key, index, true);
  }
}

bool ObjectWorld::hasMajority() const {
  std::set<NodeId> running;
  for (const Place& place : places_) {
    if (place.node) running.insert(place.node->membership().self().id);
  }
  auto hasThem = [&](const cluster::Accepted& each) {
    auto voters = cluster::Voters::parse(each.version ? each.version->value : "");
    return !voters || voters->isMajority(running, {});
  };
  bool isKnown = false;
  for (const Place& place : places_) {
    auto slot = place.disk.slots.find(cluster::votersKey);
    if (!place.node || slot == place.disk.slots.end()) continue;
    if (!hasThem(slot->second.accepted) || !hasThem(slot->second.committed)) return false;
    isKnown = true;
  }
  return isKnown;
}

void ObjectWorld::wrong(const std::string& what) {
  problems_.push_back(std::to_string(network_.now().count()) + " ms: " + what);
}

// ---- what must hold

void ObjectWorld::check(std::vector<std::string>& problems) const {
  problems.insert(problems.end(), problems_.begin(), problems_.end());
  const Place* first = nullptr;
  for (size_t viewer = 0; viewer < places_.size(); viewer++) {
    const Place& place = places_[viewer];
    if (!place.node) continue;
    if (!first) first = &place;
    std::string host = "host-" + std::to_string(viewer);
    if (place.node->objects().hash() != first->node->objects().hash())
      problems.push_back(host + " has other objects than the first one that runs");
    for (const auto& [key, truth] : truths_) {
      auto slot = place.disk.slots.find(key);
      uint64_t index = slot == place.disk.slots.end() ? 0 : slot->second.committed.index();
      bool isCollected = truth.isErased && index == 0;
      if (index < truth.done && !isCollected && hasMajority())
        problems.push_back(host + " has " + key + " of index " + std::to_string(index) +
                           ", though " + std::to_string(truth.done) + " was done");
      if (truth.isErased && hasMajority() && place.node->objects().find(key))
        problems.push_back(host + " has " + key + ", which was erased");
    }
    if (hasMajority() && !countsMembers(place))
      problems.push_back(host + " counts other voters than there are members");
  }
}

// One that died before it counted is not among them.
bool ObjectWorld::countsMembers(const Place& place) {
  std::set<NodeId> voters = place.node->objects().voters();
  for (const cluster::Member* each : place.node->membership().members()) {
    bool mayCount = each->status != cluster::Status::left;
    bool mustCount = mayCount && each->status != cluster::Status::failed;
    if (mustCount && !voters.contains(each->id)) return false;
    if (mayCount) voters.erase(each->id);
  }
  return voters.empty();
}

std::string ObjectWorld::summary() const {
  return std::to_string(created_) + " objects, " + std::to_string(done_) + " of " +
         std::to_string(edits_) + " edits done, " + std::to_string(conflicts_) + " in conflict, " +
         std::to_string(unknown_) + " unknown";
}

}  // namespace simulation
