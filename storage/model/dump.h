#pragma once

// The commands that write and load the dump of a database, and the proof that a dump is whole.
// Pure.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/model/volume.h"

namespace storage {

// Returns PROJECT/SERVICE.dump, or services/NAME.dump or containers/NAME.dump without a project.
std::string dumpNameOf(const labels::Labels& container, const std::string& containerName);
// Returns the container's labels that apply to its dump.
labels::Labels dumpLabelsOf(const labels::Labels& container);

// An engine can drop the last output of a command that has exited, and still report status 0. The
// command therefore prints `endMark` after a success, and exits only after it has read a line.
std::vector<std::string> markedDumpCommand(const labels::Dump& dump, const std::string& endMark);
// Both return nothing if the dump has neither a preset nor such a command. The first succeeds once
// the server of a new container has finished its setup.
std::vector<std::string> readinessCommand(const labels::Dump& dump);
std::vector<std::string> loadCommand(const labels::Dump& dump);
// Returns what a user types to load the newest dump.
std::string loadExample(const Volume& dump);

// Separates a dump from its end mark.
class MarkedStream {
 public:
  explicit MarkedStream(std::string endMark) : mark_(std::move(endMark)) {}

  // Returns the bytes that are known to belong to the dump.
  std::string push(std::string bytes);
  bool isComplete() const { return held_ == mark_; }
  uint64_t size() const { return size_; }

 private:
  const std::string mark_;
  std::string held_;
  uint64_t size_ = 0;
};

}  // namespace storage
