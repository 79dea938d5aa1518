#pragma once

// Recognizes a container that is left from an earlier version of its service. It becomes the newest
// one when the application is stopped or removed, and must not bring its outdated labels back.
// Pure.

#include <cstdint>
#include <map>
#include <string>

#include "storage/jobs/users.h"

namespace storage {

class Leftovers {
 public:
  // Of the containers that exist at the first call for a volume, only those that run are current.
  void watch(const std::string& volumeId, int64_t now) { notBefore_.try_emplace(volumeId, now); }

  // `chosen` has the labels of the volume's label source. One that does not run is a leftover
  // unless it was created after the last one that did.
  bool isLeftover(const std::string& volumeId, const User& chosen, int64_t now) {
    int64_t& notBefore = notBefore_.try_emplace(volumeId, now).first->second;
    if (!chosen.isActive() && chosen.created < notBefore) return true;
    notBefore = chosen.isActive() ? now : chosen.created;
    return false;
  }

  template <class IsGone>
  void forgetIf(IsGone isGone) {
    std::erase_if(notBefore_, [&isGone](const auto& each) { return isGone(each.first); });
  }

 private:
  std::map<std::string, int64_t> notBefore_;  // in seconds since 1970
};

}  // namespace storage
