#include "access/audit/journal.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "base/offload.h"
#include "base/rfc3339.h"
#include "base/wall_clock.h"

namespace audit {
namespace {

constexpr std::chrono::seconds syncInterval(1), repeatWindow(60), pruneInterval(600);

// Whole files are deleted, so each holds a small part of the size and of the age that are kept.
constexpr int minFiles = 16;

uint64_t fileSizeFor(const AuditSettings& settings) {
  return std::min<uint64_t>(maxFileSize, settings.auditMaxBytes / minFiles);
}

Entry ownEntry(std::string_view action, std::map<std::string, std::string> details) {
  return {.decision = Entry::Decision::finished,
          .action = std::string(action),
          .details = std::move(details)};
}

}  // namespace

size_t countExpired(const std::vector<LogFile>& files, const AuditSettings& settings,
                    std::chrono::seconds now) {
  uint64_t size = fileSizeFor(settings);  // by which the newest file can still grow
  for (const LogFile& each : files) size += each.size;
  size_t count = 0;
  while (count < files.size() &&
         (size > settings.auditMaxBytes || files[count].modified + settings.auditKeep < now))
    size -= files[count++].size;
  return count;
}

Journal::Journal(base::Loop& loop, base::Log& log, AuditSettings settings, std::string directory,
                 std::string node)
    : loop_(loop),
      log_(log),
      settings_(std::move(settings)),
      directory_(std::move(directory)),
      node_(std::move(node)) {
  append(nullptr, 0);
  tasks_.spawn(maintain());
}

Journal::~Journal() {
  writeRepeats();
}

std::optional<Head> Journal::head() const {
  return writer_ ? std::optional(writer_->head()) : std::nullopt;
}

bool Journal::write(Entry entry) {
  entry = bounded(std::move(entry));
  return repeats_.absorbs(entry) || append(&entry, 0);
}

bool Journal::append(const Entry* entry, uint64_t count) {
  try {
    if (!writer_) {
      const base::milliseconds fileAge =
          std::min<base::milliseconds>(settings_.auditKeep / minFiles, std::chrono::days(1));
      writer_.emplace(ChainWriter::Options{directory_, node_, fileSizeFor(settings_), fileAge});
      startedAfter_ = writer_->head().sequence;
    }
    if (!hasStarted_) {
      Entry start = ownEntry(startAction, {});
      if (writer_->tornBytes() > 0)
        start.details["TornBytes"] = std::to_string(writer_->tornBytes());
      appendNow(start, 0);
      hasStarted_ = true;
    }
    if (!gap_.error.empty()) {
      Entry gap = ownEntry(gapAction, {{"Since", gap_.since}, {"Lost", std::to_string(gap_.lost)}});
      gap.reason = gap_.error;
      appendNow(bounded(std::move(gap)), 0);
      log_.info("the audit log is written again", {{"lost", gap_.lost}});
      gap_ = {};
    }
    if (entry) appendNow(*entry, count);
    return true;
  } catch (const std::exception& error) {
    fail(error.what(), entry ? std::max<uint64_t>(count, 1) : 0);
    return false;
  }
}

void Journal::appendNow(const Entry& entry, uint64_t count) {
  writer_->append(entry, count, base::wallTime());
  entries_++;
  if (entry.action != witnessAction) lastOwn_ = writer_->head().sequence;
}

void Journal::fail(const std::string& error, uint64_t lost) {
  if (gap_.error.empty()) {
    log_.error("cannot write the audit log", {{"reason", error}});
    gap_.since = base::rfc3339Now();
  }
  gap_.error = error;
  gap_.lost += lost;
  failures_ += lost;
}

void Journal::writeRepeats() {
  for (const Repeats::Summary& each : repeats_.take()) append(&each.entry, each.count);
}

base::Task<> Journal::maintain() {
  base::Time repeatsAt = loop_.now() + repeatWindow, pruneAt;
  uint64_t prunedAtFile = 0;
  for (;;) {
    co_await base::sleepFor(loop_, syncInterval);
    append(nullptr, 0);
    if (loop_.now() >= repeatsAt) {
      repeatsAt = loop_.now() + repeatWindow;
      writeRepeats();
    }
    if (!writer_) continue;
    co_await sync();
    if (loop_.now() < pruneAt && writer_->currentFile() == prunedAtFile) continue;
    pruneAt = loop_.now() + pruneInterval;
    prunedAtFile = writer_->currentFile();
    try {
      co_await prune();
    } catch (const std::exception& error) {
      log_.error("cannot delete old audit log files", {{"reason", error.what()}});
    }
  }
}

base::Task<> Journal::sync() {
  ChainWriter::Unsynced files = writer_->takeUnsynced();
  if (files.empty()) co_return;
  Head head = writer_->head();
  auto work = [files = std::move(files)] {
    int error = 0;
    for (const auto& each : files) {
      if (::fdatasync(each->get()) != 0) error = errno;
    }
    return error;
  };
  const int error = co_await base::offload(loop_, std::move(work));
  if (error == 0) {
    synced_ = std::move(head);
    co_return;
  }
  failures_++;
  writer_->rotate();
  fail("cannot sync " + directory_ + ": " + std::generic_category().message(error), 0);
}

// The entry comes first and is synced, so that a crash never leaves a deletion unexplained.
base::Task<> Journal::prune() {
  const uint64_t listedAt = writer_->head().sequence;
  auto list = [directory = directory_] { return listFiles(directory); };
  std::vector<LogFile> files = co_await base::offload(loop_, std::move(list));
  const size_t count = countExpired(files, settings_, std::chrono::seconds(base::unixTime()));
  if (count == 0) co_return;
  if (count == files.size()) {
    if (writer_->head().sequence != listedAt) co_return;
    writer_->rotate();
  }
  const uint64_t first = count < files.size() ? files[count].first : listedAt + 1;
  const Entry entry = ownEntry(retentionAction, {{"First", std::to_string(first)}});
  if (!append(&entry, 0)) co_return;
  keptFrom_ = first;
  co_await sync();
  std::erase_if(files, [first](const LogFile& each) { return each.first >= first; });
  std::function<void()> remove = [files = std::move(files)] {
    for (const LogFile& each : files) std::filesystem::remove(each.path);
  };
  co_await base::runOffLoop(loop_, std::move(remove));
}

}  // namespace audit
