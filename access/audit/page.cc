#include "access/audit/page.h"

#include <algorithm>
#include <vector>

#include "access/audit/line.h"
#include "base/api_error.h"
#include "base/duration.h"
#include "base/rfc3339.h"

namespace audit {
namespace {

constexpr int64_t lastSecond = 9'000'000'000;  // later times do not fit into nanoseconds

std::string timeParameter(const docker::Query& query, const std::string& name, int64_t now) {
  if (query.value(name).empty()) return {};
  const std::optional<int64_t> seconds = base::parseTime(query.value(name), now);
  if (!seconds)
    throw base::ApiError(400, name + " must be a time, such as 2026-01-31T12:00:00Z or 30m");
  return timeText(*seconds);
}

// The lines of a node that the merge has not taken yet.
struct Pending {
  const std::string* node;
  std::string_view rest;
  std::optional<Line> next = {};

  void advance() {
    for (next.reset(); !next && !rest.empty();) {
      const size_t end = std::min(rest.find('\n'), rest.size());
      next = parseLine(rest.substr(0, end));
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
  }
};

}  // namespace

std::string timeText(int64_t seconds) {
  return base::rfc3339(std::chrono::seconds(std::clamp<int64_t>(seconds, 0, lastSecond)));
}

std::optional<Cursor> Cursor::parse(std::string_view text) {
  constexpr size_t maxNodes = 2'000;
  size_t end = text.find('.');
  const std::optional<uint64_t> time = parseNumber(text.substr(0, end));
  if (!time || *time > static_cast<uint64_t>(lastSecond)) return std::nullopt;
  Cursor cursor{*time};
  while (end != text.npos) {
    text.remove_prefix(end + 1);
    end = text.find('.');
    const std::string_view part = text.substr(0, end);
    const size_t dash = part.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz");
    if (dash == 0 || dash == part.npos || part[dash] != '-') return std::nullopt;
    const std::optional<uint64_t> position = parseNumber(part.substr(dash + 1));
    if (!position || cursor.positions.size() == maxNodes) return std::nullopt;
    cursor.positions[std::string(part.substr(0, dash))] = *position;
  }
  return cursor;
}

std::string Cursor::text() const {
  std::string text = std::to_string(time);
  for (const auto& [node, position] : positions)
    text.append(".").append(node).append("-").append(std::to_string(position));
  return text;
}

PageQuery PageQuery::parse(const docker::Query& query, int64_t now) {
  if (!query.fault.empty()) throw base::ApiError(400, "the query is malformed");
  PageQuery parsed;
  Scan& scan = parsed.scan;
  scan.environment = query.value("environment");
  scan.user = query.value("user");
  if (scan.environment.size() > maxLine || scan.user.size() > maxLine)
    throw base::ApiError(400, "environment or user is too long");
  scan.since = timeParameter(query, "since", now);
  scan.until = timeParameter(query, "until", now);
  if (!scan.until.empty()) scan.until.replace(scan.until.find('.'), scan.until.npos, ".999999999Z");
  scan.onlyDenied = query.flag("denied");
  if (!query.value("limit").empty()) scan.limit = parseNumber(query.value("limit")).value_or(0);
  if (scan.limit < 1 || scan.limit > maxLimit)
    throw base::ApiError(400, "limit must be a number from 1 to " + std::to_string(maxLimit));

  const std::string before = query.value("before"), after = query.value("after");
  if (!before.empty() && !after.empty())
    throw base::ApiError(400, "before and after cannot be combined");
  scan.isForward = !after.empty();
  parsed.hasCursor = !before.empty() || !after.empty();
  const std::optional<Cursor> cursor =
      Cursor::parse(parsed.hasCursor ? before + after : std::to_string(now));
  if (!cursor)
    throw base::ApiError(400, "invalid cursor; use the header Drover-Before or Drover-After");
  parsed.cursor = *cursor;
  return parsed;
}

Scan PageQuery::scanFor(const std::string& node) const {
  Scan own = scan;
  if (const auto known = cursor.positions.find(node); known != cursor.positions.end()) {
    own.position = known->second;
  } else if (hasCursor) {
    own.startTime = timeText(static_cast<int64_t>(cursor.time));
  }
  return own;
}

Page mergePage(const PageQuery& query, const std::map<std::string, ScanResult>& parts) {
  const bool isForward = query.scan.isForward;
  Page page{"", query.cursor, query.cursor};
  Cursor& start = isForward ? page.before : page.after;
  Cursor& end = isForward ? page.after : page.before;
  std::vector<Pending> pending;
  pending.reserve(parts.size());
  for (const auto& [node, part] : parts) {
    start.positions[node] = part.start;
    end.positions[node] = part.end;
    pending.push_back({&node, part.lines});
    pending.back().advance();
  }

  // The top of the heap is the line that comes next in the direction of the scan.
  auto comesLater = [isForward](const Pending& a, const Pending& b) {
    const auto first = std::tie(a.next->time, *a.node), second = std::tie(b.next->time, *b.node);
    return isForward ? second < first : first < second;
  };
  std::erase_if(pending, [](const Pending& each) { return !each.next; });
  std::ranges::make_heap(pending, comesLater);
  std::vector<std::string_view> lines;
  while (!pending.empty() && lines.size() < query.scan.limit) {
    std::ranges::pop_heap(pending, comesLater);
    lines.push_back(pending.back().next->text);
    pending.back().advance();
    if (pending.back().next) {
      std::ranges::push_heap(pending, comesLater);
    } else {
      pending.pop_back();
    }
  }
  for (const Pending& each : pending) end.positions[*each.node] = each.next->sequence - isForward;

  if (!isForward) std::ranges::reverse(lines);
  for (const std::string_view each : lines) page.lines.append(each).append("\n");
  return page;
}

}  // namespace audit
