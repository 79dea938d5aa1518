#pragma once

// Objects of several members that talk to each other over a network in memory, in virtual time. On
// the way it is asserted that no two members ever see different versions under one index, that
// nobody sees an index go back, and that a tick moves time on.

#include <criterion/criterion.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/envelope.h"
#include "cluster/objects/object_wire.h"
#include "cluster/objects/objects.h"
#include "cluster/wire.pb.h"
#include "test/cluster/state_stage.h"

namespace test {

class ObjectStage {
 public:
  // One member, and its disk, which survives restarts.
  struct Site : cluster::Network, cluster::ObjectListener, cluster::ObjectStore {
    Site(ObjectStage& of, size_t at) : stage(of), number(at) {}
    void datagram(const cluster::Receiver& to, cluster::wire::Message message) override {
      stream(to.id, std::move(message));
    }
    void stream(const cluster::NodeId& to, cluster::wire::Message message) override {
      for (size_t i = 0; i < stage.sites.size(); i++) {
        if (nodeId(i) == to) stage.send({number, i, stage.now + stage.delay(), std::move(message)});
      }
    }
    void objectChanged(const std::string& key, const cluster::ObjectVersion& version) override {
      if (version.index == 1 && stage.reused.contains(key)) seen.erase(key);
      cr_assert_geq(version.index, seen[key], "site %zu sees %s go back", number, key.c_str());
      seen[key] = version.index;
      if (version.deleted && version.edit == 0) return;  // the real tombstone was collected
      auto first = stage.edits[key].emplace(version.index, version.edit).first;
      cr_assert_eq(first->second, version.edit, "site %zu sees another %s", number, key.c_str());
    }
    bool keep(const cluster::Slots& news) override {
      if (isDiskFull) return false;
      for (const auto& [key, slot] : news) {
        disk[key] = slot;
        if (slot.isEmpty()) disk.erase(key);
      }
      return true;
    }

    ObjectStage& stage;
    size_t number;
    std::unique_ptr<cluster::Objects> objects;
    cluster::Slots disk;
    std::map<std::string, uint64_t> seen;  // the highest index
    bool isDiskFull = false;
    bool isDown = false;
  };
  struct Letter {
    size_t from, to;
    cluster::Time at;
    cluster::wire::Message message;
  };
  // What was told, if it was.
  using Result = std::shared_ptr<std::optional<cluster::EditResult>>;

  // `count` members, which count once they run; the first one founded the cluster.
  explicit ObjectStage(size_t count, uint64_t seed = 1, cluster::ObjectOptions chosen = {})
      : options(chosen), random(seed) {
    add(count);
    sites[0]->objects->found();
    settle();
  }
  // Members that join.
  void add(size_t count) {
    for (size_t i = 0; i < count; i++) {
      sites.push_back(std::make_unique<Site>(*this, sites.size()));
      counting.insert(nodeId(sites.size() - 1));
      start(sites.size() - 1);
    }
    tellMembers();
  }
  // A new process, which has what the disk has.
  void start(size_t site) {
    Site& here = *sites[site];
    here.objects = std::make_unique<cluster::Objects>(nodeId(site), options, random(), here, here);
    here.seen.clear();
    here.objects->start(now, here.disk, &here);
    here.isDown = false;
  }
  // Those that run learn who counts, who lives and who was removed.
  void tellMembers() {
    for (size_t i = 0; i < sites.size(); i++) tellMembers(i);
  }
  void tellMembers(size_t site) {
    cluster::Objects::Members members{counting, {}, removed};
    for (size_t i = 0; i < sites.size(); i++) {
      if (!sites[i]->isDown && counting.contains(nodeId(i)))
        members.living.emplace(nodeId(i), cluster::Endpoint());
    }
    if (!sites[site]->isDown) sites[site]->objects->setMembers(now, members);
  }
  void remove(size_t site) {
    sites[site]->isDown = true;
    counting.erase(nodeId(site));
    removed.insert(nodeId(site));
  }
  // Until all that run count by the members.
  void settle() {
    auto isSettled = [&] {
      return std::all_of(sites.begin(), sites.end(), [&](const auto& site) {
        return site->isDown || site->objects->voters() == counting;
      });
    };
    for (int i = 0; i < 60 && !isSettled(); i++) run(cluster::Time(500));
    cr_assert(isSettled(), "the voters do not follow the members");
  }

  cluster::Objects& operator[](size_t site) { return *sites[site]->objects; }
  Result create(size_t site, const std::string& key, const std::string& value,
                bool confidential = false) {
    Result result = std::make_shared<std::optional<cluster::EditResult>>();
    (*this)[site].create(now, key, value, confidential, telling(result));
    return result;
  }
  Result edit(size_t site, const std::string& key, uint64_t index, const std::string& value) {
    Result result = std::make_shared<std::optional<cluster::EditResult>>();
    (*this)[site].edit(now, key, index, value, telling(result));
    return result;
  }
  Result erase(size_t site, const std::string& key, uint64_t index) {
    Result result = std::make_shared<std::optional<cluster::EditResult>>();
    (*this)[site].erase(now, key, index, telling(result));
    return result;
  }
  // What it comes to.
  cluster::EditResult end(const Result& result) {
    cluster::Time last = now + options.answerWithin + cluster::Time(100);
    while (!result->has_value() && now < last) step();
    cr_assert(result->has_value(), "no answer");
    return **result;
  }
  void makeDone(const Result& result) {
    cr_assert(end(result).verdict == cluster::EditResult::Verdict::done);
  }
  // Allows a collected key to start again at index 1.
  void allowReuse(const std::string& key) {
    reused.insert(key);
    edits.erase(key);
  }
  // As a site sees it, "3=value"; empty if there is none.
  std::string shown(size_t site, const std::string& key) {
    const cluster::ObjectVersion* version = (*this)[site].find(key);
    return version ? std::to_string(version->index) + "=" + version->value : std::string();
  }
  // Whether all that run see it so.
  bool allShow(const std::string& key, const std::string& text) {
    for (size_t i = 0; i < sites.size(); i++) {
      if (!sites[i]->isDown && shown(i, key) != text) return false;
    }
    return true;
  }
  bool allAgree() {
    for (size_t i = 0; i < sites.size(); i++) {
      for (size_t j = 0; j < i; j++) {
        bool isCompared = !sites[i]->isDown && !sites[j]->isDown;
        if (isCompared && (*this)[i].hash() != (*this)[j].hash()) return false;
      }
    }
    return true;
  }

  void run(cluster::Time time) {
    for (cluster::Time last = now + time; now < last;) step();
  }
  void step() {
    now += cluster::Time(1);
    for (size_t i = 0; i < underWay.size();) {
      if (underWay[i].at > now) {
        i++;
        continue;
      }
      Letter letter = std::move(underWay[i]);
      underWay.erase(underWay.begin() + static_cast<std::ptrdiff_t>(i));
      Site& to = *sites[letter.to];
      if (!to.isDown) to.objects->receive(now, nodeId(letter.from), letter.message);
    }
    for (auto& site : sites) {
      if (site->isDown || site->objects->nextTick() > now) continue;
      for (int i = 0; i < 100 && site->objects->nextTick() <= now; i++) site->objects->tick(now);
      cr_assert_gt(site->objects->nextTick().count(), now.count(), "ticks for ever");
    }
  }
  cluster::Time delay() { return cluster::Time(1 + random() % 5); }
  // In order between two.
  void send(Letter letter) {
    sent++;
    if (!passes(letter)) return;
    for (const Letter& before : underWay) {
      if (before.from == letter.from && before.to == letter.to)
        letter.at = std::max(letter.at, before.at);
    }
    underWay.push_back(std::move(letter));
  }
  // Of a site that hears and says nothing.
  void cutOff(size_t site) {
    passes = [site](const Letter& letter) { return letter.from != site && letter.to != site; };
  }
  void heal() {
    passes = [](const Letter&) { return true; };
  }

  cluster::ObjectOptions options;
  std::vector<std::unique_ptr<Site>> sites;
  std::set<cluster::NodeId> counting, removed;
  cluster::Time now{1'000'000};
  std::vector<Letter> underWay;
  std::mt19937_64 random;
  std::function<bool(const Letter& letter)> passes = [](const Letter&) { return true; };
  size_t sent = 0;
  // By key and index: which edit it is.
  std::map<std::string, std::map<uint64_t, uint64_t>> edits;
  std::set<std::string> reused;

 private:
  static cluster::Objects::Done telling(const Result& result) {
    return [result](const cluster::EditResult& told) {
      cr_assert_not(result->has_value(), "told twice");
      *result = told;
    };
  }
};

}  // namespace test
