#pragma once

// Reads one node's part of a page. Files are read off the loop, one at a time.
//
// A position lies between two entries: position N is after the entry with sequence number N.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/loop.h"

namespace audit {

inline constexpr uint64_t maxLimit = 1'000;

struct Scan {
  // Empty texts match every entry. The times are inclusive, and written as in a line.
  std::string environment = {}, user = {}, since = {}, until = {};
  bool onlyDenied = false;
  bool includesWitnesses = false;

  bool isForward = false;
  // Without a position it starts after the last entry up to `startTime`, or else at the end.
  std::optional<uint64_t> position = {};
  std::string startTime = {};
  uint64_t limit = 100;
};

struct ScanResult {
  uint64_t start = 0, end = 0;  // positions
  std::string lines = {};       // with line ends, in the direction of the scan
};

// Throws std::system_error.
base::Task<ScanResult> scanLog(base::Loop& loop, std::string directory, Scan scan);

// As nodes exchange them.
std::string encode(const Scan& scan);
Scan decodeScan(std::string_view json);
std::string encode(const ScanResult& result);
std::optional<ScanResult> decodeScanResult(std::string text);

}  // namespace audit
