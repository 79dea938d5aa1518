#pragma once

// What a container may know of the cluster, as the tree that Rancher 1.x served at
// http://rancher-metadata/VERSION: itself, and whatever is on a network with it. Pure.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_index.h"
#include "cluster/nodes.h"
#include "overlay/model/network.h"

namespace metadata {

// What the tree looked like since then. Containers within services, and services within stacks,
// were names only at first.
enum class Version { of2015July, of2015December, of2016July };
inline constexpr std::string_view versionNames[] = {"2015-07-25", "2015-12-19", "2016-07-29"};
// Nothing for what is no version; "latest" is the last one.
std::optional<Version> versionOf(std::string_view name);

// All that the asker may see.
struct View {
  using Entry = catalog::ContainerIndex::Entry;
  const Entry* self = nullptr;
  std::vector<const Entry*> containers;  // itself included
  std::vector<const overlay::Network*> networks;
  std::vector<cluster::NodeView> hosts;
  std::string clusterId;
  std::string version;  // another one whenever something has changed
};

// One branch of the tree, or its root if `branch` is empty, as JSON; nothing if there is none.
std::optional<std::string> branchOf(const View& view, Version version, std::string_view branch);

}  // namespace metadata
