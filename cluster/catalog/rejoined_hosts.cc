#include "cluster/catalog/rejoined_hosts.h"

#include <functional>
#include <utility>

#include "cluster/catalog/container_record.h"
#include "cluster/catalog/network_record.h"

namespace catalog {

RejoinedHosts::RejoinedHosts(const Runtime& runtime, const cluster::Records& records)
    : nodes_(runtime.nodes),
      feed_(runtime.feed),
      records_(records),
      controller_(
          runtime, {.name = "rejoined-hosts", .wakesOnNodes = false}, [this] { repeatRecords(); },
          [this] { forgotten_.clear(); }) {
  feed_.on(containerKind,
           {nullptr, std::bind_front(&RejoinedHosts::erased, this, containerKind.prefix)});
  feed_.on(networkKind,
           {nullptr, std::bind_front(&RejoinedHosts::erased, this, networkKind.prefix)});
}

void RejoinedHosts::erased(std::string_view prefix, const cluster::NodeId& owner,
                           const std::string& id) {
  if (!nodes_.clustered()) return;
  const std::string key = std::string(prefix) + id;
  for (const cluster::Node& node : nodes_.nodes()) {
    if (node.id == owner || !records_.find(node.id, key)) continue;
    forgotten_[node.id].insert(id);
    controller_.wake();
  }
}

// The key of each record about a container or a network ends with its ID.
void RejoinedHosts::repeatRecords() {
  for (const auto& each : std::exchange(forgotten_, {})) {
    std::map<uint64_t, std::string> keys;  // by version, which is the order in which they came
    records_.eachOf(each.first, "", [&](const std::string& key, const cluster::Record& record) {
      if (each.second.contains(std::string_view(key).substr(key.rfind('/') + 1)))
        keys[record.version] = key;
    });
    for (const auto& [version, key] : keys) {
      // A listener may change this node's records.
      if (const cluster::Record* found = records_.find(each.first, key))
        feed_.recordChanged(each.first, key, cluster::Record(*found));
    }
  }
}

}  // namespace catalog
