#pragma once

// Decides whether this node may remove its copy of an image. Pure.

#include <cstdint>
#include <string>
#include <vector>

#include "operations/cleanup/copies.h"
#include "operations/cleanup/ledger.h"
#include "operations/cleanup/settings.h"

namespace cleanup {

struct Usage {
  LedgerEntry entry;
  bool hasContainer = false;  // on this node
  std::string neededBy = {};  // empty if nothing in the cluster refers to it
};

struct Verdict {
  enum class Action {
    keep,
    removeForRoom,  // under disk pressure, or when a user asks
    remove,
  };
  Action action = Action::keep;
  std::string reason;
  std::vector<Copy> reliesOn = {};  // these must exist when it is removed
  bool awaitsCopies = false;  // a built image on a full disk that could go if other nodes had it
};

// Returns whether the setting cleanup_keep matches the name.
bool isKeptName(const std::string& name, const CleanupSettings& settings);

// Returns how long an unused image or name stays, because a create or a deploy may be about to use
// it.
std::chrono::milliseconds graceOf(const CleanupSettings& settings);

// `now` is in seconds since 1970.
Verdict judge(const Copy& copy, const Usage& usage, const Inventory& inventory,
              const CleanupSettings& settings, int64_t now);

}  // namespace cleanup
