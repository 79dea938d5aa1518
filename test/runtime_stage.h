#pragma once

// What a class with a controller runs on, without an agent: two nodes, a feed that the test drives,
// and objects in memory.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/api_error.h"
#include "cluster/catalog/object_store.h"
#include "cluster/object_service.h"
#include "test/node_id.h"
#include "test/stage.h"

namespace test {

// Nodes a and b. This node is a, unless `own` says otherwise.
class TwoNodes : public cluster::Nodes {
 public:
  char own = 'a';
  bool isOtherUp = true, isComplete = false;
  uint64_t containers = 0;
  uint32_t otherVersion = cluster::wireVersion;

  cluster::NodeId self() const override { return node(own); }
  std::vector<cluster::Node> nodes() const override {
    std::vector<cluster::Node> all;
    for (const cluster::NodeView& view : nodeViews()) {
      all.push_back({view.id, view.name, "", view.self, 0, view.status == cluster::Status::alive,
                     false, isComplete, nullptr, view.self ? cluster::wireVersion : otherVersion});
    }
    return all;
  }
  std::vector<cluster::NodeView> nodeViews() const override {
    std::vector<cluster::NodeView> all;
    for (char letter : {'a', 'b'}) {
      cluster::NodeView& view = all.emplace_back();
      view.id = node(letter);
      view.name = letter == 'a' ? "one" : "two";
      view.self = letter == own;
      view.record.containers = containers;
      if (!view.self && !isOtherUp) view.status = cluster::Status::failed;
    }
    return all;
  }
  bool clustered() const override { return true; }
  uint64_t revision() const override { return 0; }
  bool wasRemoved(const cluster::NodeId&) const override { return false; }
  std::string clusterId() const override { return "cluster"; }
};

// Objects that the test sets. Writes fail; test/daemon has whole clusters for those.
class KeptObjects : public cluster::ObjectService {
 public:
  std::map<std::string, cluster::ObjectVersion> all;

  base::Task<cluster::EditResult> createObject(std::string, std::string, bool) override {
    throw base::ApiError(503, "not in this test");
  }
  base::Task<cluster::EditResult> editObject(std::string, uint64_t, std::string) override {
    throw base::ApiError(503, "not in this test");
  }
  base::Task<cluster::EditResult> eraseObject(std::string, uint64_t) override {
    throw base::ApiError(503, "not in this test");
  }
  const cluster::ObjectVersion* findObject(const std::string& key) const override {
    auto found = all.find(key);
    return found == all.end() ? nullptr : &found->second;
  }
  void eachObject(std::string_view prefix, const TakeObject& take) const override {
    for (const auto& [key, version] : all) {
      if (key.starts_with(prefix)) take(key, version);
    }
  }
};

// Stands in for what only writes of objects need.
struct NoPeers : cluster::ClaimService, cluster::Causality {
  base::Task<cluster::ClaimResult> claim(std::string, std::string) override {
    co_return cluster::ClaimResult();
  }
  void release(const std::string&, const std::string&) override {}
  std::string seen() const override { return {}; }
  std::string published() const override { return {}; }
  base::Task<bool> catchUp(cluster::NodeId, std::string) override { co_return false; }
  base::Task<bool> untilRecords(std::function<bool()>, base::milliseconds) override {
    co_return false;
  }
};

// Keeps the last counter of each name.
struct KeptCounters : base::MetricRegistry {
  std::map<std::string, Read> counters;

  void gauge(const std::string&, const std::string&, Read, const Labels&) override {}
  void counter(const std::string& name, const std::string&, Read read, const Labels&) override {
    counters[name] = std::move(read);
  }
  void gaugeSet(const std::string&, const std::string&, ReadAll) override {}
  void histogram(const std::string&, const std::string&, const std::vector<double>&,
                 std::function<Observations()>) override {}
};

struct RuntimeStage {
  // Lets this much virtual time pass.
  void wait(base::milliseconds time) { stage.run(base::sleepFor(stage.loop, time)); }

  Stage stage;
  base::Log log{-1};
  KeptCounters metrics;
  TwoNodes nodes;
  KeptObjects objects;
  catalog::RecordFeed feed;
  catalog::Leadership leadership{stage.loop, nodes, feed};
  catalog::Runtime runtime{stage.loop, log, metrics, nodes, feed, leadership};
  NoPeers peers;
  docker::Engine engine{stage.loop, "/nonexistent", base::milliseconds(1), base::HttpLimits()};
  catalog::ObjectStore store{{runtime, engine, objects, peers, peers}};
};

}  // namespace test
