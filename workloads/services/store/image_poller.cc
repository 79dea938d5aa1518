#include "workloads/services/store/image_poller.h"

#include <algorithm>

#include "base/fault.h"

namespace services {
namespace {

constexpr base::milliseconds imageWatchDelay(250);
constexpr base::milliseconds longestCheckBackoff(3'600'000), longestFirstWait(600'000);

base::milliseconds checkInterval(base::milliseconds interval, int failures) {
  return base::Backoff(interval, longestCheckBackoff).delayAfter(failures);
}

std::string notInstalledText(const std::string& image, const std::string& fault) {
  return "the new image " + image + " is not installed: " + fault;
}

}  // namespace

ImagePoller::ImagePoller(Parts parts)
    : parts_(std::move(parts)),
      controller_(
          parts_, {.name = parts_.name, .runsOn = parts_.runsOn, .delay = imageWatchDelay},
          [this] { reconcile(); }, [this] { reset(); }) {}

void ImagePoller::reset() {
  controller_.cancelTasks();
  checksByImage_.clear();
}

std::map<ImagePoller::Key, ImagePoller::Group> ImagePoller::groups() const {
  std::map<Key, Group> all;
  for (Watcher& each : parts_.watchers()) {
    Key key(each.image.familiar(), each.auth);
    Group& group = all.try_emplace(std::move(key), Group{each.image, each.interval}).first->second;
    group.interval = std::min(group.interval, each.interval);
    if (!each.isBusy) group.idle.push_back(std::move(each));
  }
  return all;
}

void ImagePoller::reconcile() {
  const base::Time now = parts_.loop.now();
  std::map<Key, Group> all = groups();
  std::erase_if(checksByImage_, [&](const auto& each) {
    return !all.contains(each.first) && !each.second.isRunning;
  });
  std::erase_if(pausedUntil_, [&](const auto& each) { return now >= each.second; });
  for (auto& [key, group] : all) {
    // A leader that restarts more often than a long interval would otherwise never check.
    const base::Time last =
        now - std::max(group.interval - longestFirstWait, base::milliseconds(0));
    Check& state = checksByImage_.try_emplace(key, Check{last}).first->second;
    if (state.isRunning || group.idle.empty()) continue;
    base::Time due = state.last + checkInterval(group.interval, state.failures);
    if (auto paused = pausedUntil_.find(group.image.domain); paused != pausedUntil_.end())
      due = std::max(due, paused->second);
    state.isRunning = now >= due;
    if (state.isRunning) {
      controller_.spawn(check(key, std::move(group)));
    } else {
      controller_.wakeAt(due);
    }
  }
}

base::Task<> ImagePoller::check(Key key, Group group) {
  const TagLookup lookup = co_await parts_.images.lookUp(group.image, key.second);
  record(key, group, lookup);
  if (lookup.digest.empty()) group.idle.clear();
  std::string updateFault;
  for (const Watcher& each : group.idle) {
    std::string fault = co_await update(key, each, lookup.digest);
    if (!fault.empty()) updateFault = std::move(fault);
  }
  checksByImage_[key].updateFault = std::move(updateFault);
  checksByImage_[key].isRunning = false;
  controller_.wake();
}

base::Task<std::string> ImagePoller::update(Key key, Watcher watcher, std::string digest) {
  std::map<std::string, Postponed>& postponed = checksByImage_[key].postponed;
  std::erase_if(postponed, [&digest](const auto& each) { return each.second.digest != digest; });
  if (const auto found = postponed.find(watcher.id);
      found != postponed.end() && parts_.loop.now() < found->second.backoff.retryAt())
    co_return found->second.fault;
  std::string fault;
  try {
    co_await parts_.apply(watcher, digest);
    co_return "";
  } catch (const std::exception& error) {
    fault = error.what();
  }
  parts_.log.warn("failed to update to a new image",
                  {{"image", key.first}, {"id", watcher.id}, {"reason", fault}});
  if (!base::reportsFullDisk(fault)) co_return fault;
  std::map<std::string, Postponed>& all = checksByImage_[key].postponed;
  if (all.empty()) parts_.reportFullDisk(notInstalledText(key.first, fault));
  const base::Backoff backoff(checkInterval(watcher.interval, 1), longestCheckBackoff);
  Postponed& own = all.try_emplace(watcher.id, Postponed{digest, fault, backoff}).first->second;
  own.backoff.fail(parts_.loop.now());
  co_return fault;
}

void ImagePoller::record(const Key& key, const Group& group, const TagLookup& lookup) {
  Check& state = checksByImage_[key];
  if (!lookup.fault.empty() && lookup.fault != state.fault)
    parts_.log.warn("cannot watch the image of a service",
                    {{"image", key.first}, {"reason", lookup.fault}});
  state.last = parts_.loop.now();
  state.failures = lookup.digest.empty() ? state.failures + 1 : 0;
  state.fault = lookup.fault;
  if (!lookup.isRateLimited && !lookup.retryAfter) return;
  base::milliseconds pause = checkInterval(group.interval, state.failures);
  if (lookup.retryAfter) pause = *lookup.retryAfter;
  pausedUntil_[group.image.domain] = state.last + pause;
}

std::vector<std::string> ImagePoller::warnings() const {
  std::vector<std::string> all;
  for (const auto& [key, state] : checksByImage_) {
    if (!state.fault.empty())
      all.push_back("cannot check for a new image " + key.first + ": " + state.fault);
    if (!state.updateFault.empty()) all.push_back(notInstalledText(key.first, state.updateFault));
  }
  return all;
}

}  // namespace services
