#pragma once

// Two nodes with containers on two networks, as the records of a cluster tell of them.

#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/catalog/record_feed.h"
#include "overlay/model/network_directory.h"
#include "test/container_records.h"
#include "test/node_id.h"
#include "test/overlay/network_stage.h"
#include "test/runtime_stage.h"

namespace test {

struct NameHouse : RuntimeStage {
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
      std::string key = std::string(overlay::networkKind.prefix) + network.id;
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

  overlay::NetworkDirectory networks{store};
  catalog::ContainerIndex index;
  uint64_t version = 0;
};

}  // namespace test
