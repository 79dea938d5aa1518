#include "access/audit/files.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "access/audit/line.h"
#include "base/fd.h"

namespace audit {
namespace {

constexpr size_t nameDigits = 19;
constexpr std::string_view nameSuffix = ".jsonl";

}  // namespace

std::string filePath(const std::string& directory, uint64_t first) {
  std::string name = std::to_string(first);
  name.insert(0, nameDigits - std::min(name.size(), nameDigits), '0');
  return directory + "/" + name.append(nameSuffix);
}

std::vector<LogFile> listFiles(const std::string& directory) {
  std::vector<LogFile> files;
  std::error_code error;
  const std::filesystem::directory_iterator entries(directory, error);
  if (error && error != std::errc::no_such_file_or_directory)
    throw std::system_error(error, "cannot list " + directory);
  for (const std::filesystem::directory_entry& each : entries) {
    const std::string name = each.path().filename();
    const std::optional<uint64_t> first = parseNumber(std::string_view(name).substr(0, nameDigits));
    struct stat status {};
    if (!first || *first == 0 || each.path() != filePath(directory, *first) ||
        ::stat(each.path().c_str(), &status) != 0 || !S_ISREG(status.st_mode))
      continue;
    files.push_back({each.path(), *first, static_cast<uint64_t>(status.st_size),
                     std::chrono::seconds(status.st_mtime)});
  }
  std::ranges::sort(files, {}, &LogFile::first);
  return files;
}

std::string readFile(const std::string& path, uint64_t offset, uint64_t size) {
  const base::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file && errno == ENOENT) return {};
  struct stat status {};
  if (!file || ::fstat(file.get(), &status) != 0)
    throw std::system_error(errno, std::generic_category(), "cannot read " + path);
  const auto whole = static_cast<uint64_t>(status.st_size);
  std::string text(std::min(size, whole - std::min(whole, offset)), '\0');
  size_t done = 0;
  while (done < text.size()) {
    const ssize_t got =
        ::pread(file.get(), &text[done], text.size() - done, static_cast<off_t>(offset + done));
    if (got == 0) break;
    if (got > 0) done += static_cast<size_t>(got);
    if (got < 0 && errno != EINTR)
      throw std::system_error(errno, std::generic_category(), "cannot read " + path);
  }
  text.resize(done);
  return text;
}

std::string readTail(const LogFile& file) {
  constexpr uint64_t tailSize = 8 * maxLine;
  if (file.size <= tailSize) return readFile(file.path);
  std::string text = readFile(file.path, file.size - tailSize);
  return text.erase(0, text.find('\n') + 1);
}

}  // namespace audit
