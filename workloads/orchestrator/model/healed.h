#pragma once

// A container whose host was lost, and that was made again on another one: an object of the
// cluster, healed/<id of the lost one>. It is there from the moment when the new one is to take its
// place until the lost host is back and has removed the old one, so that never both go on. JSON;
// pure.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/catalog/container_record.h"
#include "cluster/catalog/object_kind.h"
#include "cluster/types.h"
#include "docker/create_request.h"

namespace orchestrator {

struct Healed {
  std::string name;       // of the one, then of the other
  cluster::NodeId from;   // the node that was lost
  std::string successor;  // its id
  cluster::NodeId to;     // where that is
  bool ran = false;       // so the new one is to be started
  // By whose id its name is claimed; empty: by the lost one's.
  std::string holder = {};
  bool isMove = false;  // it followed its volume from a node that is up
  bool operator==(const Healed&) const = default;
};

std::string encode(const Healed& healed);
// Nothing for what is none.
std::optional<Healed> decodeHealed(std::string_view json);

inline constexpr catalog::ObjectKind<Healed> healedKind{
    "healed/", [](std::string_view, const auto& stored) { return decodeHealed(stored.value); },
    encode};

// Why a container cannot be made again without its host, though it asks for it; empty if it can.
// `spec`: what it was made of. `localVolumes`: whether it has volumes that are on its host alone.
std::string tiedToHost(const docker::CreateRequest& spec, bool localVolumes);

}  // namespace orchestrator
