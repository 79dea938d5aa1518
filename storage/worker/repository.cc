#include "storage/worker/repository.h"

#include <stdexcept>

#include "base/rfc3339.h"
#include "labels/text.h"

namespace storage {
namespace {

constexpr const char* localRepository = "/data/store/repository";
constexpr uint64_t noRepositoryStatus = 10, wrongPasswordStatus = 12;
constexpr size_t maxResticOutput = 256 * 1024 * 1024, fileChunk = 1024 * 1024;
// restic retries a request for 15 minutes.
constexpr std::chrono::seconds probeLimit(45);
constexpr std::chrono::hours jobLimit(72);

base::Task<> appendOutput(std::string& all, std::string bytes) {
  if (all.size() + bytes.size() > maxResticOutput)
    throw std::runtime_error("restic's output is larger than 256 MiB");
  all += bytes;
  co_return;
}

Exec::Sink collectInto(std::string& all) {
  return [&all](std::string bytes) { return appendOutput(all, std::move(bytes)); };
}

// restic prints lines such as "[0:04] 12.50%  ...".
base::Task<> reportPercentage(Progress progress, std::string activity, std::string bytes) {
  const size_t end = bytes.rfind('%'), begin = bytes.rfind("] ", end);
  if (progress && end != bytes.npos && begin != bytes.npos && end - begin <= 8)
    progress(activity + ": " + std::to_string(std::strtol(&bytes[begin + 2], nullptr, 10)) + "%");
  co_return;
}

Exec::Sink percentageTo(Progress progress, std::string activity) {
  return std::bind_front(reportPercentage, std::move(progress), std::move(activity));
}

}  // namespace

base::Task<Repository> Repository::onNode(Workers& workers, std::string node,
                                          std::string volumeId) {
  Worker worker = co_await workers.ensure(std::move(node), std::move(volumeId));
  co_return Repository(workers, std::make_shared<Worker>(std::move(worker)), true);
}

base::Task<Repository> Repository::onTarget(Workers& workers, std::string node, Target target,
                                            std::string path, JobNeeds needs) {
  needs.hasNetwork = !target.isDirectory();
  if (target.isDirectory()) needs.directory = target.url;
  needs.isDirectoryReadOnly = target.isReadOnly;
  Workers::JobWorker worker = co_await workers.startJob(std::move(node), needs);
  Repository repository(workers, std::move(worker), !needs.store.empty());
  repository.target_ = std::move(target);
  repository.path_ = std::move(path);
  co_return repository;
}

Repository Repository::sibling(std::string path) const {
  Repository other = *this;
  other.path_ = std::move(path);
  return other;
}

std::string Repository::place() const {
  return target_ ? "backup target " + target_->name : "node " + worker_->node.name;
}

void Repository::addTarget(Run& run) const {
  const std::string url = target_->isDirectory() ? targetPath : target_->url;
  run.variables.push_back("RESTIC_REPOSITORY=" + url + "/" + path_);
  run.variables.push_back("RESTIC_PASSWORD=" + target_->key);
  for (const auto& [name, value] : target_->environment)
    run.variables.push_back(std::string(name).append("=").append(value));
  if (!target_->caCertificate.empty()) {
    run.variables.push_back("/tmp/ca.pem=" + target_->caCertificate + "\n");
    run.arguments.emplace_back("--cacert=/tmp/ca.pem");
  }
  if (target_->isSftp()) {
    run.variables.push_back("/tmp/ssh-key=" + target_->sshKey);
    for (const labels::Part& each : labels::parts(target_->hostKey, '\n')) {
      if (!each.text.empty())
        run.variables.push_back("/tmp/known-hosts=target " + std::string(each.text) + "\n");
    }
    run.arguments.emplace_back(
        "--option=sftp.args=-i /tmp/ssh-key -o UserKnownHostsFile=/tmp/known-hosts "
        "-o HostKeyAlias=target -o StrictHostKeyChecking=yes -o BatchMode=yes "
        "-o ConnectTimeout=20 -o ServerAliveInterval=30");
  }
  if (target_->isReadOnly) run.arguments.emplace_back("--no-lock");
  run.arguments.emplace_back(hasStore_ ? "--cache-dir=/data/store/cache" : "--no-cache");
}

base::Task<std::unique_ptr<Exec>> Repository::start(Run run) {
  run.variables.emplace_back("RESTIC_PROGRESS_FPS=0.2");
  if (target_) {
    addTarget(run);
  } else {
    // The replica beside it is not encrypted either.
    run.variables.push_back(std::string("RESTIC_REPOSITORY=") + localRepository);
    run.arguments.insert(run.arguments.end(), {"--insecure-no-password", "--no-cache"});
  }
  Arguments command = words("run");
  if (hasStore_) command.push_back(std::string("store=") + storePath);
  command.insert(command.end(), run.options.begin(), run.options.end());
  command.insert(command.end(), {"--", "/restic"});
  command.insert(command.end(), run.arguments.begin(), run.arguments.end());
  std::unique_ptr<Exec> exec = co_await startProgram(*worker_, std::move(command));
  exec->readInto(std::move(run.sink));
  for (const std::string& each : run.variables) co_await exec->command(each);
  co_await exec->command("start");
  co_await exec->expect("started");
  if (run.isProbe) exec->failAfterRetries(2);
  exec->failAfter(run.isProbe ? milliseconds(probeLimit) : jobLimit,
                  "restic did not finish in time");
  co_return exec;
}

base::Task<bool> Repository::finish(Exec& exec, std::string command, bool mayBeMissing) {
  Report exit;
  try {
    exit = co_await exec.expect("exit");
  } catch (const std::runtime_error& error) {
    if (!target_) throw;
    throw std::runtime_error(place() + " failed on " + error.what());
  }
  const uint64_t status = exit["status"];
  if (status == 0 || (status == noRepositoryStatus && mayBeMissing)) co_return status == 0;
  if (status == wrongPasswordStatus)
    throw std::runtime_error(place() + ": wrong key, or the repository's key file is damaged");
  throw std::runtime_error(place() + ": restic " + command + " failed with status " +
                           std::to_string(status) + ": " + exec.messages());
}

base::Task<bool> Repository::execute(Run run) {
  const std::unique_ptr<Exec> exec = co_await start(run);
  co_return co_await finish(*exec, run.arguments.front(), run.mayBeMissing);
}

base::Task<bool> Repository::exists() {
  if (target_) {
    Run run{
        .arguments = words("cat", "config", "--no-lock"), .mayBeMissing = true, .isProbe = true};
    co_return co_await execute(std::move(run));
  }
  const Report config = co_await runProgram(
      *worker_, words("describe", std::string("path=") + localRepository + "/config"), "described");
  co_return config["exists"] != 0;
}

base::Task<> Repository::init(bool likeLocal) {
  Run run{.arguments = words("init"), .isProbe = true};
  if (likeLocal)
    run.arguments = words("init", "--copy-chunker-params", "--from-insecure-no-password",
                          "--from-repo", localRepository);
  co_await execute(std::move(run));
}

base::Task<std::string> Repository::list() {
  std::string json;
  Run run{.arguments = words("snapshots", "--json", "--no-lock"),
          .sink = collectInto(json),
          .mayBeMissing = true,
          .isProbe = target_.has_value()};
  co_await execute(std::move(run));
  co_return json;
}

base::Task<std::unique_ptr<Exec>> Repository::startBackup(std::string parent,
                                                          const std::string& volumeName,
                                                          const Snapshot& snapshot,
                                                          Progress progress) {
  std::string time = base::rfc3339(milliseconds(snapshot.timeMs)).substr(0, 19);
  time[10] = ' ';
  return start({.arguments = words("backup", "volume", "--host=drover", "--group-by=host",
                                   "--time=" + time, "--tag=" + tagsOf(snapshot, volumeName)),
                .options = words("directory=" + parent, "readsTree=1", workers_->minFree()),
                .sink = percentageTo(std::move(progress), "Saving the snapshot")});
}

base::Task<> Repository::finishBackup(std::unique_ptr<Exec> backup) {
  co_await finish(*backup, "backup", false);
}

base::Task<> Repository::saveFile(std::string name, std::string content) {
  Run run{.arguments = words("backup", name, "--host=drover"), .options = words("directory=/tmp")};
  for (size_t at = 0; at < content.size(); at += fileChunk)
    run.variables.push_back("/tmp/" + name + "=" + content.substr(at, fileChunk));
  co_await execute(std::move(run));
}

base::Task<std::string> Repository::loadFile(std::string name) {
  std::string content;
  Run run{.arguments = words("dump", "latest", "/" + name), .sink = collectInto(content)};
  co_await execute(std::move(run));
  co_return content;
}

base::Task<> Repository::restore(std::string id, std::string parent, Progress progress) {
  Run run{.arguments = words("restore", id, "--sparse", "--target=" + parent),
          .options = words(workers_->minFree()),
          .sink = percentageTo(std::move(progress), "Reading the snapshot")};
  co_await execute(std::move(run));
}

base::Task<> Repository::dump(std::string id, std::string path, Exec::Sink sink) {
  Run run{.arguments = words("dump", "--no-lock", "--archive=tar", id + ":/volume", "/" + path),
          .sink = std::move(sink)};
  co_await execute(std::move(run));
}

base::Task<> Repository::copyFromLocal(std::string id) {
  Run run{words("copy", id, "--from-insecure-no-password", "--from-repo", localRepository)};
  co_await execute(std::move(run));
}

base::Task<> Repository::forget(Arguments which) {
  which.insert(which.begin(), "forget");
  Run run{.arguments = std::move(which), .options = words(target_ ? "exclusive=0" : "exclusive=1")};
  co_await execute(std::move(run));
}

base::Task<> Repository::prune() {
  Run run{.arguments = words("prune"),
          .options = words(target_ ? "exclusive=0" : "exclusive=1"),
          .mayBeMissing = true};
  co_await execute(std::move(run));
}

base::Task<> Repository::check(std::string dataSubset) {
  Run run{.arguments = words("check", "--read-data-subset=" + dataSubset),
          .options = words(target_ ? "exclusive=0" : "exclusive=1"),
          .mayBeMissing = true};
  co_await execute(std::move(run));
}

base::Task<> Repository::unlock() {
  Run run{words("unlock")};
  co_await execute(std::move(run));
}

}  // namespace storage
