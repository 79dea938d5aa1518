#include "storage/worker/jobs.h"

#include <algorithm>

#include "base/json.h"
#include "storage/worker/waiting.h"

namespace storage {
namespace {

constexpr size_t maxJobs = 500;
// Of a chore, relative to its first delay.
constexpr int longestRetryFactor = 15;

}  // namespace

Jobs::Jobs(catalog::Context& context, Peers& peers, catalog::ApiRoutes::Guard admitVolume)
    : peers_(peers), admitVolume_(std::move(admitVolume)) {
  peers.handle("job", std::bind_front(&Jobs::inspectHere, this));
  peers.handle("cancel-job", std::bind_front(&Jobs::cancelHere, this));
  context.routes.guard(catalog::Target::job, std::bind_front(&Jobs::admit, this));
  context.routes.add(
      {"GET", "/drover/jobs/{id}", "job.read", catalog::Target::viewed, "Shows a job."},
      [this](const auto& request) { return inspect(request.object); });
  context.routes.add(
      {"DELETE", "/drover/jobs/{id}", "job.cancel", catalog::Target::job, "Cancels a job."},
      [this](const auto& request) { return discardResult(forward("cancel-job", request.object)); });
  context.feed.onMembership({nullptr, [this] { entries_.clear(); }});
}

api::Job Jobs::start(std::string kind, std::string volume, Work work) {
  if (entries_.size() >= maxJobs) {
    const auto oldest =
        std::ranges::find_if(entries_, [](const auto& each) { return each->state != "running"; });
    if (oldest == entries_.end()) throw base::ApiError(429, "too many jobs are running");
    entries_.erase(oldest);
  }
  // The ID names the node, so that any other can forward a request.
  Entry& entry =
      *entries_.emplace_back(new Entry{peers_.self() + "-" + catalog::randomId().substr(0, 8),
                                       std::move(kind), std::move(volume), std::move(work)});
  entry.task.spawn(run(entry));
  return shown(entry);
}

base::Task<> Jobs::run(Entry& entry) {
  try {
    co_await entry.work(entry.job);
    entry.state = "done";
  } catch (const std::exception& error) {
    entry.state = "failed";
    entry.error = error.what();
  }
  entry.work = nullptr;
}

base::Task<std::string> Jobs::forward(std::string operation, std::string id) {
  const std::string node = id.substr(0, id.find('-'));
  if (!peers_.find(node)) throw base::ApiError(404, "no such job: " + id);
  co_return co_await peers_.call(node, operation, idRequest(id));
}

Jobs::Entry& Jobs::find(std::string_view request) {
  const std::string id = requestedId(request);
  const auto found = std::ranges::find(entries_, id, &Entry::id);
  if (found == entries_.end())
    throw base::ApiError(404,
                         "no such job: " + id + "; jobs end when their node's droverd restarts");
  return **found;
}

base::Task<std::string> Jobs::inspectHere(std::string request) {
  co_return base::encodeJson(shown(find(request)));
}

base::Task<api::Job> Jobs::inspect(std::string id) {
  const std::string job = co_await forward("job", std::move(id));
  co_return base::decodeJson<api::Job>(base::parseJson(job));
}

base::Task<> Jobs::admit(std::string id) {
  const api::Job job = co_await inspect(std::move(id));
  if (job.volume.empty())
    throw base::ApiError(403, "only an admin can cancel the restore of a cluster");
  co_await admitVolume_(job.volume);
}

base::Task<std::string> Jobs::cancelHere(std::string request) {
  Entry& entry = find(request);
  if (entry.state == "running" && entry.job.isCommitted())
    throw base::ApiError(
        409, "job " + entry.id + " is already changing the volume, and can no longer be canceled");
  if (entry.state == "running") entry.state = "canceled";
  entry.task.cancelAll();
  entry.work = nullptr;
  co_return "{}";
}

api::Job Jobs::shown(const Entry& entry) {
  return {.id = entry.id,
          .kind = entry.kind,
          .volume = entry.volume,
          .state = entry.state,
          .progress = entry.job.progress,
          .error = entry.error,
          .result = entry.job.result,
          .warnings = entry.job.warnings};
}

void Chores::run(const std::string& key, base::Task<> task, OnEnd onEnd,
                 base::milliseconds firstRetry) {
  if (const auto failed = failed_.find(key);
      failed != failed_.end() && loop_.now() < failed->second.retryAt())
    return controller_.wakeAt(failed->second.retryAt());
  if (running_.insert(key).second)
    controller_.spawn(carryOut(key, std::move(task), std::move(onEnd), firstRetry));
}

base::Task<> Chores::carryOut(std::string key, base::Task<> task, OnEnd onEnd,
                              base::milliseconds firstRetry) {
  // The pass that starts a chore iterates over state that the chore changes.
  co_await loop_.nextTurn();
  const std::string error = co_await errorOf(std::move(task));
  running_.erase(key);
  controller_.wakeAfter(base::milliseconds(20));
  if (error.empty()) {
    failed_.erase(key);
  } else {
    const auto [failed, isFirst] =
        failed_.try_emplace(key, firstRetry, firstRetry * longestRetryFactor);
    failed->second.fail(loop_.now());
    if (isFirst && !onEnd)
      log_.warn("storage operation failed, retrying", {{"operation", key}, {"reason", error}});
  }
  if (onEnd) onEnd(error);
}

void Chores::forgetFailures(const std::string& suffix) {
  std::erase_if(failed_, [&](const auto& each) { return each.first.ends_with(suffix); });
}

void Chores::clear() {
  running_.clear();
  failed_.clear();
}

}  // namespace storage
