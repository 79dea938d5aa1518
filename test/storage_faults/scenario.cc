#include "test/storage_faults/scenario.h"

#include <algorithm>
#include <set>
#include <stdexcept>

#include "base/json.h"
#include "test/faults/virtual_time.h"

namespace storage_faults {
namespace {

using std::chrono::seconds;

constexpr int actionsPerSeed = 6;
// The longest delay before a retry of a promotion or a restore is one minute.
constexpr seconds recoversWithin(150);

}  // namespace

Scenario::Scenario(World& world)
    : world_(world),
      ticks_([](const std::exception_ptr& fault) { std::rethrow_exception(fault); }) {
  applications_.push_back({"app", {"db", "wal"}});
  if (world_.draw(3) == 0) applications_.push_back({"web", {"uploads"}});
  // With the shorter limit, some lost volumes wait for the operator.
  maxLoss_ = world_.draw(2) == 0 ? "30s" : "10m";
  restartPolicy_ = world_.draw(2) == 0 ? "always" : "unless-stopped";
  // A sync that finds no change needs no pause.
  world_.writesEvery = world_.draw(4) == 0 ? 200 : 1;
  ticks_.spawn(tick());
}

void Scenario::run() {
  deploy();
  for (int i = 0; i < actionsPerSeed; i++) act();
  recover();
  requireBackup();
  for (const Application& each : applications_) checkSnapshots(each);
  hosts_.run(seconds(1));
}

void Scenario::runTwoRestores() {
  if (applications_.size() == 1) applications_.push_back({"web", {"uploads"}});
  deploy();
  startJob("db", "snapshots", "{}");
  hosts_.run(seconds(10));
  const std::vector<std::string> ids = checkSnapshots(applications_.front());

  for (const auto replace : {&Scenario::replaceDuringRetry, &Scenario::replaceOnOneHome}) {
    leaveRestoreUnfinished(ids.at(0));
    (this->*replace)(ids.at(1));
    recover();
    for (const std::string& id : ids) {
      if (world_.ledger.continuesFrom("db", id) != world_.ledger.continuesFrom("uploads", id))
        throw std::runtime_error("a group has started from two snapshots");
    }
  }
}

void Scenario::runFailedStarts() {
  // With a restart policy, another controller would start the container.
  restartPolicy_ = "no";
  deploy();
  const std::string snapshot = checkSnapshots(applications_.front()).at(0);
  const std::string home = world_.ledger.hostOf("db");
  const std::string start =
      "POST /containers/" + hosts_.named(home).engine.container("app").id + "/start";

  // The engine recovers just after the last of the immediate retries.
  int failures = 0;
  world_.isBroken = [&](const auto&, const auto& what) { return what == start && ++failures <= 3; };
  restoreGroup(snapshot);
  world_.isBroken = nullptr;
  if (failures < 3) throw std::runtime_error("the rollback does not try to start the container");
  recover();
}

base::Task<> Scenario::tick() {
  for (;;) {
    co_await base::sleepFor(world_.loop, seconds(1));
    if (world_.writesEvery == 1) world_.ledger.write();
    for (size_t i = 0; i < Hosts::count; i++) hosts_[i].engine.removeIdleWorkers();
  }
}

// ---- The API

base::HttpReply Scenario::call(const std::string& method, const std::string& target,
                               const std::string& body) {
  Host* host = &anyHost();
  for (size_t i = 0; i < Hosts::count && !host->hasDroverd(); i++) host = &hosts_[i];
  return hosts_.call(*host, method, target, body);
}

std::string Scenario::startJob(const std::string& volume, const std::string& kind,
                               const std::string& body) {
  const base::HttpReply reply = call("POST", "/drover/volumes/" + volume + "/" + kind, body);
  return std::string(base::text(base::parseJson(reply.body), "ID"));
}

std::string Scenario::stateOfJob(const std::string& id) {
  if (id.empty()) return "refused";
  const base::HttpReply reply = call("GET", "/drover/jobs/" + id);
  if (reply.status != 200) return "unknown";
  return std::string(base::text(base::parseJson(reply.body), "State"));
}

std::map<std::string, std::string> Scenario::volumeStates() {
  std::map<std::string, std::string> states;
  const rapidjson::Document volumes = base::parseJson(call("GET", "/drover/volumes").body);
  for (const rapidjson::Value& each : base::elements(volumes))
    states.emplace(base::text(each, "Name"), base::text(each, "State"));
  return states;
}

// ---- The start

std::string Scenario::specOf(const Application& application) const {
  base::JsonWriter json;
  json.object().member("Image", "app").object("Labels");
  json.member("io.drover.failover.max-loss", maxLoss_).member("io.drover.replica.interval", "15s");
  json.member("io.drover.backup.target", "nas").member("io.drover.backup.drill", "off");
  if (applications_.size() > 1) json.member("io.drover.snapshot.group", "shop");
  json.endObject().object("HostConfig");
  json.object("RestartPolicy").member("Name", restartPolicy_).endObject().list("Mounts");
  for (const std::string& each : application.volumes) {
    json.object().member("Type", "volume").member("Source", each);
    json.member("Target", "/" + each).endObject();
  }
  return json.endList().endObject().endObject().text();
}

void Scenario::deploy() {
  const base::HttpReply added =
      call("POST", "/drover/backup/targets", R"({"Name":"nas","URL":"/mnt/nas"})");
  if (added.status != 201) throw std::runtime_error("cannot add a target: " + added.body);
  for (size_t i = 0; i < applications_.size(); i++) {
    FakeEngine& engine = hosts_[i].engine;
    engine.start(engine.create(applications_[i].name, specOf(applications_[i])));
  }

  for (int waited = 0; !isProtected(); waited++) {
    if (waited == 120) throw std::runtime_error("the volumes get no first backup");
    hosts_.run(seconds(1));
  }
}

bool Scenario::isProtected() {
  std::set<std::string> saved;
  for (const auto& [path, directory] : world_.disks.all()) {
    if (!isWithin(path, "target/volumes") || !directory.content.repository) continue;
    for (const SavedSnapshot& each : *directory.content.repository) saved.insert(each.files.volume);
  }
  return std::ranges::all_of(applications_, [&](const Application& each) {
    return saved.contains(each.volumes.front()) && saved.contains(each.volumes.back());
  });
}

// ---- Actions and faults

// The next action often begins before this one has ended.
void Scenario::act() {
  const Application& application = applications_[world_.draw(applications_.size())];
  const std::string& volume = application.volumes[world_.draw(application.volumes.size())];
  Host& home = hosts_.named(world_.ledger.hostOf(volume));
  const uint64_t action = world_.draw(10);
  if (action != 2 && action != 3) armFault(200);

  std::string job;
  if (action == 0) {
    job = startJob(volume, "snapshots", "{}");
  } else if (action == 1) {
    job = startJob(volume, "snapshots", R"({"Backup":true})");
  } else if (action <= 3) {
    rollBack(application, volume);
  } else if (action <= 6) {
    const Host* destination = &home;
    while (destination == &home) destination = &anyHost();
    job = startJob(volume, "move", R"({"Node":")" + destination->name + R"("})");
  } else if (action <= 8) {
    beginOutage(home);
  } else {
    outages_.loseDisk(home, volume);
  }
  hosts_.run(base::milliseconds(world_.draw(world_.draw(4) == 0 ? 500 : 12'000)));
  if (!job.empty()) world_.counts["jobs " + stateOfJob(job)]++;

  // An operator who promotes while the home's containers may run accepts two writers.
  if (!home.hasPower() && world_.draw(3) == 0)
    startJob(volume, "promote", R"({"AcceptLoss":true})");
  if (world_.draw(2) == 0) {
    hosts_.runUntil([this] { return outages_.areOver(); }, seconds(20));
    hosts_.run(seconds(2));
  }
  if (world_.draw(2) == 0) resolveLoss(application);
}

// Arms up to two faults, so that the second can hit the recovery from the first.
void Scenario::armFault(uint64_t withinPoints) {
  auto strike = [this](const std::string& name) {
    const uint64_t kind = world_.draw(10);
    if (kind < 6) {
      world_.counts[kind < 3 ? "errors" : "lost responses and dead workers"]++;
      world_.trace(kind < 3 ? "ERROR" : "LOST RESPONSE");
      return kind < 3 ? Fault::error : Fault::lostResponse;
    }
    Host& host = world_.draw(2) == 0 ? hosts_.named(name) : anyHost();
    hosts_.defer(
        [this, &host, kind] { kind < 8 ? outages_.killDroverd(host) : beginOutage(host); });
    return Fault::none;
  };
  uint64_t skipped = 0;
  for (uint64_t faults = world_.draw(3); faults > 0; faults--) {
    skipped += world_.draw(withinPoints);
    world_.arm(skipped, strike);
    withinPoints /= 5;
  }
}

void Scenario::beginOutage(Host& host) {
  const uint64_t kind = world_.draw(10);
  if (kind < 6) return outages_.powerOff(host);
  if (kind < 9) return outages_.disconnect(host);
  outages_.loseDisk(host, "db");
}

void Scenario::rollBack(const Application& application, const std::string& volume) {
  const std::vector<std::string> ids = checkSnapshots(application);
  if (ids.empty()) return;
  const std::string& id = ids[world_.draw(ids.size())];
  world_.ledger.allowRollback(id);
  armFault(400);
  startJob(volume, "restore", R"({"Snapshot":")" + id + R"("})");
}

// Tries one of the three remedies that drover names for a lost volume.
void Scenario::resolveLoss(const Application& application) {
  std::map<std::string, std::string> states = volumeStates();
  const auto lost = std::ranges::find_if(
      application.volumes, [&](const std::string& each) { return states[each] == "lost"; });
  if (lost == application.volumes.end()) return;

  const uint64_t remedy = world_.draw(3);
  if (remedy == 0) {
    startJob(*lost, "promote", R"({"AcceptLoss":true})");
  } else if (remedy == 1) {
    rollBack(application, *lost);
  } else {
    for (const std::string& each : application.volumes) world_.ledger.allowAccept(each);
    startJob(*lost, "accept", "");
  }
}

// Follows the error of a group whose restores have left it at two snapshots.
void Scenario::repeatMixedRestore() {
  if (!call("GET", "/drover/volumes").body.contains("at another snapshot")) return;
  world_.counts["groups at two snapshots"]++;
  rollBack(applications_.front(), applications_.front().volumes.front());
}

// ---- Two restores

std::string Scenario::restoreGroup(const std::string& snapshot) {
  world_.ledger.allowRollback(snapshot);
  const std::string job = startJob("db", "restore", R"({"Snapshot":")" + snapshot + R"("})");
  for (int waited = 0; waited < 60 && stateOfJob(job) == "running"; waited++)
    hosts_.run(seconds(1));
  return stateOfJob(job);
}

bool Scenario::writesUploads(const std::string& what) {
  return what.contains("receive: write") &&
         what.ends_with(volumePath(world_.ledger.hostOf("uploads"), "uploads"));
}

void Scenario::leaveRestoreUnfinished(const std::string& snapshot) {
  world_.isBroken = [this](const auto&, const auto& what) { return writesUploads(what); };
  if (restoreGroup(snapshot) != "failed")
    throw std::runtime_error("a broken restore does not fail");
}

// The new restore is requested just before a retry of the unfinished one succeeds.
void Scenario::replaceDuringRetry(const std::string& snapshot) {
  const std::string home = world_.ledger.hostOf("uploads");
  bool isRetried = false;
  world_.isBroken = [&](const std::string& host, const std::string& what) {
    isRetried = isRetried || (host == home && what.contains("restic snapshots"));
    return !isRetried && writesUploads(what);
  };
  hosts_.runUntil([&] { return isRetried; }, recoversWithin);
  world_.isBroken = nullptr;
  world_.counts["replacements during a retry " + restoreGroup(snapshot)]++;
}

// After its check of the disk, a home lists its containers and then stores the restore.
void Scenario::replaceOnOneHome(const std::string& snapshot) {
  const std::string home = world_.ledger.hostOf("uploads");
  bool hasCheckedDisk = false;
  world_.isBroken = [&](const std::string& host, const std::string& what) {
    if (host != home) return false;
    hasCheckedDisk = hasCheckedDisk || what.contains("room: @exit");
    return writesUploads(what) || (hasCheckedDisk && what == "GET /containers/json");
  };
  restoreGroup(snapshot);
  world_.isBroken = nullptr;
  hosts_.run(recoversWithin);
  for (const auto& [name, state] : volumeStates()) {
    if (state != "restoring") throw std::runtime_error("a group starts from two snapshots");
  }
}

// ---- The calm phase

void Scenario::recover() {
  world_.trace("CALM");
  const base::milliseconds limit = faults::passed() + recoversWithin;
  for (int healthy = 0; healthy < 2;) {
    world_.disarm();
    outages_.repairAll();
    hosts_.run(seconds(4));
    const std::string why = whyUnhealthy();
    healthy = why.empty() ? healthy + 1 : 0;
    if (why.empty()) continue;
    if (faults::passed() > limit) throw std::runtime_error("after the calm phase, " + why);
    repeatMixedRestore();
    for (const Application& each : applications_) {
      resolveLoss(each);
      recreateIfGone(each);
    }
  }
}

std::string Scenario::whyUnhealthy() {
  for (const Application& application : applications_) {
    std::string found;
    for (size_t i = 0; i < Hosts::count; i++) {
      for (const Container& each : hosts_[i].engine.containers) {
        if (!each.isWorker() && each.uses(application.volumes.front()))
          found += " " + each.name + " " + each.state;
      }
    }
    if (found != " " + application.name + " running")
      return "the containers of " + application.name + " are:" + found;
  }
  for (const auto& [name, state] : volumeStates()) {
    if (state != "ready") return ("volume " + name).append(" is ").append(state);
  }
  return world_.ledger.unsavedData();
}

// Only the operator can bring back a container that was lost with its engine's directory. Like
// Compose, this starts a successor that was created just before the original disappeared.
void Scenario::recreateIfGone(const Application& application) {
  if (!outages_.hasLostContainers()) return;
  bool exists = false;
  for (size_t i = 0; i < Hosts::count; i++) {
    for (const Container& each : hosts_[i].engine.containers) {
      if (each.isWorker() || !each.uses(application.volumes.front())) continue;
      if (each.state != "created" || each.name != application.name) return;
      exists = true;
    }
  }
  std::map<std::string, std::string> states = volumeStates();
  for (const std::string& each : application.volumes) {
    if (states[each] != "ready") return;
  }
  if (!exists) call("POST", "/containers/create?name=" + application.name, specOf(application));
  call("POST", "/containers/" + application.name + "/start");
}

void Scenario::requireBackup() {
  const base::milliseconds limit = faults::passed() + recoversWithin;
  std::string job;
  for (std::string state; state != "done"; state = stateOfJob(job)) {
    if (faults::passed() > limit) throw std::runtime_error("after the calm phase, backups fail");
    if (!state.empty() && state != "running") hosts_.run(seconds(10));
    if (state != "running") job = startJob("db", "snapshots", R"({"Backup":true})");
    hosts_.run(seconds(1));
  }
}

std::vector<std::string> Scenario::checkSnapshots(const Application& application) {
  const rapidjson::Document list = base::parseJson(
      call("GET", "/drover/volumes/" + application.volumes.front() + "/snapshots?backups=1").body);
  std::vector<std::string> ids;
  for (const rapidjson::Value& each : base::elements(list, "Snapshots")) {
    if (base::isTrue(each, "Diverged") || !base::text(each, "LackedBy").empty() ||
        world_.ledger.isAfterAccept(std::string(base::text(each, "ID"))))
      continue;
    // Only the requested snapshots are certain to be of the whole group.
    std::vector<std::vector<std::string>> writers{application.volumes};
    for (const Application& other : applications_) {
      if (base::isTrue(each, "Manual") && &other != &application) writers.push_back(other.volumes);
    }
    world_.ledger.checkSnapshot(ids.emplace_back(base::text(each, "ID")), writers,
                                !base::texts(list, "Warnings").empty());
  }
  return ids;
}

}  // namespace storage_faults
