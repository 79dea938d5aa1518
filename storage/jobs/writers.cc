#include "storage/jobs/writers.h"

#include <filesystem>
#include <fstream>

#include "base/offload.h"
#include "base/private_file.h"

namespace storage {
namespace {

constexpr int pauseAttempts = 4;

base::Task<> storeResult(base::Task<bool> task, bool& result) {
  result = co_await task;
}

std::vector<std::string> runningIds(const std::vector<User>& users) {
  std::vector<std::string> ids;
  for (const User& each : users) {
    // A container that a user has paused stays paused.
    if (each.isActive() && each.state != "paused") ids.push_back(each.id);
  }
  return ids;
}

}  // namespace

labels::Consistency strictestConsistency(const std::vector<Volume>& volumes) {
  using enum labels::Consistency;
  for (labels::Consistency each : {stop, pause}) {
    auto asks = [each](const Volume& volume) { return volume.policy.consistency == each; };
    if (std::ranges::any_of(volumes, asks)) return each;
  }
  return none;
}

Writers::Writers(Site& site)
    : site_(site),
      controller_(
          site.context,
          {.name = "storage-writers", .resync = std::chrono::minutes(10), .wakesOnNodes = false},
          [this] { return reconcile(); }) {}

base::Task<std::vector<User>> Writers::writersOf(std::vector<Volume> volumes) {
  std::vector<User> users = co_await usersOf(site_, volumes);
  std::erase_if(users, [&](const User& user) {
    return !user.isActive() || std::ranges::none_of(volumes, [&](const Volume& each) {
      return user.writes(each.name);
    });
  });
  co_return users;
}

base::Task<milliseconds> Writers::hold(std::vector<Volume> volumes,
                                       std::function<base::Task<bool>()> capture,
                                       std::function<base::Task<>()> between) {
  if (strictestConsistency(volumes) == labels::Consistency::stop) {
    const base::Time began = site_.context.loop.now();
    co_await whileStopped(std::move(volumes), capture());
    co_return site_.context.loop.now() - began;
  }
  milliseconds limit = milliseconds::max();
  for (const Volume& each : volumes) limit = std::min(limit, each.policy.maxPause);
  std::string why;
  for (int attempt = 0; attempt < pauseAttempts; attempt++) {
    if (attempt > 0) co_await between();
    const std::optional<milliseconds> took = co_await pauseOnce(volumes, limit, capture(), why);
    if (took) co_return *took;
  }
  throw std::runtime_error(why);
}

base::Task<std::optional<milliseconds>> Writers::pauseOnce(std::vector<Volume> volumes,
                                                           milliseconds limit,
                                                           base::Task<bool> capture,
                                                           std::string& why) {
  const std::vector<User> before = co_await writersOf(volumes);
  const std::vector<std::string> paused = runningIds(before);
  bool isStable = false;
  std::optional<milliseconds> took = milliseconds(0);
  try {
    if (paused.empty()) {
      isStable = co_await capture;
    } else {
      took = co_await site_.pauses.during(paused, limit, storeResult(std::move(capture), isStable));
    }
  } catch (const std::runtime_error& error) {
    // A container can stop or restart just before its pause.
    if (!std::string_view(error.what()).starts_with("cannot pause")) throw;
    why = error.what();
    co_return std::nullopt;
  }
  if (!took) {
    why = "the pause exceeded io.drover.snapshot.max-pause (" + shortDuration(limit) +
          "). Without reflinks, every changed file is read during the pause: raise the limit, put "
          "Docker's data on XFS or btrfs, or write a dump in io.drover.snapshot.pre with "
          "io.drover.snapshot.consistency=none";
    co_return std::nullopt;
  }
  const std::vector<User> after = co_await writersOf(volumes);
  for (const std::string& id : runningIds(after))
    isStable = isStable && std::ranges::find(paused, id) != paused.end();
  why = "the volume changed while its containers were paused; another process writes to it";
  co_return isStable ? took : std::nullopt;
}

base::Task<> Writers::whileStopped(std::vector<Volume> volumes, base::Task<bool> capture) {
  for (const Volume& each : volumes) stopping_.insert(each.name);
  const std::string marker = site_.directory + "/stopped-" + catalog::randomId();
  markers_.insert(marker);
  Finally allowStarts([&] {
    for (const Volume& each : volumes) stopping_.erase(stopping_.find(each.name));
  });
  Finally startLater([&] {
    markers_.erase(marker);
    controller_.wake();
  });
  const std::vector<User> writers = co_await writersOf(volumes);
  std::vector<Follower> stopped;
  std::string ids;
  for (const User& each : writers) {
    if (each.isTask() || each.state == "paused")
      throw std::runtime_error("io.drover.snapshot.consistency=stop cannot stop container " +
                               each.name + ", which is " + (each.isTask() ? "a task" : "paused"));
    stopped.push_back({each.id, true});
    ids += each.id + "\n";
  }
  std::function<void()> write = [directory = site_.directory, marker, ids] {
    std::filesystem::create_directories(directory);
    base::writePrivateFile(marker, ids);
  };
  co_await base::runOffLoop(site_.context.loop, std::move(write));
  for (auto each = writers.rbegin(); each != writers.rend(); ++each) {
    const catalog::NodeReply reply = co_await site_.context.nodeClient.stop(each->node, each->id);
    requireDone(reply, "stop container " + each->name);
  }
  const bool isStable = co_await capture;
  allowStarts.now();
  co_await startFollowers(site_, std::move(stopped));
  std::filesystem::remove(marker);
  if (!isStable) throw std::runtime_error("the volume changed while its containers were stopped");
}

base::Task<> Writers::withHooks(std::vector<Volume> volumes, base::Task<> work) {
  std::vector<User> users = co_await writersOf(std::move(volumes));
  std::erase_if(users, [](const User& each) { return each.state != "running"; });
  Finally finishLater([&] {
    owedHooks_.insert(owedHooks_.end(), users.begin(), users.end());
    controller_.wake();
  });
  std::string error = co_await errorOf(runHooks(users, true));
  if (error.empty()) error = co_await errorOf(std::move(work));
  const std::string afterwards = co_await errorOf(runHooks(users, false));
  finishLater.dismiss();
  if (error.empty()) error = afterwards;
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> Writers::runHooks(std::vector<User> users, bool isBefore) {
  std::vector<base::Task<>> hooks;
  hooks.reserve(users.size());
  for (User& each : users) hooks.push_back(runHook(std::move(each), isBefore));
  return runAll(std::move(hooks));
}

// The output is not reported, because it can hold secrets.
base::Task<> Writers::runHook(User user, bool isBefore) {
  const labels::SnapshotHooks hooks = labels::snapshotHooksOf(user.labels);
  Arguments command = isBefore ? hooks.pre : hooks.post;
  if (command.empty()) co_return;
  const std::string hook = std::string("io.drover.snapshot.") + (isBefore ? "pre" : "post") +
                           " of container " + user.name;
  Worker container{site_.context.nodeClient, user.node, user.id};
  const std::unique_ptr<Exec> exec = co_await Exec::start(std::move(container), std::move(command));
  exec->ignoreOutput();
  exec->failAfter(hooks.timeout, hook + " did not finish within " + shortDuration(hooks.timeout));
  const uint64_t status = co_await exec->exitStatus();
  if (status != 0) throw std::runtime_error(hook + " exited with status " + std::to_string(status));
}

// Finishes what a cancelled snapshot or an earlier process has left.
base::Task<> Writers::reconcile() {
  std::vector<std::string> markers;
  std::error_code missing;
  for (const auto& file : std::filesystem::directory_iterator(site_.directory, missing)) {
    const std::string name = file.path().filename();
    if (name.starts_with("stopped-") && !file.path().has_extension() &&
        !markers_.contains(file.path()))
      markers.push_back(file.path());
  }
  for (const std::string& marker : markers) {
    std::ifstream file(marker);
    std::vector<Follower> containers;
    for (std::string id; file >> id;) containers.push_back({id, true});
    co_await startFollowers(site_, std::move(containers));
    std::filesystem::remove(marker);
  }
  std::vector<User> users = std::exchange(owedHooks_, {});
  co_await runHooks(std::move(users), false);
}

}  // namespace storage
