#pragma once

// Formats entries of the audit log for a terminal. Pure.

#include <string>
#include <string_view>

#include "clients/cli/table.h"

namespace cli {

class AuditTable {
 public:
  explicit AuditTable(bool truncates) : truncates_(truncates) {}

  // Returns a row for each request in these JSON lines, and the header at the first call. Columns
  // never get narrower, so that the rows of later calls line up.
  std::string format(std::string_view lines);

 private:
  const bool truncates_;
  Words header_;  // padded to the widths so far
};

// Returns the same JSON with DEL and the C1 control characters escaped, which JSON does not
// require.
std::string terminalSafeJson(std::string_view json);

}  // namespace cli
