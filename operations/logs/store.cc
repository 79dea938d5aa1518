#include "operations/logs/store.h"

#include <filesystem>
#include <fstream>

#include "base/offload.h"
#include "base/private_file.h"
#include "base/wall_clock.h"

namespace logs {
namespace {

namespace fs = std::filesystem;

// The cluster's state is on the same disk.
constexpr uint64_t reservedBytes = uint64_t{256} << 20;

std::string startOfFile(const fs::path& path, size_t most) {
  std::error_code missing;
  const uint64_t size = fs::file_size(path, missing);
  std::string bytes(missing ? 0 : std::min<uint64_t>(size, most), '\0');
  std::ifstream file(path, std::ios::binary);
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<size_t>(file.gcount()));
  return bytes;
}

// A file without a header was being written when droverd ended.
KeptLogs readDirectory(const std::string& directory) {
  KeptLogs all;
  std::error_code ignored;
  for (const fs::directory_entry& each : fs::directory_iterator(directory, ignored)) {
    std::optional<KeptLog> log = decodeLogHeader(startOfFile(each.path(), maxLogHeader));
    if (!log || each.path().filename() != log->id + ".zst") {
      fs::remove(each.path(), ignored);
      continue;
    }
    log->bytes = each.file_size(ignored);
    all[log->id] = *log;
  }
  return all;
}

uint64_t writeLog(const fs::path& path, const KeptLog& log, const std::string& text) {
  fs::create_directories(path.parent_path());
  const fs::space_info disk = fs::space(path.parent_path());
  if (disk.available < std::min(reservedBytes, disk.capacity / 10) + text.size())
    throw std::runtime_error("the disk of " + path.parent_path().string() + " is nearly full");
  const std::string file = encodeLogFile(log, text);
  base::writePrivateFile(path, file);
  return file.size();
}

std::string readLog(const std::string& path, const LineSelection& selection) {
  const std::string file = startOfFile(path, maxLogHeader + 2 * maxKeptBytes);
  return file.empty() ? file : selectLines(decodeLogText(file), selection);
}

}  // namespace

Store::Store(const catalog::Runtime& runtime, const KeptLogSettings& settings,
             std::string directory)
    : loop_(runtime.loop),
      settings_(settings),
      directory_(std::move(directory)),
      controller_(
          runtime,
          {.name = "kept-logs",
           .runsOn = catalog::RunsOn::everyHost,
           .resync = std::min<base::milliseconds>(settings.keptLogsAge, std::chrono::minutes(10)),
           .wakesOnNodes = false},
          [this] { return reconcile(); }) {}

base::Task<const KeptLogs*> Store::all() {
  if (!logs_ && !fs::exists(directory_)) logs_.emplace();
  if (!logs_) {
    std::function<KeptLogs()> read = std::bind_front(readDirectory, directory_);
    KeptLogs found = co_await base::offload(loop_, std::move(read));
    if (!logs_) logs_ = std::move(found);
  }
  co_return &*logs_;
}

base::Task<> Store::add(KeptLog log, std::string text) {
  co_await all();
  std::function<uint64_t()> write = std::bind_front(writeLog, pathOf(log.id), log, std::move(text));
  log.bytes = co_await base::offload(loop_, std::move(write));
  (*logs_)[log.id] = log;
  controller_.wake();
}

base::Task<std::string> Store::read(std::string id, LineSelection selection) {
  const KeptLogs* known = co_await all();
  if (!known->contains(id)) co_return std::string();
  std::function<std::string()> work = std::bind_front(readLog, pathOf(id), std::move(selection));
  co_return co_await base::offload(loop_, std::move(work));
}

base::Task<> Store::reconcile() {
  const KeptLogs* known = co_await all();
  std::vector<std::string> paths;
  for (const std::string& id : logsToDelete(*known, settings_, base::unixTime())) {
    paths.push_back(pathOf(id));
    logs_->erase(id);
  }
  std::function<void()> remove = [paths] {
    for (const std::string& each : paths) fs::remove(each);
  };
  if (!paths.empty()) co_await base::runOffLoop(loop_, std::move(remove));
}

}  // namespace logs
