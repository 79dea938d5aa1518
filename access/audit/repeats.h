#pragma once

// Counts repeated entries instead of writing them, and limits how many different ones a sender
// can cause, so that a flood cannot push real entries out of the log. Its memory is bounded. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "access/audit/log.h"

namespace audit {

class Repeats {
 public:
  // Different entries between two calls of take(). Those beyond a limit are counted by user.
  static constexpr size_t maxAnonymous = 20, maxPerUser = 200, maxOfUsers = 1'000;

  // Returns whether the entry was counted, and so must not be written. Only refusals and reads of
  // the audit log, which a follower repeats every second, are ever counted.
  bool absorbs(const Entry& entry);

  struct Summary {
    Entry entry;  // the last of them
    uint64_t count = 0;
  };
  // Returns what was counted, and forgets everything.
  std::vector<Summary> take();

 private:
  void countExcess(const Entry& entry, const std::string& user);

  std::map<std::string, Summary> seen_;    // by the hash of what makes entries equal
  std::map<std::string, size_t> perUser_;  // the empty name stands for all anonymous clients
  size_t ofUsers_ = 0;
  std::map<std::string, Summary> excess_;  // by user
};

}  // namespace audit
