#pragma once

// The file of a kept log (README.md). Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/fields.h"

namespace logs {

struct KeptLog {
  std::string id, name;  // of the container
  std::map<std::string, std::string> labels;
  int64_t createdAt = 0, removedAt = 0;  // seconds since 1970
  // The environment whose members could read the live log, or empty if only admins could.
  std::string environment;
  uint64_t bytes = 0;  // of the file

  // Returns what its service is called. Logs of one group share a part of the budget.
  std::string group() const;
  void fields(base::Fields& f) {
    f("ID", id)("Name", name)("Labels", labels)("Created", createdAt)("Removed", removedAt);
    f("Environment", environment);
  }
};

inline constexpr size_t maxLogHeader = 64 * 1024;

std::string encodeLogFile(const KeptLog& log, std::string_view text);
// `start` is at least the first maxLogHeader bytes of a file. Returns nothing if that is invalid.
std::optional<KeptLog> decodeLogHeader(std::string_view start);
// Throws std::runtime_error if the file is damaged.
std::string decodeLogText(std::string_view file);

}  // namespace logs
