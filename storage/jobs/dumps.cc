#include "storage/jobs/dumps.h"

#include "base/duration.h"
#include "base/scope_guard.h"
#include "base/wall_clock.h"
#include "storage/jobs/label_sources.h"
#include "storage/jobs/repositories.h"
#include "storage/jobs/volume_access.h"
#include "storage/jobs/writers.h"
#include "storage/model/dump.h"
#include "storage/replication/frame.h"

namespace storage {
namespace {

constexpr int64_t databaseStartSeconds = 60, healthStartSeconds = 600;

std::string_view healthOf(const Site& site, const User& user) {
  const auto* entry = site.context.index.find(user.id).entry;
  return entry ? std::string_view(entry->second.health) : std::string_view();
}

base::Task<> requireReady(Site& site, Volume dump) {
  const User source = dumpSourceOf(site, dump);
  std::vector<std::string> command = readinessCommand(labels::dumpOf(source.labels));
  if (healthOf(site, source) == "starting") throw std::runtime_error("it is starting");
  if (command.empty()) co_return;
  Worker container{site.context.nodeClient, source.node, source.id};
  const std::unique_ptr<Exec> probe =
      co_await Exec::start(std::move(container), std::move(command));
  probe->ignoreOutput();
  probe->failAfter(std::chrono::seconds(databaseStartSeconds), "it does not respond");
  const uint64_t status = co_await probe->exitStatus();
  if (status != 0) throw std::runtime_error("it accepts no clients");
}

// Relays one dump from its command to restic.
class DumpRelay {
 public:
  DumpRelay(Exec& command, Exec& restic, const std::string& endMark, Progress progress)
      : command_(command), restic_(restic), stream_(endMark), progress_(std::move(progress)) {}

  base::Task<> forward(std::string bytes) {
    constexpr int reportShift = 26;  // every 64 MiB
    const uint64_t before = stream_.size();
    batch_ += stream_.push(std::move(bytes));
    if (progress_ && before >> reportShift != stream_.size() >> reportShift)
      progress_("Dumped " + std::to_string(stream_.size() >> 20) + " MiB");
    if (batch_.size() >= batchBytes) co_await writeBatch();
    if (stream_.isComplete()) co_await command_.write("\n");
  }

  base::Task<> awaitCommand() {
    error = co_await errorOf(requireWhole());
    if (!error.empty()) co_return restic_.fail(error);
    co_await writeBatch();
    co_await restic_.write(replication::encodeFrame(replication::FrameType::end, ""));
  }

  base::Task<> awaitRestic() {
    const Report exit = co_await restic_.expect("exit");
    if (exit["status"] != 0) throw std::runtime_error("restic failed: " + restic_.messages());
  }

  std::string error;  // of the command

 private:
  // A dump arrives in pieces of a few KiB, and the engine pays for each write that it passes on.
  static constexpr size_t batchBytes = 128 * 1024;

  base::Task<> writeBatch() {
    return restic_.write(
        replication::encodeFrame(replication::FrameType::data, std::exchange(batch_, {})));
  }

  base::Task<> requireWhole() {
    co_await command_.outputEnded();
    if (stream_.isComplete() && stream_.size() == 0) throw std::runtime_error("it wrote nothing");
    if (stream_.isComplete()) co_return;
    const uint64_t status = co_await command_.exitStatus();
    if (status == 0) throw std::runtime_error("its output was cut off");
    throw std::runtime_error("it exited with status " + std::to_string(status));
  }

  Exec &command_, &restic_;
  MarkedStream stream_;
  std::string batch_;
  Progress progress_;
};

}  // namespace

std::vector<User> dumpSourcesOn(const Site& site, const cluster::NodeId& node,
                                const std::string& name) {
  std::vector<User> sources;
  for (const auto& [id, entry] : site.context.index.of(node)) {
    if (!entry->second.running || !catalog::findLabel(entry->second.labels, labels::dumpLabel))
      continue;
    std::optional<User> user = recordedUser(site, *entry);
    if (user && user->state != "restarting" && !isOneOff(user->labels) &&
        dumpNameOf(user->labels, user->name) == name && labels::dumpOf(user->labels).isOn())
      sources.push_back(std::move(*user));
  }
  std::ranges::sort(sources, std::greater(), [&site](const User& each) {
    const std::string_view health = healthOf(site, each);
    return std::pair(health.empty() || health == "healthy", each.created);
  });
  return sources;
}

User dumpSourceOf(const Site& site, const Volume& dump) {
  std::vector<User> sources = dumpSourcesOn(site, site.context.nodes.self(), dump.name);
  if (sources.empty())
    throw base::ApiError(409, "no running container has the database of " + dump.name +
                                  "; start it, or end the dumps with \"docker drover volume rm " +
                                  dump.name + "\"");
  sources.front().node = site.peers.reachable(site.peers.self());
  return std::move(sources.front());
}

bool isDatabaseStarting(const Site& site, const Volume& dump) {
  const std::vector<User> sources = dumpSourcesOn(site, site.context.nodes.self(), dump.name);
  if (sources.empty()) return false;
  const std::string_view health = healthOf(site, sources.front());
  const int64_t age = std::abs(base::unixTime() - sources.front().created);
  return health.empty() ? age < databaseStartSeconds
                        : health == "starting" && age < healthStartSeconds;
}

base::Task<> holdDumps(Site& site, std::vector<Volume> volumes, base::KeyedLock::Guard& held) {
  const std::vector<User> writers = co_await writersToStop(site, std::move(volumes));
  std::vector<std::string> dumps;
  for (const User& each : writers) {
    if (each.labels.contains(labels::dumpLabel))
      dumps.push_back(dumpNameOf(each.labels, each.name));
  }
  held = co_await site.locks.acquire(dumpLock, std::move(dumps));
}

// The dumps outlive their container, and a member could create another one with its name.
base::Task<> requireSameProtection(Site& site, Volume dump, std::string container) {
  if (!isProtectedDump(dump)) co_return;
  const bool isRestricted = co_await mayBeOfMember(site, std::move(container));
  if (isRestricted)
    throw base::ApiError(409,
                         "the earlier dumps of " + dump.name +
                             " are of a protected container, and its container now is not "
                             "one; an admin can start a new series with \"docker drover volume "
                             "rm " +
                             dump.name + "\"");
}

Dumps::Dumps(Site& site) : site_(site) {
  site.peers.handle("dump-output", std::bind_front(&Dumps::errorOutputHere, this));
}

base::Task<> Dumps::followProtection(Volume volume, User source) {
  co_await requireSameProtection(site_, volume, source.id);
  catalog::ProtectedObjects* objects = site_.context.restrictions.protectedObjects;
  const allowlist::Reference container{allowlist::Reference::Kind::container, source.id, ""};
  std::string why;
  if (objects) why = co_await objects->whyProtected(container);
  const std::string preset = labels::dumpOf(source.labels).preset;
  Directory::Change change = [&](Volume& each) {
    const std::string before = each.definition;
    defineDump(each, preset, !why.empty() || isProtectedDump(each));
    return each.definition != before;
  };
  if (change(volume)) co_await site_.volumes.update(volume.id, change);
}

// A database that does not come back is reported by the dump.
base::Task<> Dumps::awaitDatabase(Volume volume) {
  const base::Time until = site_.context.loop.now() + std::chrono::seconds(databaseStartSeconds);
  while (site_.context.loop.now() < until) {
    co_await base::sleepFor(site_.context.loop, std::chrono::seconds(1));
    const std::string error = co_await errorOf(requireReady(site_, volume));
    if (error.empty()) co_return;
  }
}

base::Task<> Dumps::save(Volume volume, Snapshot snapshot, Progress progress) {
  const bool wasStopped = site_.locks.isHeld(dumpLock, volume.name);
  const base::KeyedLock::Guard running = co_await site_.locks.acquire(dumpLock, volume.name);
  if (wasStopped) co_await awaitDatabase(volume);
  const User source = dumpSourceOf(site_, volume);
  const labels::Dump dump = labels::dumpOf(source.labels);
  co_await followProtection(volume, source);
  Repository repository = co_await prepareRepository(site_, volume, site_.peers.self());
  const std::unique_ptr<Exec> restic = co_await repository.startDump(snapshot);
  // The engine refuses a command in a container that is paused for the snapshot of a volume.
  co_await site_.pauses.resumed(source.id);
  const std::string endMark = catalog::randomId();
  Worker container{site_.context.nodeClient, source.node, source.id};
  const std::unique_ptr<Exec> command =
      co_await Exec::start(std::move(container), markedDumpCommand(dump, endMark));
  DumpRelay relay(*command, *restic, endMark, std::move(progress));
  const base::ScopeGuard stopRelay([&] { command->stopReading(); });
  command->readForeign(std::bind_front(&DumpRelay::forward, &relay));
  command->failAfter(dump.timeout, "it did not finish within " + base::shortDuration(dump.timeout));
  base::Scope watch([](const std::exception_ptr&) {});
  watch.spawn(relay.awaitCommand());
  const std::string error = co_await errorOf(relay.awaitRestic());
  errorOutputs_.erase(volume.id);
  if (error.empty()) co_return;
  if (relay.error.empty()) throw std::runtime_error(error);
  errorOutputs_[volume.id] = command->stderrEnd();
  throw std::runtime_error("the dump of container " + source.name + " failed: " + relay.error +
                           (command->stderrEnd().empty()
                                ? ""
                                : "; \"docker drover volume snapshots " + volume.name +
                                      "\" shows its messages to admins"));
}

base::Task<std::string> Dumps::errorOutputHere(std::string request) {
  const auto found = errorOutputs_.find(requestedId(request));
  const std::string output = found == errorOutputs_.end() ? "" : found->second;
  co_return base::JsonWriter().object().member("Output", output).endObject().text();
}

base::Task<std::string> Dumps::lastErrorOutput(Volume volume) {
  if (!volume.isDump() || volume.removed || !site_.peers.isUp(volume.home)) co_return std::string();
  const std::string response =
      co_await site_.peers.call(volume.home, "dump-output", idRequest(volume.id));
  co_return std::string(base::text(base::parseJson(response), "Output"));
}

}  // namespace storage
