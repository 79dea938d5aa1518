#pragma once

// Reads the directory of the log. These functions block, and throw std::system_error.

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace audit {

// A file is rotated before it grows beyond this many bytes.
inline constexpr uint64_t maxFileSize = uint64_t{4} << 20;

struct LogFile {
  std::string path;
  uint64_t first = 0;  // the sequence number in its name
  uint64_t size = 0;
  std::chrono::seconds modified{0};  // since 1970
};

std::string filePath(const std::string& directory, uint64_t first);

// Oldest first. A missing directory has no files.
std::vector<LogFile> listFiles(const std::string& directory);

// Returns at most `size` bytes, and none if the file no longer exists. The default leaves room
// for a file that was edited.
std::string readFile(const std::string& path, uint64_t offset = 0, uint64_t size = 2 * maxFileSize);

// Returns the last few lines of the file.
std::string readTail(const LogFile& file);

}  // namespace audit
