#include "storage/jobs/snapshot_hooks.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/duration.h"
#include "base/scope_guard.h"
#include "storage/jobs/followers.h"
#include "storage/jobs/hook_markers.h"
#include "storage/jobs/hook_turns.h"
#include "storage/jobs/shared_users.h"
#include "storage/jobs/stop_markers.h"
#include "storage/jobs/unconfirmed_snapshots.h"
#include "storage/worker/cluster_markers.h"
#include "storage/worker/markers.h"

namespace storage {
namespace {

constexpr milliseconds checkPreEvery(250);
// From this status on, the engine could not start the command, or a signal has ended it.
constexpr uint64_t firstAbnormalStatus = 126;
constexpr const char* containerEnded = "the container ended during ";
// In place of a node: the hook is owed only to a container that replaces this one.
constexpr const char* onlySuccessor = "successor";
// A hook waits with this error for a container that no operation is about to start.
constexpr const char* awaitsStart = "the container is stopped";
// A hook can end its own container each time, so it is not repeated forever.
constexpr int maxEndedAttempts = 5;
constexpr std::chrono::seconds checkStoppedContainerEvery(30);

Arguments commandOfExec(const rapidjson::Value& exec) {
  const rapidjson::Value& process = base::child(exec, "ProcessConfig");
  Arguments command = base::texts(process, "arguments");
  command.emplace(command.begin(), base::text(process, "entrypoint"));
  return command;
}

// Returns a line with the node and the container for each `post` of these containers.
std::string owedHooksOf(const std::vector<User>& users, const char* node = nullptr) {
  std::string owed;
  for (const User& each : users) {
    if (labels::snapshotHooksOf(each.labels).post.empty()) continue;
    owed += OwedHook{std::string(node ? node : each.node.id.text()), each.id}.line();
  }
  return owed;
}

// Whether the command itself has failed, rather than the attempt to run it.
bool isCommandError(const std::string& error) {
  return error.starts_with("io.drover.snapshot.");
}

// Returns an empty string unless the container is running.
base::Task<std::string> startTimeOf(Site& site, User user) {
  const catalog::NodeReply reply = co_await site.context.nodeClient.inspect(user.node, user.id);
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value& state = base::child(json, "State");
  co_return base::isTrue(state, "Running") && !base::isTrue(state, "Restarting")
      ? std::string(base::text(state, "StartedAt"))
      : std::string();
}

base::Task<> noteIfOwed(base::Task<> hook, User user, std::vector<User>& owed) {
  const std::string error = co_await errorOf(std::move(hook));
  if (error.empty()) co_return;
  if (!isCommandError(error)) owed.push_back(std::move(user));
  throw std::runtime_error(error);
}

base::Task<> saveOwedHooks(Site& site, std::string path, std::string owed) {
  if (owed.empty()) std::filesystem::remove(path);
  if (!owed.empty()) co_await writeMarker(site.context.loop, std::move(path), std::move(owed));
}

void reportUnfinished(Site& site, const std::string& error) {
  site.context.log.warn("cannot finish an interrupted snapshot", {{"reason", error}});
  site.reports.notify("snapshot-failed", "after an interrupted snapshot, " + error);
}

using HookRunner = std::function<base::Task<>(std::string node, std::string container)>;

// Returns the lines of the hooks that cannot run yet, and sets `error` to the last reason.
base::Task<std::string> runOwedHooks(const HookRunner& run, std::vector<OwedHook> hooks,
                                     std::string& error) {
  std::string left;
  for (const OwedHook& each : hooks) {
    std::string why = co_await errorOf(run(each.node, each.container));
    if (why.empty()) continue;
    left += each.line();
    if (why != awaitsStart) error = std::move(why);
  }
  co_return left;
}

// Throws unless this node has held the marker throughout the snapshot.
base::Task<> releaseHooks(Site& site, std::string marker, std::string owed) {
  const bool isHeld = co_await updateClusterMarker(site, std::move(marker), std::move(owed));
  if (!isHeld)
    throw std::runtime_error(
        "this node was unreachable, so another node has run io.drover.snapshot.post");
}

}  // namespace

SnapshotHooks::SnapshotHooks(Site& site)
    : site_(site),
      controller_(
          site.context,
          {.name = "storage-hooks", .resync = std::chrono::minutes(10), .wakesOnNodes = false},
          [this] { return reconcile(); }) {
  onClusterMarker(site, hookMarkers, [this] { controller_.wake(); });
}

// A file records the hooks on this node, which must also run without a quorum. A cluster marker
// records those on other nodes, and those of the containers that would replace this node's.
base::Task<> SnapshotHooks::around(std::vector<Volume> volumes, base::Task<> work) {
  for (const Volume& each : volumes) refuseUnreachableHooks(site_, each);
  std::vector<User> users = co_await writersOf(site_, volumes);
  std::erase_if(users, [this](const User& each) {
    return each.state != "running" || leavesHooksToOtherPart(site_, each.id);
  });
  std::vector<User> local, remote;
  for (const User& each : users) (each.node.self ? local : remote).push_back(each);
  const std::string owed = owedHooksOf(local);
  std::string replicated = owedHooksOf(remote);
  if (site_.context.leadership.hasQuorum()) replicated += owedHooksOf(local, onlySuccessor);

  const std::string file = newMarker(site_.directory, hookMarkers);
  const std::string clusterMarker = newClusterMarker(hookMarkers);
  markers_.insert(file);
  markers_.insert(clusterMarker);
  const base::ScopeGuard finishLater([&] {
    markers_.erase(file);
    markers_.erase(clusterMarker);
    if (!owed.empty() || !replicated.empty()) controller_.wake();
  });
  const std::string unsaved =
      co_await errorOf(createClusterMarker(site_, clusterMarker, replicated));
  if (!unsaved.empty() && !owedHooksOf(remote).empty()) throw std::runtime_error(unsaved);
  if (!unsaved.empty()) replicated.clear();
  co_await saveOwedHooks(site_, file, owed);

  std::string error = co_await errorOf(runAllHooks(users, true));
  if (error.empty()) error = co_await errorOf(std::move(work));
  std::vector<User> leftLocal, leftRemote;
  std::vector<base::Task<>> posts;
  posts.reserve(users.size());
  for (const User& each : users)
    posts.push_back(
        noteIfOwed(runHook(each, false), each, each.node.self ? leftLocal : leftRemote));
  const std::string afterwards = co_await errorOf(runAll(std::move(posts)));
  co_await errorOf(saveOwedHooks(site_, file, owedHooksOf(leftLocal)));

  if (!replicated.empty()) {
    const std::string doubt =
        co_await errorOf(releaseHooks(site_, clusterMarker, owedHooksOf(leftRemote)));
    if (!doubt.empty() &&
        std::ranges::any_of(volumes, [](const Volume& each) { return each.policy.isShared; }))
      error = std::string(snapshotDiscarded) + ": " + doubt;
  }
  if (error.empty()) error = afterwards;
  if (!error.empty()) throw std::runtime_error(error);
}

base::Task<> SnapshotHooks::runAllHooks(std::vector<User> users, bool isBefore) {
  std::vector<base::Task<>> hooks;
  hooks.reserve(users.size());
  for (User& each : users) hooks.push_back(runHook(std::move(each), isBefore));
  return runAll(std::move(hooks));
}

// The output is not reported, because it can hold secrets.
base::Task<> SnapshotHooks::runHook(User user, bool isBefore) {
  const labels::SnapshotHooks hooks = labels::snapshotHooksOf(user.labels);
  Arguments command = isBefore ? hooks.pre : hooks.post;
  if (command.empty()) co_return;
  const std::string hook = std::string("io.drover.snapshot.") + (isBefore ? "pre" : "post") +
                           " of container " + user.name;
  const std::string began = co_await startTimeOf(site_, user);
  Worker container{site_.context.nodeClient, user.node, user.id};
  const std::unique_ptr<Exec> exec = co_await Exec::start(std::move(container), std::move(command));
  exec->ignoreOutput();
  exec->failAfter(hooks.timeout,
                  hook + " did not finish within " + base::shortDuration(hooks.timeout));
  const uint64_t status = co_await exec->exitStatus();
  if (status >= firstAbnormalStatus) {
    // The engine reports the end of an exec before that of its container.
    co_await base::sleepFor(site_.context.loop, std::chrono::seconds(1));
    const std::string now = co_await startTimeOf(site_, user);
    if (now.empty() || now != began) throw std::runtime_error(containerEnded + hook);
  }
  if (status != 0) throw std::runtime_error(hook + " exited with status " + std::to_string(status));
}

// An exec outlives its caller, and could take its lock after `post` has released it.
base::Task<> SnapshotHooks::awaitPre(User user, std::vector<std::string> execs) {
  const labels::SnapshotHooks hooks = labels::snapshotHooksOf(user.labels);
  const base::Time until = site_.context.loop.now() + hooks.timeout;
  for (const std::string& id : execs) {
    while (site_.context.loop.now() < until) {
      const catalog::NodeReply reply =
          co_await site_.context.nodeClient.get(user.node, "/exec/" + id + "/json");
      const rapidjson::Document exec = base::parseJson(reply.body);
      if (!base::isTrue(exec, "Running") || commandOfExec(exec) != hooks.pre) break;
      co_await base::sleepFor(site_.context.loop, checkPreEvery);
    }
  }
}

// What `pre` has done can be in the volume, so the hook is also owed to a successor, and to a
// container that is stopped. It throws for as long as the hook has to wait.
base::Task<> SnapshotHooks::runOwed(std::string node, std::string container) {
  const std::string recorded = std::exchange(container, replacementOf(site_, container));
  const catalog::ContainerIndex::Entry* entry = site_.context.index.find(container).entry;
  const std::string owner(entry ? entry->second.owner.text() : "");
  if (container != recorded) node = owner;
  // The container's own node runs it.
  if (node == onlySuccessor && entry) {
    site_.peers.reachable(owner);
    co_return;
  }
  const std::string removed = "io.drover.snapshot.post of container " + recorded.substr(0, 12) +
                              " cannot run, because the container no longer exists";
  if (!site_.peers.find(node)) co_return reportUnfinished(site_, removed);
  // The end of a stop would kill the hook.
  if (entry && (hasStoppedRecord(site_, *entry) ||
                std::ranges::contains(remotelyStoppedContainers(site_), container)))
    throw std::runtime_error("container " + nameOfContainer(site_, container) +
                             " has not started again yet");

  User user{site_.peers.reachable(node), container, "", "running", {}, 0, {}};
  const catalog::NodeReply reply = co_await site_.context.nodeClient.inspect(user.node, container);
  if (reply.status == 404) co_return reportUnfinished(site_, removed);
  requireDone(reply, "inspect a container");
  const rapidjson::Document json = base::parseJson(reply.body);
  const rapidjson::Value& state = base::child(json, "State");
  user.name = base::text(json, "Name").substr(1);
  if (!base::isTrue(state, "Running")) throw std::runtime_error(awaitsStart);
  if (base::isTrue(state, "Paused"))
    throw std::runtime_error("container " + user.name + " is paused");
  const std::map<std::string, std::string> given =
      base::textMap(base::child(json, "Config"), "Labels");
  user.labels = {given.begin(), given.end()};
  co_await awaitPre(user, base::texts(json, "ExecIDs"));
  // A snapshot on another node does not know the hooks in this node's files.
  if (isHookTurnTaken(site_, container))
    throw std::runtime_error("another snapshot of container " + user.name + " is being taken");
  const std::string error = co_await errorOf(runHook(user, false));
  const bool isRepeated = error.starts_with(containerEnded)
                              ? ++endedAttempts_[recorded] < maxEndedAttempts
                              : !error.empty() && !isCommandError(error);
  if (isRepeated) throw std::runtime_error(error);
  endedAttempts_.erase(recorded);
  if (!error.empty()) reportUnfinished(site_, error);
}

base::Task<> SnapshotHooks::reconcile() {
  std::string error;
  const HookRunner run = std::bind_front(&SnapshotHooks::runOwed, this);
  const std::vector<std::string> files = leftMarkers(site_.directory, hookMarkers, markers_);
  for (const std::string& path : files) {
    const std::vector<OwedHook> hooks = parseOwedHooks(std::ifstream(path));
    const std::string left = co_await runOwedHooks(run, hooks, error);
    if (!left.empty()) controller_.wakeAfter(checkStoppedContainerEvery);
    co_await saveOwedHooks(site_, path, left);
  }
  const ClusterMarkers markers = co_await leftClusterMarkers(site_, hookMarkers, markers_);
  for (const auto& each : markers) {
    const std::vector<OwedHook> hooks = parseOwedHooks(std::istringstream(each.second));
    const std::string left = co_await runOwedHooks(run, hooks, error);
    if (!left.empty()) controller_.wakeAfter(checkStoppedContainerEvery);
    if (left != each.second || left.empty()) co_await updateClusterMarker(site_, each.first, left);
  }
  if (!error.empty()) throw std::runtime_error(error);
}

}  // namespace storage
