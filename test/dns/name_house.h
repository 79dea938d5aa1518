#pragma once

// Two nodes with containers on two networks, as the records of a cluster tell of them.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/api_error.h"
#include "catalog/container_index.h"
#include "catalog/record_feed.h"
#include "cluster/nodes.h"
#include "cluster/object_service.h"
#include "overlay/model/network_directory.h"
#include "test/container_records.h"
#include "test/node_id.h"
#include "test/overlay/network_stage.h"

namespace test {

// Node a, which is ours, and node b.
class TwoNodes : public cluster::Nodes {
 public:
  bool isOtherUp = true;

  cluster::NodeId self() const override { return node('a'); }
  std::vector<cluster::Node> nodes() const override {
    cluster::Node own, other;
    own.id = node('a');
    own.self = true;
    other.id = node('b');
    other.up = isOtherUp;
    return {own, other};
  }
  bool clustered() const override { return true; }
  uint64_t revision() const override { return 0; }
  bool wasRemoved(const cluster::NodeId&) const override { return false; }
  std::vector<cluster::NodeView> nodeViews() const override {
    cluster::NodeView own, other;
    own.id = node('a');
    own.name = "one";
    own.self = true;
    other.id = node('b');
    other.name = "two";
    return {own, other};
  }
  std::string clusterId() const override { return "cluster"; }
};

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
  void eachObject(std::string_view, const TakeObject& take) const override {
    for (const auto& [key, version] : all) take(key, version);
  }
};

struct NameHouse {
  // app is 10.1.0.0/24 and back 10.2.0.0/24, where nothing leads out; in both the first 16
  // addresses are node a's and the next 16 node b's.
  NameHouse() {
    networks.follow(feed);
    index.follow(feed);
    for (const char* name : {"app", "back"}) {
      bool isApp = std::string_view(name) == "app";
      overlay::Network network = smallNetwork();
      network.name = name;
      network.id.back() = isApp ? '1' : '2';
      network.internal = !isApp;
      if (!isApp) network.pools = {{subnet("10.2.0.0/24"), address("10.2.0.1"), std::nullopt, {}}};
      network.blocks.emplace(1, node('b'));
      std::string key = std::string(overlay::networkObjects) + network.id;
      objects.all[key].value = overlay::encode(network);
      feed.objectChanged(key);
    }
  }
  NameHouse(const NameHouse&) = delete;
  NameHouse& operator=(const NameHouse&) = delete;
  ~NameHouse() { feed.close(); }

  // `networks` and `own` are the JSON of NetworkSettings.Networks and of the record's own part.
  void run(char owner, const std::string& name, const std::string& networks,
           const std::string& own = "{}", const std::string& state = "running",
           const std::string& labels = "{}") {
    std::string id = containerId(idOf(name));
    std::string record = "{\"Id\":\"" + id + "\",\"Names\":[\"/" + name + "\"],\"State\":\"" +
                         state + "\",\"Labels\":" + labels +
                         ",\"NetworkSettings\":{\"Networks\":" + networks + "},\"Drover\":" + own +
                         "}";
    feed.recordChanged(node(owner), "container/" + id, {record, ++version});
  }
  void remove(char owner, const std::string& name) {
    feed.recordErased(node(owner), "container/" + containerId(idOf(name)));
  }
  static std::string idOf(const std::string& name) {
    std::string id;
    for (char each : name) id += "0123456789abcdef"[each & 15];
    return id;
  }
  // On one network with this address.
  static std::string on(const std::string& network, const std::string& address) {
    return "\"" + network + "\":{\"IPAMConfig\":{\"IPv4Address\":\"" + address + "\"}}";
  }

  TwoNodes nodes;
  KeptObjects objects;
  overlay::NetworkDirectory networks{objects};
  catalog::ContainerIndex index;
  catalog::RecordFeed feed;
  uint64_t version = 0;
};

}  // namespace test
