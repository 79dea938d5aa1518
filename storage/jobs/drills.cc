#include "storage/jobs/drills.h"

#include "base/duration.h"
#include "base/scope_guard.h"
#include "base/wall_clock.h"
#include "storage/jobs/dumps.h"
#include "storage/jobs/groups.h"
#include "storage/model/drill.h"
#include "storage/model/dump.h"

namespace storage {
namespace {

constexpr std::chrono::seconds probeEvery(1);

class Drill {
 public:
  Drill(Site& site, Volume volume, Progress progress)
      : site_(site), volume_(std::move(volume)), progress_(std::move(progress)) {}

  base::Task<std::string> run() {
    co_await chooseContainer();
    chooseCommands();
    // Retention must not remove the backup while it is read.
    base::KeyedLock::Guard backups = co_await site_.locks.acquire(backupLock, idsOf(volumes_));
    co_await chooseBackup();
    const base::KeyedLock::Guard inUse = co_await site_.locks.acquire(scratchLock, copy_);
    const base::ScopeGuard cleanUp([this] { site_.scratch.watch(); });
    // The container keeps a prune from removing the scratch volumes.
    co_await callEngine("/containers/create?name=" + copy_,
                        drillContainerBody(inspection_, scratch_), "create the drill's container");
    if (!volume_.isDump()) {
      for (const RestoreSource& each : sources_) co_await restore(each);
      backups.release();
    }
    if (progress_) progress_("Testing a copy of container " + original_.name);
    co_await callEngine("/containers/" + copy_ + "/start", "", "start the drill's container");
    if (volume_.isDump()) {
      co_await awaitSuccess(ready_);
      co_await requireNoSocket();
      co_await loadDump();
      backups.release();
    }
    if (!probe_.command.empty()) co_await awaitSuccess(probe_.command);
    const std::string& snapshot = sources_.front().snapshot.id;
    for (const Volume& each : volumes_) {
      site_.reports.edit(each.id,
                         [](VolumeStatus& status) { status.lastDrill = base::unixTime(); });
      site_.reports.setError(each.id, activity::drill, "");
      site_.reports.emit(each, "drill", {{"snapshot", snapshot}});
    }
    co_return "A copy of container " + original_.name + " works on backup " + snapshot + " of " +
        namesOf(volumes_) + ".";
  }

 private:
  base::Task<> callEngine(std::string target, std::string body, std::string action) {
    const catalog::NodeReply reply = co_await site_.workers.callEngine(
        catalog::changeCall("POST", std::move(target), std::move(body)));
    requireDone(reply, action);
  }

  base::Task<> chooseContainer() {
    const std::vector<std::string> names{volume_.name};
    std::vector<User> users = co_await usersHere(site_, names);
    std::erase_if(users, [this](const User& each) { return !each.writes(volume_.name); });
    if (volume_.isDump()) users.push_back(dumpSourceOf(site_, volume_));
    if (users.empty())
      throw std::runtime_error(
          "no container on its node writes to the volume, so there is no application to test");
    original_ = *std::ranges::max_element(users, {}, [](const User& each) {
      return std::tuple(!labels::drillProbeOf(each.labels).command.empty(),
                        each.labels.contains("io.drover.backup.drill"), each.isActive(),
                        each.created);
    });
    const catalog::NodeReply reply =
        co_await site_.context.nodeClient.inspect(original_.node, original_.id);
    requireDone(reply, "inspect container " + original_.name);
    inspection_ = base::parseJson(reply.body);
    if (volume_.isDump()) volumes_.push_back(volume_);
    for (const Volume& each : snapshotGroupOf(site_, volume_)) {
      if (!original_.writes(each.name) || each.policy.backupTarget.empty()) continue;
      volumes_.insert(each.id == volume_.id ? volumes_.begin() : volumes_.end(), each);
      const std::string scratch = scratch_[each.name] = workerName(newScratchId());
      for (const BindMount& bind : original_.binds) {
        if (each.isDirectory() && overlapOf(each, bind.source) == Overlap::inside)
          scratch_[bind.source] = scratch + "/" + pathInside(each.directory, bind.source);
      }
    }
  }

  // A dump is loaded into a copy that starts without data. That alone is a test.
  void chooseCommands() {
    const std::string subject = "container " + original_.name;
    probe_ = labels::drillProbeOf(original_.labels);
    if (!volume_.isDump()) {
      if (probe_.command.empty()) probe_.command = healthCommandOf(inspection_);
      if (probe_.command.empty())
        throw std::runtime_error(
            subject + " has neither a health check nor the label io.drover.backup.drill-command");
      return;
    }
    dump_ = labels::dumpOf(original_.labels);
    if (loadCommand(dump_).empty())
      throw std::runtime_error(subject +
                               " needs the label io.drover.snapshot.dump-load for a drill");
    ready_ = readinessCommand(dump_);
    if (ready_.empty()) ready_ = healthCommandOf(inspection_);
    if (ready_.empty()) ready_ = {"/bin/sh", "-c", ":"};
  }

  base::Task<> requireNoSocket() {
    const std::string error =
        co_await errorOf(probeOnce(socketCheckOf(inspection_), std::chrono::minutes(1)));
    if (!error.empty())
      throw std::runtime_error("a bind mount of container " + original_.name +
                               " may have the socket of the live database, so no dump is loaded (" +
                               error + ")");
  }

  // A database takes more space than its dump.
  base::Task<> loadDump() {
    const RestoreSource source = sources_.front();
    const JobNeeds needs{.store = newScratchId()};
    OpenSource open = co_await openSource(site_, source, needs);
    co_await runProgram(open.repository.worker(),
                        words("room", std::string("path=") + storePath, site_.workers.minFree(),
                              "bytes=" + std::to_string(2 * source.snapshot.size)));
    Worker container{site_.context.nodeClient, site_.peers.reachable(site_.peers.self()), copy_};
    const std::unique_ptr<Exec> load =
        co_await Exec::start(std::move(container), loadCommand(dump_));
    load->ignoreOutput();
    load->failAfter(dump_.timeout,
                    "the dump was not loaded within " + base::shortDuration(dump_.timeout));
    Exec::Sink sink = std::bind_front(&Exec::write, load.get());
    co_await open.repository.readDump(open.resticId, std::move(sink));
    const uint64_t status = co_await load->exitStatus();
    if (status != 0)
      throw std::runtime_error("a copy of container " + original_.name + " cannot load backup " +
                               source.snapshot.id + ": its client exited with status " +
                               std::to_string(status));
  }

  // The newest one that all of the container's volumes have.
  base::Task<> chooseBackup() {
    std::vector<SnapshotList> lists;
    for (const Volume& each : volumes_) {
      std::vector<std::string> warnings;
      Volume current = each;
      // Only the target that the labels name counts.
      current.initializedTargets.clear();
      co_await listSnapshots(site_, current, Places::targets, lists.emplace_back(), warnings);
      if (!warnings.empty()) throw std::runtime_error(warnings.front());
      std::erase_if(lists.back(), [](const Snapshot& backup) { return !backup.isReadable(); });
    }
    for (auto newest = lists.front().rbegin(); newest != lists.front().rend(); ++newest) {
      sources_.clear();
      for (size_t i = 0; i < lists.size(); i++) {
        const auto same = std::ranges::find(lists[i], newest->id, &Snapshot::id);
        if (same != lists[i].end()) sources_.push_back({volumes_[i], *same});
      }
      if (sources_.size() < volumes_.size()) continue;
      // Many images would set up a new, healthy database.
      if (std::ranges::all_of(sources_,
                              [](const RestoreSource& each) { return each.snapshot.size == 0; }))
        throw std::runtime_error("backup " + newest->id + " is empty");
      co_return;
    }
    throw std::runtime_error("there is no intact backup of " + namesOf(volumes_));
  }

  base::Task<> restore(RestoreSource source) {
    // With a cache, restic would not read all that a new cluster needs.
    const JobNeeds needs{.store = newScratchId(), .volume = scratch_.at(source.volume.name)};
    const std::string size = std::to_string(source.snapshot.size);
    OpenSource open = co_await openSource(site_, std::move(source), needs);
    // restic could fill the application's disk before the worker notices that the reserve is used.
    co_await runProgram(open.repository.worker(),
                        words("room", std::string("path=") + livePath, "bytes=" + size));
    co_await open.repository.restore(open.resticId, "/data", progress_);
  }

  // The output is not reported, because it can hold secrets.
  base::Task<> probeOnce(Arguments command, milliseconds limit) {
    Worker container{site_.context.nodeClient, site_.peers.reachable(site_.peers.self()), copy_};
    const std::unique_ptr<Exec> exec =
        co_await Exec::start(std::move(container), std::move(command));
    exec->ignoreOutput();
    exec->failAfter(limit, "it was still running");
    const uint64_t status = co_await exec->exitStatus();
    if (status != 0) throw std::runtime_error("it exited with status " + std::to_string(status));
  }

  base::Task<> awaitSuccess(Arguments command) {
    const base::Time until = site_.context.loop.now() + probe_.timeout;
    const std::string subject =
        "on backup " + sources_.front().snapshot.id + ", a copy of container " + original_.name;
    for (;;) {
      const std::string error = co_await errorOf(
          probeOnce(command, std::max<milliseconds>(until - site_.context.loop.now(), probeEvery)));
      if (error.empty()) co_return;
      const catalog::NodeReply reply =
          co_await site_.context.nodeClient.inspect(catalog::NodeClient::here(), copy_);
      const rapidjson::Document json = base::parseJson(reply.body);
      const rapidjson::Value& state = base::child(json, "State");
      if (base::text(state, "Status") == "exited")
        throw std::runtime_error(subject + " exited with status " +
                                 std::to_string(base::number(state, "ExitCode")));
      if (site_.context.loop.now() + probeEvery >= until)
        throw std::runtime_error(std::string(subject)
                                     .append(" did not pass its test within ")
                                     .append(base::shortDuration(probe_.timeout))
                                     .append(": ") +
                                 error);
      co_await base::sleepFor(site_.context.loop, probeEvery);
    }
  }

  Site& site_;
  const Volume volume_;
  const Progress progress_;
  const std::string copy_ = workerName(newScratchId());
  User original_;
  rapidjson::Document inspection_;
  labels::DrillProbe probe_;
  labels::Dump dump_;
  Arguments ready_;                             // succeeds when the copy can load the dump
  std::vector<Volume> volumes_;                 // with `volume_` first
  std::map<std::string, std::string> scratch_;  // by the name of a volume, or a bind source
  std::vector<RestoreSource> sources_;
};

}  // namespace

base::Task<std::string> runDrill(Site& site, std::string id, Progress progress) {
  // A drill takes as much space and memory as its application.
  const base::KeyedLock::Guard lock = co_await site.locks.acquire("drill", "any");
  const Volume volume = site.volumes.get(id);
  if (volume.policy.backupTarget.empty())
    throw base::ApiError(409, "volume " + volume.name + " has no label io.drover.backup.target");
  Drill drill(site, volume, std::move(progress));
  co_return co_await drill.run();
}

}  // namespace storage
