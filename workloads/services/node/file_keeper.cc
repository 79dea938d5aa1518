#include "workloads/services/node/file_keeper.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <set>
#include <system_error>
#include <utility>

#include "base/api_error.h"
#include "base/base64.h"
#include "base/fd.h"
#include "base/json.h"
#include "workloads/services/spec/sidekicks.h"
#include "workloads/services/spec/task.h"

namespace services {
namespace {

constexpr base::milliseconds tidyEvery(60'000);
// The files arrive before the image, whose pull can take long.
constexpr int passesWithoutContainer = 120;

[[noreturn]] void refuseFile(const std::string& why) {
  throw base::ApiError(500, "cannot store secrets and configs on this node: " + why);
}

void check(int result, const std::string& path) {
  if (result != 0) refuseFile(path + ": " + std::generic_category().message(errno));
}

// What is on a disk may be found there later.
void requireMemory(const std::string& path) {
  struct statfs found {};
  check(::statfs(path.c_str(), &found), path);
  if (found.f_type != TMPFS_MAGIC && found.f_type != RAMFS_MAGIC)
    refuseFile(path + " is not in memory (tmpfs)");
}

void write(const std::string& path, std::string_view data) {
  ::unlink(path.c_str());  // which may be another user's
  base::Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600));
  check(file.get() < 0 ? -1 : 0, path);
  while (!data.empty()) {
    ssize_t written = ::write(file.get(), data.data(), data.size());
    if (written < 0 && errno == EINTR) continue;
    check(written < 0 ? -1 : 0, path);
    data.remove_prefix(static_cast<size_t>(written));
  }
}

}  // namespace

FileKeeper::FileKeeper(const catalog::Runtime& runtime, std::string directory)
    : nodes_(runtime.nodes),
      log_(runtime.log),
      directory_(std::move(directory)),
      controller_(
          runtime, {.name = "task-files", .resync = tidyEvery, .wakesOnNodes = false},
          [this] { reconcile(); }, [this] { reset(); }) {
  runtime.feed.on(catalog::containerKind,
                  {[this](const catalog::FedRecord<catalog::ContainerFacts>& record) {
                     const std::string* task =
                         catalog::findLabel(record.value.labels, label::taskId);
                     bool isSidekick = catalog::findLabel(record.value.labels, sidekickOfLabel);
                     if (task && !isSidekick && record.owner == nodes_.self())
                       tasks_[record.name] = *task;
                   },
                   [this](const cluster::NodeId& owner, const std::string& container) {
                     if (owner != nodes_.self()) return;
                     auto task = tasks_.extract(container);
                     std::error_code ignored;
                     if (task && cluster::NodeId::parse(task.mapped()))
                       std::filesystem::remove_all(directory_ / task.mapped(), ignored);
                   }});
}

void FileKeeper::reset() {
  tasks_.clear();
  unknown_.clear();
}

// Removes the files of tasks that have had no container for two hours.
void FileKeeper::reconcile() {
  std::set<std::string> known;
  for (const auto& [container, task] : tasks_) known.insert(task);
  std::map<std::string, int> before = std::exchange(unknown_, {});
  std::error_code ignored;
  for (const auto& each : std::filesystem::directory_iterator(directory_, ignored)) {
    std::string task = each.path().filename();
    if (known.contains(task)) continue;
    if (const int passes = before[task] + 1; passes > passesWithoutContainer) {
      std::filesystem::remove_all(each.path(), ignored);
    } else {
      unknown_.emplace(std::move(task), passes);
    }
  }
}

base::Task<> FileKeeper::keep(std::string request) {
  const rapidjson::Document json = base::parseJson(request);
  std::string task(base::text(json, "task"));
  std::optional<std::string> data = base::fromBase64(base::text(json, "data"));
  if (!cluster::NodeId::parse(task) || !data) throw base::ApiError(400, "invalid task file");
  std::error_code failed;
  std::filesystem::create_directories(directory_ / task, failed);
  if (failed) refuseFile((directory_ / task).string() + ": " + failed.message());
  requireMemory(directory_);
  std::string path = directory_ / task / std::to_string(base::number(json, "number"));
  write(path, *data);
  // First, since it is then another's.
  check(::chmod(path.c_str(), static_cast<mode_t>(base::number(json, "mode") & 0777)), path);
  check(::chown(path.c_str(), static_cast<uid_t>(base::number(json, "owner")),
                static_cast<gid_t>(base::number(json, "group"))),
        path);
  // Our containers' users come in by the mount; on the host nobody but root does.
  check(::chmod((directory_ / task).c_str(), 0700), path);
  log_.debug("task file stored", {{"task", task}});
  co_return;
}

std::string fileRequest(const std::string& task, const TaskFile& file, std::string_view data) {
  base::JsonWriter json;
  json.object().member("task", task).member("number", file.number);
  json.member("owner", file.owner).member("group", file.group).member("mode", file.mode);
  return json.member("data", base::toBase64(data)).endObject().text();
}

}  // namespace services
