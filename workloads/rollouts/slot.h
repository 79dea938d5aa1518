#pragma once

// The containers of one node that share a Compose project, service and number, and what Compose's
// stop or removal of one of them means. Pure.
//
// Compose creates the successor as SHORT-ID_NAME, stops and removes the old container, renames the
// successor, and starts it later, after its dependencies.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "labels/identity.h"

namespace rollouts {

struct SlotMember {
  std::string id, name;
  std::string state;  // the engine's word
  int64_t created = 0;
  bool startsFirst = false;
  std::optional<std::string> formerName = {};  // if it is retiring
  std::string replaces = {};  // a short ID, if drover has created it to take that container's place
  bool isOnHostNetwork = false;
  bool hasStartingName = false;

  bool isRunning() const { return state == "running"; }
};
using Slot = std::vector<SlotMember>;

// Returns the query of GET /containers/json for the slot of a container with these labels.
std::string slotQuery(const labels::Labels& labels);
// `list` is the engine's response.
Slot readSlot(std::string_view list);
const SlotMember* findMember(const Slot& slot, std::string_view id);
// Returns a retiring container, one that runs if there is any, or nullptr.
const SlotMember* retiringIn(const Slot& slot);
// Returns the container that is to take the traffic of the retiring ones, or nullptr.
const SlotMember* successorIn(const Slot& slot);
// Returns the container that the image watch has created in the place of this one, or nullptr.
const SlotMember* updateOf(const Slot& slot, std::string_view id);

enum class Request { stop, remove };
enum class Effect {
  none,      // the engine gets the request
  deferred,  // the container keeps running
  // The retiring containers are stopped or removed too, and then the engine gets the request.
  endsSlot,
};
// `now` is in seconds since 1970.
Effect effectOf(Request request, const Slot& slot, std::string_view id, int64_t now);

}  // namespace rollouts
