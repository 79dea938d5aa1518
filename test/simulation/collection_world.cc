#include "test/simulation/collection_world.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace simulation {
namespace {

using cluster::EditResult;
using cluster::ObjectVersion;
namespace wire = cluster::wire;

constexpr Time faultsEnd{150'000}, writesEnd{170'000}, runEnds{210'000};
constexpr Time forgetMemberAfter{6'000};
constexpr uint64_t longestAbsenceMs = 40'000;

cluster::ObjectOptions collectionOptions() {
  cluster::ObjectOptions options;
  options.collectAt = 3;
  options.maxDelta = 150;  // snapshots have several pages
  return options;
}

std::tuple<std::string, NodeId, uint64_t> identityOf(const std::string& key,
                                                     const ObjectVersion& version) {
  return {key, version.creator, version.serial};
}

}  // namespace

struct CollectionWorld::Site : Host,
                               cluster::Network,
                               cluster::ObjectListener,
                               cluster::ObjectStore {
  Site(CollectionWorld& owner, size_t number)
      : world(owner), place(number), id(*NodeId::parse(std::string(25, char('a' + number)))) {}

  void receive(Time now, const NodeId& sender, std::optional<Endpoint>,
               const wire::Message& message) override {
    objects->receive(now, sender, message);
  }
  void streamFailed(Time, const NodeId&, bool) override {}
  void datagramRefused(Time, const Endpoint&) override {}
  void tick(Time now) override { objects->tick(now); }
  Time nextTick() const override { return objects->nextTick(); }

  void datagram(const cluster::Receiver& to, wire::Message message) override {
    world.network_.port(place).datagram(to, std::move(message));
  }
  // Some messages arrive a second time, much later. Request numbers are valid within one process
  // only, so only news outlives a restart.
  void stream(const NodeId& to, wire::Message message) override {
    VirtualNetwork& network = world.network_;
    Site& target = *world.sites_[static_cast<size_t>(to.text()[0] - 'a')];
    if (network.now() < faultsEnd && network.draw(30) == 0) {
      auto deliver = [this, &network, &target, message, lives = starts + target.starts] {
        if (!target.objects || (lives != starts + target.starts && !message.has_object_news()))
          return;
        network.act(target.place, [&] { target.objects->receive(network.now(), id, message); });
      };
      network.at(network.now() + Time(1 + network.draw(20'000)), deliver);
    }
    network.port(place).stream(to, std::move(message));
  }

  void objectChanged(const std::string& key, const ObjectVersion& version) override {
    Identity identity = identityOf(key, version);
    if (!version.deleted) {
      if (seenErased.contains(identity)) world.fail(name() + " reports " + key + " again");
    } else if (version.edit != 0) {
      seenErased.insert(identity);
      if (world.network_.now() < diskFullUntil) erasedInMemory.insert(identity);
      if (world.erased_.insert(identity).second) world.lastErased_[key] = identity;
      uint64_t& highest = world.highestErased_[version.creator];
      highest = std::max(highest, version.serial);
    }
  }

  bool keep(const cluster::Slots& changes) override {
    VirtualNetwork& network = world.network_;
    if (network.now() < diskFullUntil) return false;
    uint64_t before = generation();
    for (const auto& [key, slot] : changes) {
      if (slot.isEmpty()) world.checkDeletion(*this, key);
      if (slot.isTombstone()) erasedInMemory.erase(identityOf(key, *slot.committed.version));
      disk[key] = slot;
      if (slot.isEmpty()) disk.erase(key);
    }
    if (generation() > before + 1) world.snapshots_++;
    world.checkDisk(*this);
    // A crash in the middle of a collection.
    if (changes.contains(cluster::collectedKey) && network.draw(60) == 0)
      network.at(network.now() + Time(1), [this] { world.crash(*this, Time(500)); });
    return true;
  }

  uint64_t generation() const {
    auto slot = disk.find(cluster::collectedKey);
    return slot == disk.end() ? 0 : slot->second.committed.index();
  }
  std::string name() const { return "host-" + std::to_string(place); }
  Endpoint endpoint() const { return *Endpoint::parse("10.0.0." + std::to_string(place + 1), 1); }

  CollectionWorld& world;
  size_t place;
  NodeId id;
  std::unique_ptr<cluster::Objects> objects;  // null while the host is down
  cluster::Slots disk;
  Time diskFullUntil{0};
  int starts = 0;
  std::map<size_t, Time> lastReached;  // by place
  std::set<Identity> seenErased;
  std::set<Identity> erasedInMemory;  // a restart forgets these, because the disk was full
};

CollectionWorld::CollectionWorld(uint64_t seed) : network_(seed) {
  for (size_t place = 0, count = 3 + network_.draw(5); place < count; place++) {
    sites_.push_back(std::make_unique<Site>(*this, place));
    network_.add(sites_.back()->id, sites_.back()->endpoint());
  }
  network_.weather.loss = 0.05;
  network_.weather.jitter = Micros(1 + network_.draw(40'000));
}

CollectionWorld::~CollectionWorld() = default;

std::vector<std::string> CollectionWorld::run() {
  start(*sites_[0]);
  network_.act(0, [&] { sites_[0]->objects->found(); });
  for (const auto& each : sites_) {
    Site& site = *each;
    if (site.place > 0) {
      Time joinAt(1 + network_.draw(site.place < 3 ? 100 : 100'000));
      network_.at(joinAt, [this, &site] { start(site); });
    }
    for (Time at{0}; at < runEnds; at += Time(100 + network_.draw(600)))
      network_.at(at, [this, &site] { updateMembers(site); });
  }
  for (Time at{5'000}; at < faultsEnd; at += Time(500 + network_.draw(12'000)))
    network_.at(at, [this] { injectFault(); });
  network_.at(faultsEnd, [this] { network_.healCuts(); });
  for (Time at{3'000}; at < writesEnd; at += Time(1 + network_.draw(250)))
    network_.at(at, [this] { write(); });
  network_.runUntil(runEnds);
  checkEnd();
  return problems_;
}

std::string CollectionWorld::summary() const {
  return std::to_string(sites_.size()) + " members, " + std::to_string(crashes_) + " crashes, " +
         std::to_string(collectedIn_.size()) + " of " + std::to_string(erased_.size()) +
         " tombstones collected in " + std::to_string(generation_) + " generations, " +
         std::to_string(snapshots_) + " snapshots";
}

// ---- the scenario

void CollectionWorld::start(Site& site) {
  site.starts++;
  for (const Identity& each : std::exchange(site.erasedInMemory, {})) site.seenErased.erase(each);
  site.objects = std::make_unique<cluster::Objects>(site.id, collectionOptions(),
                                                    network_.random()(), site, site);
  site.objects->start(network_.now(), site.disk, &site);
  network_.start(site.place, site);
  for (auto& [place, reached] : site.lastReached) reached = network_.now();
  updateMembers(site);
}

void CollectionWorld::crash(Site& site, Time downtime) {
  if (!site.objects || network_.now() >= faultsEnd) return;
  crashes_++;
  network_.crash(site.place, false);
  site.objects.reset();
  network_.at(std::min(network_.now() + downtime, faultsEnd), [this, &site] { start(site); });
}

void CollectionWorld::updateMembers(Site& site) {
  if (!site.objects) return;
  cluster::Objects::Members members;
  for (const auto& other : sites_) {
    if (!other->objects || !network_.connects(site.place, other->place)) continue;
    site.lastReached[other->place] = network_.now();
    members.living.emplace(other->id, other->endpoint());
  }
  for (const auto& [place, reached] : site.lastReached) {
    if (network_.now() < reached + forgetMemberAfter) members.counting.insert(sites_[place]->id);
  }
  network_.act(site.place, [&] { site.objects->setMembers(network_.now(), members); });
}

void CollectionWorld::injectFault() {
  Site& site = *sites_[network_.draw(sites_.size())];
  switch (network_.draw(6)) {
    case 0:
      return crash(site, Time(1 + network_.draw(2'000)));
    case 1:
      return crash(site, Time(1 + network_.draw(longestAbsenceMs)));
    case 2:
      site.diskFullUntil = network_.now() + Time(network_.draw(5'000));
      return;
    case 3:
      return network_.healCuts();
    default:
      std::vector<size_t> few, others;
      for (const auto& each : sites_)
        (each.get() == &site || network_.draw(6) == 0 ? few : others).push_back(each->place);
      network_.healCuts();
      network_.split(few, others);
  }
}

void CollectionWorld::write() {
  Site& site = *sites_[network_.draw(sites_.size())];
  if (!site.objects) return;
  std::vector<std::pair<std::string, uint64_t>> known;
  site.objects->each("", [&](const std::string& key, const ObjectVersion& version) {
    known.emplace_back(key, version.index);
  });
  network_.act(site.place, [&] {
    uint64_t choice = network_.draw(10);
    if (choice == 0) {
      std::string key = "reused/" + std::to_string(network_.draw(3));
      return site.objects->edit(network_.now(), key, 0, "value", nullptr);
    }
    if (choice < 4 || known.size() < 10) return create(site);
    auto [key, index] = known[network_.draw(known.size())];
    if (choice == 4) return site.objects->edit(network_.now(), key, index, "edited", nullptr);
    // Objects that end in 0 are never erased, so that a lost object is noticed.
    if (key.starts_with("reused/") || !key.ends_with('0'))
      site.objects->erase(network_.now(), key, index, nullptr);
  });
}

void CollectionWorld::create(Site& site) {
  std::string key = "object/" + std::to_string(keys_++);
  Time deadline = network_.now() + collectionOptions().answerWithin;
  auto done = [this, &site, key, deadline](const EditResult& result) {
    const ObjectVersion* version = site.objects->find(key);
    if (result.verdict == EditResult::Verdict::done && version)
      created_[identityOf(key, *version)] = network_.now() < deadline;
  };
  site.objects->create(network_.now(), key, "value", network_.draw(4) == 0, done);
}

// ---- the invariants

void CollectionWorld::checkDisk(const Site& site) {
  uint64_t generation = site.generation();
  if (generation > generation_) {
    generation_ = generation;
    wire::ObjectCollection collection;
    collection.ParseFromString(site.disk.at(cluster::collectedKey).committed.version->value);
    for (const std::string& key : collection.keys())
      collectedIn_.emplace(lastErased_.at(key), generation);
  }
  for (const auto& [key, slot] : site.disk) {
    if (!slot.accepted.version) continue;
    auto collected = collectedIn_.find(identityOf(key, *slot.accepted.version));
    if (collected != collectedIn_.end() && collected->second <= generation)
      fail(site.name() + " stores " + key + " in generation " + std::to_string(generation) +
           ", but it was collected in " + std::to_string(collected->second));
  }
}

bool CollectionWorld::mustExist(const Identity& identity) {
  const auto& [key, creator, serial] = identity;
  auto hadQuorum = created_.find(identity);
  if (hadQuorum == created_.end() || erased_.contains(identity)) return false;
  return hadQuorum->second || serial > highestErased_[creator];
}

void CollectionWorld::checkDeletion(const Site& site, const std::string& key) {
  const cluster::Accepted& committed = site.disk.at(key).committed;
  if (committed.version && mustExist(identityOf(key, *committed.version)))
    fail(site.name() + " deletes " + key + ", which was not erased");
}

void CollectionWorld::checkEnd() {
  for (const auto& site : sites_) {
    const cluster::Objects& objects = *site->objects;
    if (objects.hash() != sites_[0]->objects->hash())
      fail(site->name() + " has other objects than host-0");
    if (objects.tombstones().stored >= collectionOptions().collectAt)
      fail(site->name() + " has " + std::to_string(objects.tombstones().stored) + " tombstones");
    objects.each("", [&](const std::string& key, const ObjectVersion& version) {
      if (erased_.contains(identityOf(key, version)))
        fail(site->name() + " has " + key + ", which was erased");
    });
    for (const auto& [identity, hadQuorum] : created_) {
      const std::string& key = std::get<0>(identity);
      if (mustExist(identity) && !objects.find(key)) fail(site->name() + " has lost " + key);
    }
  }
}

void CollectionWorld::fail(const std::string& problem) {
  problems_.push_back(std::to_string(network_.now().count()) + " ms: " + problem);
}

}  // namespace simulation
