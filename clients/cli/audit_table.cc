#include "clients/cli/audit_table.h"

#include <algorithm>
#include <map>

#include "clients/api/access.h"
#include "clients/cli/output.h"

namespace cli {
namespace {

std::string auditResult(const api::AuditEntry& entry) {
  std::string result = entry.decision == "denied"    ? "denied"
                       : entry.decision == "allowed" ? "started"
                                                     : cellText(entry.status);
  if (entry.count) result += " (" + cellText(entry.count) + " more)";
  return result;
}

std::string auditDetails(const api::AuditEntry& entry) {
  Words parts;
  if (entry.reason) parts.push_back(cellText(entry.reason));
  for (const auto& [name, value] : entry.details.value_or(api::TextMap())) {
    if (name != "TargetID") parts.push_back(std::string(name).append("=").append(value));
  }
  return joined(parts, " ");
}

Words auditRow(const api::AuditEntry& entry) {
  constexpr size_t seconds = 19;
  const std::string action = cellText(entry.action);
  return {entry.time.substr(0, seconds) + "Z",
          entry.node,
          cellText(entry.user),
          cellText(entry.environment),
          action.empty() ? cellText(entry.route) : action,
          cellText(entry.target),
          auditResult(entry),
          auditDetails(entry)};
}

// The outcome of a request goes into the row of its start, which keeps its time.
Rows auditRows(std::string_view lines) {
  Rows rows;
  std::map<std::string, size_t> started;  // rows by request
  for (size_t end = lines.find('\n'); end != lines.npos; end = lines.find('\n')) {
    const auto entry = base::decodeJson<api::AuditEntry>(base::parseJson(lines.substr(0, end)));
    lines.remove_prefix(end + 1);
    Words row = auditRow(entry);
    const std::string request = cellText(entry.request);
    if (const auto start = started.extract(request)) {
      Words& earlier = rows[start.mapped()];
      for (size_t i = 1; i < row.size(); i++) {
        if (!row[i].empty()) earlier[i] = std::move(row[i]);
      }
      continue;
    }
    if (!request.empty() && entry.decision == "allowed") started[request] = rows.size();
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace

std::string AuditTable::format(std::string_view lines) {
  constexpr size_t cellWidth = 32, lastWidth = 80;
  const bool isFirst = header_.empty();
  if (isFirst)
    header_ = {"TIME", "NODE", "USER", "ENVIRONMENT", "ACTION", "TARGET", "RESULT", "DETAILS"};
  Rows rows = auditRows(lines);
  for (Words& row : rows) {
    for (size_t i = 0; i < row.size(); i++) {
      row[i] = printable(row[i]);
      if (truncates_) row[i] = truncated(row[i], i + 1 < row.size() ? cellWidth : lastWidth);
      header_[i].resize(std::max(header_[i].size(), row[i].size()), ' ');
    }
  }
  rows.insert(rows.begin(), header_);
  std::string text = aligned(rows);
  return isFirst ? text : text.erase(0, text.find('\n') + 1);
}

std::string terminalSafeJson(std::string_view json) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string safe;
  for (size_t i = 0; i < json.size(); i++) {
    const bool isC1 = json[i] == '\xc2' && i + 1 < json.size() &&
                      (static_cast<uint8_t>(json[i + 1]) & 0xe0) == 0x80;
    i += isC1;
    const auto byte = static_cast<uint8_t>(json[i]);
    if (isC1 || byte == 0x7f) {
      safe.append("\\u00").append(1, digits[byte >> 4]).append(1, digits[byte & 15]);
    } else {
      safe += byte == '\r' ? ' ' : json[i];
    }
  }
  return safe;
}

}  // namespace cli
