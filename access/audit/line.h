#pragma once

// An entry as one line of JSON (docs/design/formats.md). Pure.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/audit/log.h"

namespace audit {

// No line is longer. With its syslog header it fits rsyslog's default limit of 8,096 bytes.
inline constexpr size_t maxLine = 7'680;

// The actions of the entries that the log writes about itself.
inline constexpr std::string_view startAction = "audit.start", gapAction = "audit.gap",
                                  retentionAction = "audit.retention",
                                  witnessAction = "audit.witness";

// The newest entry of a chain.
struct Head {
  uint64_t sequence = 0;
  std::string hash = std::string(64, '0');  // SHA-256 of the line without its line end

  bool operator==(const Head&) const = default;
};

// Shortens the texts to their limits, and replaces invalid UTF-8.
Entry bounded(Entry entry);

// Returns the line that follows `previous`, without a line end. `entry` must be bounded. `count`
// is the number of repetitions that the entry stands for, or 0.
std::string encodeLine(const Entry& entry, uint64_t count, const Head& previous,
                       std::string_view time, std::string_view node);

// A stored line and the members that have a fixed place in it. It borrows the text.
struct Line {
  std::string_view text;
  uint64_t sequence = 0;
  std::string_view time;  // has a fixed width, so times compare as text
  std::string_view previous;

  // Takes a result of memberText(). The members of Details do not count.
  bool has(std::string_view member) const;
  // Returns whether it is valid JSON in UTF-8, which parseLine() does not check.
  bool isWellFormed() const;
};
std::optional<Line> parseLine(std::string_view text);

// Returns a string member as it appears in a line: ,"User":"anna"
std::string memberText(std::string_view name, std::string_view value);

// Returns the lines without their line ends. An incomplete last line is left out.
std::vector<std::string_view> splitLines(std::string_view text);

// Returns nothing unless all of the text is a decimal number of at most 19 digits.
std::optional<uint64_t> parseNumber(std::string_view text);

}  // namespace audit
