#pragma once

// How each image came to this node, and when it was last used. It is the file images.json in the
// state directory. Without an entry, an image counts as a user's, and as just used. Pure.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace cleanup {

enum class Origin { user, copied, pulled };

struct LedgerEntry {
  Origin origin = Origin::user;
  std::vector<std::string> names = {};  // under which droverd has copied or pulled it
  int64_t lastUsed = 0;                 // seconds since 1970
  bool wasNeeded = false;               // by a service or a revision, since it last arrived
  bool operator==(const LedgerEntry&) const = default;
};
using Ledger = std::map<std::string, LedgerEntry>;  // by the image's ID

std::string encodeLedger(const Ledger& ledger);
// Leaves out what it cannot read.
Ledger decodeLedger(std::string_view json);

}  // namespace cleanup
