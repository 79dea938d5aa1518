#include "access/audit/chain_writer.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "access/audit/files.h"
#include "base/digest.h"
#include "base/rfc3339.h"

namespace audit {
namespace {

[[noreturn]] void throwWriteError(int error, const std::string& path) {
  throw std::system_error(error, std::generic_category(), "cannot write " + path);
}

}  // namespace

ChainWriter::ChainWriter(Options options) : options_(std::move(options)) {
  recover();
}

void ChainWriter::recover() {
  for (std::vector<LogFile> files = listFiles(options_.directory); !files.empty();
       files.pop_back()) {
    const LogFile& file = files.back();
    const std::string text = readFile(file.path);
    const size_t complete = text.rfind('\n') + 1;
    if (complete < text.size() && text.size() == file.size) {
      std::filesystem::resize_file(file.path, complete);
      tornBytes_ += text.size() - complete;
    }
    const std::vector<std::string_view> lines = splitLines(text);
    if (lines.empty()) {
      if (text.size() == file.size) std::filesystem::remove(file.path);
      continue;
    }
    // A damaged line keeps its place in the chain, and verification reports it.
    head_ = {file.first - 1, base::sha256(lines.back())};
    for (const std::string_view each : lines) {
      const std::optional<Line> line = parseLine(each);
      head_.sequence = std::max(head_.sequence + 1, line ? line->sequence : 0);
    }
    return;
  }
}

// An editor replaces the file, and entries that went to the old one would be lost.
bool ChainWriter::isUntouched() const {
  struct stat status {};
  return ::fstat(file_->get(), &status) == 0 && status.st_nlink > 0 &&
         static_cast<uint64_t>(status.st_size) == size_;
}

void ChainWriter::openFile(std::chrono::nanoseconds now) {
  file_.reset();
  if (::mkdir(options_.directory.c_str(), 0700) != 0 && errno != EEXIST)
    throwWriteError(errno, options_.directory);
  const std::string path = filePath(options_.directory, head_.sequence + 1);
  base::Fd directory(::open(options_.directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!directory) throwWriteError(errno, options_.directory);
  // A file of this name can hold only what a failed write has left.
  base::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600));
  if (!file) throwWriteError(errno, path);
  file_ = std::make_shared<base::Fd>(std::move(file));
  unsynced_.push_back(std::make_shared<base::Fd>(std::move(directory)));
  first_ = head_.sequence + 1;
  size_ = 0;
  openedAt_ = now;
}

void ChainWriter::append(const Entry& entry, uint64_t count, std::chrono::nanoseconds now) {
  if (now < lastTime_ && lastTime_ - now < std::chrono::seconds(1)) now = lastTime_;
  std::string line = encodeLine(entry, count, head_, base::rfc3339(now), options_.node);
  std::string hash = base::sha256(line);
  line += '\n';
  const bool isDue = size_ > 0 && (size_ + line.size() > options_.fileSize || now < lastTime_ ||
                                   now - openedAt_ > options_.fileAge);
  if (!file_ || isDue || !isUntouched()) openFile(now);

  for (std::string_view rest = line; !rest.empty();) {
    const ssize_t written = ::write(file_->get(), rest.data(), rest.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) {
      const int error = written < 0 ? errno : ENOSPC;
      if (::ftruncate(file_->get(), static_cast<off_t>(size_)) != 0) rotate();
      throwWriteError(error, filePath(options_.directory, first_));
    }
    rest.remove_prefix(static_cast<size_t>(written));
  }
  size_ += line.size();
  lastTime_ = now;
  head_ = {head_.sequence + 1, std::move(hash)};
  if (unsynced_.empty() || unsynced_.back() != file_) unsynced_.push_back(file_);
}

}  // namespace audit
