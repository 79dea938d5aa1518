#pragma once

// What is to be reached of a container from other hosts beside what it publishes: the port at which
// it is checked, and those at which it takes requests. Read from its spec; and the records that
// tell where it is reached, reach/<id>. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/catalog/container_spec.h"
#include "cluster/catalog/record_kind.h"
#include "labels/routes.h"

namespace ingress {

// A port of other containers, to which the labels of one send requests.
struct TargetPort {
  labels::RouteTarget target;
  uint16_t port = 0;
  bool operator==(const TargetPort&) const = default;
};

struct Exposure {
  labels::RouteSource source;  // without the container's name
  uint16_t checked = 0;        // 0: nodes do not check it
  std::vector<TargetPort> ofOthers;
};
// Nothing for a container of which nothing more is to be reached.
std::optional<Exposure> exposureOf(std::string_view spec);
inline constexpr catalog::RecordKind<Exposure> exposureKind{
    catalog::specRecords, catalog::decodeNamed<Exposure, exposureOf>};

// All of its own ports that are meant. None for labels that cannot be read.
std::set<uint16_t> portsOf(const Exposure& exposure);

// By port of the container, the port of its host's address in the mesh.
using Reach = std::map<uint16_t, uint16_t>;
// One record has both, so that no node knows a port without the protection of its container.
struct Reached {
  Reach ports;
  bool isProtected = false;  // see ingress/routing/route_access.h

  bool operator==(const Reached&) const = default;
};
std::string encode(const Reached& reached);
std::optional<Reached> decodeReach(std::string_view json);
inline constexpr catalog::RecordKind<Reached> reachKind{"reach/",
                                                        catalog::decodeNamed<Reached, decodeReach>};

}  // namespace ingress
