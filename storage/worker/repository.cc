#include "storage/worker/repository.h"

#include <stdexcept>

#include "base/digest.h"
#include "base/rfc3339.h"
#include "labels/text.h"
#include "storage/model/bind_mounts.h"
#include "storage/model/restic_key.h"

namespace storage {
namespace {

constexpr uint64_t failedStatus = 1, incompleteStatus = 3, noRepositoryStatus = 10,
                   lockedStatus = 11, wrongPasswordStatus = 12;
constexpr size_t maxResticOutput = 256 * 1024 * 1024, fileChunk = 1024 * 1024;
// restic retries a request for 15 minutes.
constexpr std::chrono::seconds probeLimit(45);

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

Arguments backupArguments(const Snapshot& snapshot, const std::string& volumeName) {
  std::string time = base::rfc3339(milliseconds(snapshot.timeMs)).substr(0, 19);
  time[10] = ' ';
  return words("backup", "--host=drover", "--group-by=host", "--time=" + time,
               "--tag=" + tagsOf(snapshot, volumeName));
}

std::string literalPattern(std::string_view path) {
  std::string pattern;
  for (const char each : path) {
    if (std::string_view("*?[\\").contains(each)) pattern += '\\';
    pattern += each;
  }
  return pattern;
}

}  // namespace

base::Task<Repository> Repository::inJob(Workers& workers, std::string node, JobNeeds needs) {
  Workers::JobWorker worker = co_await workers.startJob(std::move(node), std::move(needs));
  co_return Repository(workers, std::move(worker), true);
}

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
  std::ranges::move(targetFlags(*target_), std::back_inserter(run.arguments));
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
  command.insert(command.end(), run.operands.begin(), run.operands.end());
  std::unique_ptr<Exec> exec = co_await startProgram(*worker_, std::move(command));
  exec->readInto(std::move(run.sink));
  for (const std::string& each : run.variables) co_await exec->command(each);
  co_await exec->command("start");
  co_await exec->expect("started");
  if (run.isProbe) exec->failAfterRetries(2);
  exec->failAfter(run.isProbe ? milliseconds(probeLimit) : longestJob,
                  "restic did not finish in time");
  co_return exec;
}

base::Task<uint64_t> Repository::exitStatusOf(Exec& exec) {
  try {
    const Report exit = co_await exec.expect("exit");
    co_return exit["status"];
  } catch (const std::runtime_error& error) {
    if (!target_) throw;
    throw std::runtime_error(place() + " failed on " + error.what());
  }
}

bool Repository::judge(const Exec& exec, uint64_t status, const Run& run) const {
  if (run.failure)
    *run.failure = {place() + ": restic check failed: " + exec.messages(), exec.corruptPacks()};
  if (status == 0) return true;
  if ((status == noRepositoryStatus && run.mayBeMissing) || (status == failedStatus && run.mayFail))
    return false;
  const std::string& command = run.arguments.front();
  if (status == incompleteStatus && command == "backup")
    throw std::runtime_error(
        place() +
        ": no snapshot was saved, because restic cannot read some files: " + exec.messages());
  if (status == wrongPasswordStatus)
    throw WrongKey(place() + ": wrong key, or the repository's key file is damaged");
  throw std::runtime_error(place() + ": restic " + command + " failed with status " +
                           std::to_string(status) + ": " + exec.messages());
}

// restic never ignores a lock, however old it is. `unlock` removes those of processes that have
// ended.
base::Task<bool> Repository::execute(Run run) {
  std::unique_ptr<Exec> exec = co_await start(run);
  uint64_t status = co_await exitStatusOf(*exec);
  if (status != lockedStatus || !target_) co_return judge(*exec, status, run);
  Run unlock{words("unlock")};
  exec = co_await start(std::move(unlock));
  co_await exitStatusOf(*exec);
  run.arguments.emplace_back("--retry-lock=1m");
  // The first run has written these files.
  std::erase_if(run.variables, [](const std::string& each) { return each.starts_with('/'); });
  exec = co_await start(run);
  status = co_await exitStatusOf(*exec);
  co_return judge(*exec, status, run);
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
  if (!target_) co_return co_await initLocal();
  Run run{.arguments = words("init"), .isProbe = true};
  if (likeLocal)
    run.arguments = words("init", "--copy-chunker-params", "--from-insecure-no-password",
                          "--from-repo", localRepository);
  co_await execute(std::move(run));
}

// The repository gets its name when it is complete.
base::Task<> Repository::initLocal() {
  const std::string incoming = std::string("--repo=") + incomingRepository;
  co_await runProgram(*worker_, words("clear", std::string("path=") + incomingPath));
  Run init{words("init", incoming)};
  co_await execute(std::move(init));
  std::string masterKey, keys;
  Run read{.arguments = words("cat", "masterkey", "--no-lock", incoming),
           .sink = collectInto(masterKey)};
  co_await execute(std::move(read));
  const std::string key = quickKeyFile(masterKey), name = base::sha256(key);
  Run add{.arguments = words("list", "keys", "--no-lock", "--key-hint=" + name, incoming),
          .variables = words(std::string(incomingRepository) + "/keys/" + name + "=" + key),
          .sink = collectInto(keys)};
  co_await execute(std::move(add));
  for (const labels::Part& each : labels::parts(keys, '\n')) {
    Run remove{words("key", "remove", each.text, "--key-hint=" + name, incoming)};
    if (!each.text.empty() && each.text != name) co_await execute(std::move(remove));
  }
  co_await runProgram(*worker_, words("sync", std::string("path=") + incomingPath));
  co_await adoptIncoming();
}

base::Task<> Repository::adoptIncoming() {
  co_await runProgram(*worker_, words("rename", std::string("from=") + incomingRepository,
                                      std::string("to=") + localRepository));
}

base::Task<std::string> Repository::listWith(Arguments options) {
  std::string json;
  Run run{.arguments = words("snapshots", "--json", "--no-lock"),
          .options = std::move(options),
          .sink = collectInto(json),
          .mayBeMissing = true,
          .isProbe = target_.has_value()};
  co_await execute(std::move(run));
  co_return json;
}

base::Task<std::unique_ptr<Exec>> Repository::startBackup(std::string parent, const Volume& volume,
                                                          const Snapshot& snapshot,
                                                          Progress progress) {
  Arguments arguments = backupArguments(snapshot, volume.name);
  arguments.insert(arguments.begin() + 1, "volume");
  const std::string exclusions = exclusionsOf(volume);
  // restic would also look for a name in the path of the parent.
  for (const labels::Part& each : labels::parts(exclusions, '\n')) {
    const std::string root = parent + (each.text.starts_with('/') ? "/volume" : "/volume/**/");
    if (!each.text.empty()) arguments.push_back(("--exclude=" + root).append(each.text));
  }
  return start({.arguments = std::move(arguments),
                .options = words("directory=" + parent, "readsTree=1", workers_->minFree()),
                .sink = percentageTo(std::move(progress), "Saving the snapshot")});
}

base::Task<std::unique_ptr<Exec>> Repository::startDump(const Snapshot& snapshot) {
  Arguments arguments = backupArguments(snapshot, "");
  arguments.insert(arguments.end(), {"--stdin-filename=dump", "--stdin-from-command"});
  return start({.arguments = std::move(arguments),
                .options = words("passesInput=1", "readsTree=1", workers_->minFree()),
                .operands = words("--", "/drover-volume", "feed")});
}

base::Task<> Repository::readDump(std::string id, Exec::Sink sink) {
  Run run{.arguments = words("dump", "--no-lock", id, "/dump"), .sink = std::move(sink)};
  co_await execute(std::move(run));
}

base::Task<> Repository::finishBackup(std::unique_ptr<Exec> backup) {
  const uint64_t status = co_await exitStatusOf(*backup);
  judge(*backup, status, {words("backup")});
}

base::Task<> Repository::saveFile(std::string name, std::string content) {
  co_await runProgram(*worker_, words("clear", "path=/tmp/saved"));
  Run run{.arguments = words("backup", name, "--host=drover"),
          .options = words("directory=/tmp/saved")};
  for (size_t at = 0; at < content.size(); at += fileChunk)
    run.variables.push_back("/tmp/saved/" + name + "=" + content.substr(at, fileChunk));
  co_await execute(std::move(run));
}

base::Task<std::string> Repository::loadFile(std::string id, std::string name) {
  std::string content;
  Run run{.arguments = words("dump", "--no-lock", id, "/" + name), .sink = collectInto(content)};
  co_await execute(std::move(run));
  co_return content;
}

// It takes no lock on a target, where one that was left behind would prevent a recovery.
base::Task<> Repository::restore(std::string id, std::string parent, Progress progress,
                                 std::string path) {
  Run run{.arguments = words("restore", id, "--no-lock", "--sparse", "--target=" + parent),
          .options = words(workers_->minFree()),
          .sink = percentageTo(std::move(progress), "Reading the snapshot")};
  if (!path.empty()) run.arguments.push_back("--include=/volume/" + literalPattern(path));
  co_await execute(std::move(run));
}

base::Task<bool> Repository::hasDirectory(std::string id, std::string path) {
  Run run{.arguments = words("cat", "--no-lock", "tree", id + ":/volume/" + path), .mayFail = true};
  co_return co_await execute(std::move(run));
}

base::Task<> Repository::dump(std::string id, std::string path, Exec::Sink sink) {
  Run run{.arguments = words("dump", "--no-lock", "--archive=tar", id + ":/volume", "/" + path),
          .sink = std::move(sink)};
  co_await execute(std::move(run));
}

base::Task<> Repository::copyFrom(Arguments ids, std::string from) {
  Run run{words("copy", "--from-insecure-no-password", "--from-repo", from)};
  run.arguments.insert(run.arguments.end(), ids.begin(), ids.end());
  if (!target_) run.options = words(workers_->minFree());
  co_await execute(std::move(run));
}

base::Task<> Repository::tag(std::string id, std::string change) {
  Run run{words("tag", std::move(change), std::move(id))};
  co_await execute(std::move(run));
}

base::Task<bool> Repository::isWhole(std::string id) {
  Run run{.arguments = words("stats", "--no-lock", "--mode=raw-data", id), .mayFail = true};
  co_return co_await execute(std::move(run));
}

base::Task<> Repository::forget(Arguments which) {
  which.insert(which.begin(), "forget");
  Run run{.arguments = std::move(which), .options = words(target_ ? "exclusive=0" : "exclusive=1")};
  co_await execute(std::move(run));
}

// The first run only deletes. The second one rewrites files that are partly unused.
base::Task<> Repository::prune() {
  Run run{.arguments = words("prune", "--max-repack-size=0"),
          .options = words("exclusive=1"),
          .mayBeMissing = true};
  if (target_) {
    run.options.clear();
  } else {
    co_await execute(run);
  }
  run.arguments = words("prune");
  co_await execute(std::move(run));
}

base::Task<std::optional<Repository::Damage>> Repository::check(std::string dataSubset) {
  Damage damage;
  Run run{.arguments = words(
              "check", dataSubset.empty() ? "--with-cache" : "--read-data-subset=" + dataSubset),
          .options = words(target_ ? "exclusive=0" : "exclusive=1"),
          .mayFail = true,
          .failure = &damage};
  const bool isIntact = co_await execute(std::move(run));
  if (isIntact) co_return std::nullopt;
  if (!damage.message.ends_with("repository contains errors"))
    throw std::runtime_error(damage.message);
  co_return damage;
}

base::Task<> Repository::requireIntact(std::string dataSubset) {
  const std::optional<Damage> damage = co_await check(std::move(dataSubset));
  if (damage) throw std::runtime_error(damage->message);
}

// A corrupt file is replaced by its intact parts, so only one that fails twice counts.
base::Task<> Repository::dropUnreadable(Damage damage, std::string dataSubset) {
  Run index{words("repair", "index")};
  co_await execute(std::move(index));
  if (damage.corruptPacks.empty()) co_return;
  const std::optional<Damage> again = co_await check(std::move(dataSubset));
  if (!again) co_return;
  // restic saves a copy of each file in its directory, which is in memory.
  for (const std::string& each : again->corruptPacks) {
    if (!damage.corruptPacks.contains(each)) continue;
    co_await runProgram(*worker_, words("clear", "path=/tmp/packs"));
    Run packs{.arguments = words("repair", "packs", each),
              .options = words("directory=/tmp/packs")};
    co_await execute(std::move(packs));
  }
}

}  // namespace storage
