#include "storage/worker/exec_output.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "labels/text.h"

namespace storage {
namespace {

constexpr size_t streamHeaderSize = 8, maxStatusLine = 600, maxKeptLines = 3, maxReports = 64;
constexpr size_t packIdSize = 64, maxCorruptPacks = 200, maxStderrEnd = 4096;

// The line is "pack ID contains 2 errors: ...".
std::string_view corruptPackIn(std::string_view line) {
  if (!line.starts_with("pack ")) return {};
  line.remove_prefix(5);
  const bool isCorrupt = line.find_first_not_of("0123456789abcdef") == packIdSize &&
                         line.substr(packIdSize).starts_with(" contains ");
  return line.substr(0, isCorrupt ? packIdSize : 0);
}

}  // namespace

std::string ExecOutput::push(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const bool isHeader = left_ == 0;
    const std::string_view piece =
        bytes.substr(0, isHeader ? streamHeaderSize - header_.size() : left_);
    bytes.remove_prefix(piece.size());
    if (isHeader) {
      if (header_.append(piece).size() < streamHeaderSize) break;
      isStdout_ = header_[0] == 1;
      for (size_t i = 4; i < streamHeaderSize; i++)
        left_ = left_ << 8 | static_cast<uint8_t>(header_[i]);
      header_.clear();
      continue;
    }
    left_ -= piece.size();
    if (isStdout_) out.append(piece);
    if (!isStdout_ && ignoresStderr) {
      stderrEnd.append(piece);
      stderrEnd.erase(0, stderrEnd.size() - std::min(stderrEnd.size(), maxStderrEnd));
    }
    if (isStdout_ || ignoresStderr) continue;
    for (char each : piece) {
      if (each == '\n') {
        takeLine(std::exchange(line_, {}));
      } else if (line_.size() < maxStatusLine) {
        line_ += each >= ' ' && each <= '~' ? each : '?';
      }
    }
  }
  return out;
}

void ExecOutput::takeLine(std::string_view line) {
  line = base::trimmed(line);
  if (line.starts_with("@error ")) {
    error = line.substr(7);
  } else if (line.starts_with('@') && reports.size() < maxReports) {
    Report& report = reports.emplace_back();
    for (const labels::Part& part : labels::parts(line.substr(1), ' ')) {
      const size_t equals = part.text.find('=');
      if (equals == std::string_view::npos) {
        report.word = part.text;
      } else {
        report.values[std::string(part.text.substr(0, equals))] =
            std::strtoull(std::string(part.text.substr(equals + 1)).c_str(), nullptr, 10);
      }
    }
    hasExited = report.word == "exit";
  } else if (!line.empty()) {
    retries += line.contains("retrying after");
    if (const std::string_view pack = corruptPackIn(line);
        !pack.empty() && corruptPacks.size() < maxCorruptPacks)
      corruptPacks.emplace(pack);
    lastLines_.emplace_back(line);
    if (lastLines_.size() > maxKeptLines) lastLines_.pop_front();
    messages.clear();
    for (const std::string& each : lastLines_) messages += (messages.empty() ? "" : "; ") + each;
  }
}

}  // namespace storage
