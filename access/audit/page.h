#pragma once

// A query of GET /drover/audit, its cursors, and the merge of the nodes' parts into a page. Pure.

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "access/audit/scan.h"
#include "docker/query.h"

namespace audit {

// Divides the entries of all nodes into older and newer ones. It has a position for each node,
// because clocks differ and can be set back.
struct Cursor {
  // In seconds since 1970. It divides the entries of the nodes that have no position, because they
  // did not respond or had not joined.
  uint64_t time = 0;
  std::map<std::string, uint64_t> positions = {};  // by the node's short ID

  // "TIME.NODE-POSITION.NODE-POSITION", so "0" is before all entries.
  static std::optional<Cursor> parse(std::string_view text);
  std::string text() const;
  bool operator==(const Cursor&) const = default;
};

struct PageQuery {
  Scan scan;  // without a start
  Cursor cursor;
  bool hasCursor = false;

  // Throws base::ApiError. `now` is in seconds since 1970.
  static PageQuery parse(const docker::Query& query, int64_t now);
  Scan scanFor(const std::string& node) const;
};

struct Page {
  std::string lines;  // oldest first
  Cursor before, after;
};

// `parts` has the results of the nodes that responded, by short ID.
Page mergePage(const PageQuery& query, const std::map<std::string, ScanResult>& parts);

// Returns the start of this second as a line has it.
std::string timeText(int64_t seconds);

}  // namespace audit
