// Any messages, in any order and with time between them, into objects of the cluster: each edit is
// answered once and in time, none is done while no voter spoke, and what is known is on the disk.
//
// The input is a row of steps: a byte that says what is done here, one that says who speaks and how
// much time passes, two with the length of a message, and the message.

#include "cluster/objects/objects.h"

#include <algorithm>
#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/objects/voters.h"
#include "cluster/wire.pb.h"
#include "test/fuzz/feed.h"

namespace {

using cluster::EditResult;
using cluster::NodeId;
using cluster::Objects;
using cluster::Time;
namespace wire = cluster::wire;
using Answer = wire::ObjectAnswer;

constexpr size_t stranger = 9;

NodeId id(size_t number) {
  std::string digits = std::to_string(number);
  return *NodeId::parse("node" + std::string(21 - digits.size(), '0') + digits);
}

cluster::ObjectOptions options() {
  cluster::ObjectOptions small;
  small.maxKey = 30;
  small.maxValue = 200;
  small.maxObjects = 8;
  small.maxDelta = 100;
  return small;
}

// Three voters of long ago.
cluster::Slots past() {
  cluster::ObjectVersion version;
  version.index = 3;
  version.value = cluster::Voters({id(0), id(1), id(2)}).text();
  cluster::Accepted voters{{5, id(1)}, std::make_shared<const cluster::ObjectVersion>(version)};
  return {{cluster::votersKey, {voters.ballot, voters, voters}}};
}

// Of nodes by their numbers.
Objects::Members members(std::set<size_t> counting, std::set<size_t> living,
                         std::set<NodeId> removed = {}) {
  Objects::Members all;
  for (size_t each : counting) all.counting.insert(id(each));
  for (size_t each : living) all.living[id(each)].port = 1;
  all.removed = std::move(removed);
  return all;
}

// Node 0, as its steps move it.
struct World : cluster::Network, cluster::ObjectListener, cluster::ObjectStore {
  World() {
    objects.start(now, disk, this);
    objects.setMembers(now, members({0, 1, 2}, {0, 1, 2}));
  }
  void datagram(const cluster::Receiver& to, wire::Message) override {
    fuzz::require(to.id != id(0));
  }
  void stream(const NodeId& to, wire::Message) override { fuzz::require(to != id(0)); }
  void objectChanged(const std::string& key, const cluster::ObjectVersion& version) override {
    fuzz::require(version.index > 0 && key != cluster::votersKey);
    fuzz::require(!version.deleted || version.value.empty());
  }
  bool keep(const cluster::Slots& news) override {
    if (isDiskFull) return false;
    for (const auto& [key, slot] : news) {
      disk[key] = slot;
      if (slot.isEmpty()) disk.erase(key);
    }
    return true;
  }

  Objects::Done told(bool isCreated) {
    answers.push_back(0);
    return [this, isCreated, place = answers.size() - 1](const EditResult& result) {
      fuzz::require(++answers[place] == 1);
      fuzz::require(result.verdict != EditResult::Verdict::done || isCreated || haveOthersSpoken);
    };
  }
  void act(uint8_t action) {
    std::string key = "object/" + std::to_string(action / 8 % 4);
    if (action % 8 == 1)
      objects.create(now, "object/" + std::to_string(created++), "first", action > 128, told(true));
    if (action % 8 == 2) objects.edit(now, key, 1 + action / 32 % 4, "next", told(false));
    if (action % 8 == 3) objects.erase(now, key, 1 + action / 32 % 4, told(false));
    if (action == 4) isDiskFull = !isDiskFull;
    if (action == 5) objects.setMembers(now, members({0, 1, 3}, {0, 3}, {id(2)}));
    if (action == 6) objects.setMembers(now, members({0, 1, 2, 3}, {0, 1, 3}));
  }
  // Whoever is no voter may tell us of others that are.
  void hear(size_t sender, const wire::Message& message) {
    bool isAnswer =
        message.has_object_copy() ||
        (message.has_object_answer() && message.object_answer().verdict() != Answer::OUTDATED);
    haveOthersSpoken = haveOthersSpoken || sender != stranger || !isAnswer;
    objects.receive(now, id(sender), message);
  }
  void pass(Time time) {
    Time end = now + time;
    size_t without = 0;
    while (objects.nextTick() <= end) {
      without = objects.nextTick() <= now ? without + 1 : 0;
      fuzz::require(without <= 5 + answers.size());
      now = std::max(now, objects.nextTick());
      objects.tick(now);
    }
    now = end;
  }

  Time now{1};
  cluster::Slots disk = past();
  bool isDiskFull = false;
  std::deque<int> answers;  // to each edit
  int created = 0;
  bool haveOthersSpoken = false;
  Objects objects{id(0), options(), 1, *this, *this};
};

void run(World& world, std::string_view rest) {
  while (rest.size() >= 4) {
    auto byte = [&rest](size_t at) { return static_cast<uint8_t>(rest[at]); };
    uint8_t action = byte(0), who = byte(1);
    std::string_view bytes = rest.substr(4, byte(2) + 256 * byte(3));
    rest.remove_prefix(4 + bytes.size());
    world.act(action);
    wire::Message message;
    if (!bytes.empty() && message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      world.hear(who % 5 == 0 ? stranger : who % 5, message);
    world.pass(Time((who / 5) * (who / 5)));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  World world;
  run(world, {reinterpret_cast<const char*>(data), size});
  world.pass(options().answerWithin + Time(1));
  for (int answers : world.answers) fuzz::require(answers == 1);
  Objects next(id(0), options(), 2, world, world);
  next.start(world.now, world.disk, nullptr);
  fuzz::require(next.hash() == world.objects.hash());
  fuzz::require(next.voters() == world.objects.voters());
  return 0;
}
