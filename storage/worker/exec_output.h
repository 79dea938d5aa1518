#pragma once

// Takes the output of an exec apart: Docker's multiplexed stream, and the status lines that
// drover-volume writes to stderr (storage/replication/channel.h). Pure.

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace storage {

struct Report {
  std::string word;
  std::map<std::string, uint64_t> values;
  uint64_t operator[](const std::string& name) const {
    return values.contains(name) ? values.at(name) : 0;
  }
};

class ExecOutput {
 public:
  // Returns the bytes that belong to stdout.
  std::string push(std::string_view bytes);

  bool ignoresStderr = false;
  std::string stderrEnd;  // the last 4 KiB, if it is ignored otherwise
  std::deque<Report> reports;
  std::string error;                   // of an "@error" line
  std::string messages;                // the last other lines, joined with "; "
  bool hasExited = false;              // in an orderly way
  size_t retries = 0;                  // lines in which restic announces one
  std::set<std::string> corruptPacks;  // the files that `restic check` has found to be corrupt

 private:
  void takeLine(std::string_view line);

  std::string header_, line_;
  size_t left_ = 0;  // of the frame
  bool isStdout_ = false;
  std::deque<std::string> lastLines_;
};

}  // namespace storage
