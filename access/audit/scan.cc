#include "access/audit/scan.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "access/audit/files.h"
#include "access/audit/line.h"
#include "base/json.h"
#include "base/offload.h"

namespace audit {
namespace {

std::optional<Line> lastLineUpTo(std::string_view text, std::string_view time) {
  const std::vector<std::string_view> lines = splitLines(text);
  for (size_t i = lines.size(); i-- > 0;) {
    const std::optional<Line> line = parseLine(lines[i]);
    if (line && (time.empty() || line->time <= time)) return line;
  }
  return std::nullopt;
}

std::optional<Line> firstLineOf(std::string_view text) {
  return parseLine(text.substr(0, text.find('\n')));
}

// The state of a scan. Each call of step() reads at most one whole file.
class Scanner {
 public:
  Scanner(std::string directory, Scan scan)
      : directory_(std::move(directory)), scan_(std::move(scan)) {
    if (!scan_.user.empty()) members_.push_back(memberText("User", scan_.user));
    if (!scan_.environment.empty())
      members_.push_back(memberText("Environment", scan_.environment));
    if (scan_.onlyDenied) members_.push_back(memberText("Decision", "denied"));
  }

  // Returns whether there is more to read.
  bool step() {
    if (!files_) begin();
    if (files_->empty()) return false;
    const LogFile file = std::move(files_->back());
    files_->pop_back();
    read(file);
    if (count_ == scan_.limit) return false;
    if (files_->empty()) result.end = scan_.isForward ? newest_ : 0;
    return !files_->empty();
  }

  ScanResult result;

 private:
  static uint64_t positionAt(const std::vector<LogFile>& files, std::string_view time) {
    for (size_t i = files.size(); i-- > 0;) {
      std::string text = readTail(files[i]);
      if (const auto line = lastLineUpTo(text, time)) return line->sequence;
      text = readFile(files[i].path, 0, maxLine + 1);
      if (const auto first = firstLineOf(text); !first || first->time > time) continue;
      text = readFile(files[i].path);
      if (const auto line = lastLineUpTo(text, time)) return line->sequence;
    }
    return 0;
  }

  // Leaves the files on the scan's side of the start in `files_`, with the nearest one last.
  void begin() {
    std::vector<LogFile> files = listFiles(directory_);
    newest_ = positionAt(files, {});
    result.start = scan_.position            ? *scan_.position
                   : scan_.startTime.empty() ? newest_
                                             : positionAt(files, scan_.startTime);
    result.end = result.start = std::min(result.start, newest_);
    const uint64_t next = result.start + scan_.isForward;
    auto split = std::ranges::upper_bound(files, next, {}, &LogFile::first);
    if (scan_.isForward) {
      files.erase(files.begin(), split == files.begin() ? split : split - 1);
      std::ranges::reverse(files);
    } else {
      files.erase(split, files.end());
    }
    files_ = std::move(files);
  }

  // Returns as much of the file as can hold matching entries.
  std::string relevantText(const LogFile& file) const {
    std::string tail = readTail(file);
    if (const auto last = lastLineUpTo(tail, {}); last && last->time < scan_.since) return {};
    if (!scan_.until.empty()) {
      const std::string head = readFile(file.path, 0, maxLine + 1);
      if (const auto first = firstLineOf(head); first && first->time > scan_.until) return {};
    }
    const std::optional<Line> first = firstLineOf(tail);
    if (scan_.isForward && first && first->sequence <= result.start + 1) return tail;
    return readFile(file.path);
  }

  bool matches(const Line& line) const {
    return line.time >= scan_.since && (scan_.until.empty() || line.time <= scan_.until) &&
           std::ranges::all_of(members_, [&](const std::string& each) { return line.has(each); }) &&
           (scan_.includesWitnesses || !line.has(witness_)) && line.isWellFormed();
  }

  void read(const LogFile& file) {
    const std::string text = relevantText(file);
    std::vector<std::string_view> lines = splitLines(text);
    if (!scan_.isForward) std::ranges::reverse(lines);
    for (const std::string_view each : lines) {
      const std::optional<Line> line = parseLine(each);
      if (!line || line->sequence > newest_ || (line->sequence > result.end) != scan_.isForward ||
          !matches(*line))
        continue;
      result.lines.append(each).append("\n");
      result.end = scan_.isForward ? line->sequence : line->sequence - 1;
      if (++count_ == scan_.limit) return;
    }
  }

  const std::string directory_;
  const Scan scan_;
  const std::string witness_ = memberText("Action", witnessAction);
  std::vector<std::string> members_;  // that a line must have
  std::optional<std::vector<LogFile>> files_;
  uint64_t newest_ = 0, count_ = 0;
};

}  // namespace

base::Task<ScanResult> scanLog(base::Loop& loop, std::string directory, Scan scan) {
  // Shared with the thread, which goes on if this task is cancelled.
  const auto scanner = std::make_shared<Scanner>(std::move(directory), std::move(scan));
  for (bool hasMore = true; hasMore;) {
    auto step = [scanner] { return scanner->step(); };
    hasMore = co_await base::offload(loop, std::move(step));
  }
  co_return std::move(scanner->result);
}

std::string encode(const Scan& scan) {
  base::JsonWriter json;
  json.object().member("Environment", scan.environment).member("User", scan.user);
  json.member("Since", scan.since).member("Until", scan.until).member("Denied", scan.onlyDenied);
  json.member("Forward", scan.isForward).member("StartTime", scan.startTime);
  if (scan.position) json.member("Position", *scan.position);
  return json.member("Limit", scan.limit).endObject().text();
}

Scan decodeScan(std::string_view json) {
  const rapidjson::Document document = base::parseJson(json);
  auto text = [&](const char* name) { return std::string(base::text(document, name)); };
  Scan scan{.environment = text("Environment"),
            .user = text("User"),
            .since = text("Since"),
            .until = text("Until"),
            .onlyDenied = base::isTrue(document, "Denied"),
            .isForward = base::isTrue(document, "Forward"),
            .startTime = text("StartTime"),
            .limit = std::clamp<uint64_t>(base::number(document, "Limit"), 1, maxLimit)};
  if (base::member(document, "Position")) scan.position = base::number(document, "Position");
  return scan;
}

// A line with each position, and then the entries.
std::string encode(const ScanResult& result) {
  return std::to_string(result.start) + "\n" + std::to_string(result.end) + "\n" + result.lines;
}

std::optional<ScanResult> decodeScanResult(std::string text) {
  ScanResult result;
  for (uint64_t* position : {&result.start, &result.end}) {
    const size_t end = text.find('\n');
    const std::optional<uint64_t> number = parseNumber(std::string_view(text).substr(0, end));
    if (end == text.npos || !number) return std::nullopt;
    *position = *number;
    text.erase(0, end + 1);
  }
  result.lines = std::move(text);
  return result;
}

}  // namespace audit
