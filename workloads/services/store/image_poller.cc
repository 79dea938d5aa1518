#include "workloads/services/store/image_poller.h"

#include <algorithm>

#include "base/backoff.h"

namespace services {
namespace {

constexpr base::milliseconds imageWatchDelay(250);
constexpr base::milliseconds longestCheckBackoff(3'600'000);

base::milliseconds checkInterval(base::milliseconds interval, int failures) {
  return base::Backoff(interval, longestCheckBackoff).delayAfter(failures);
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
    Check& state = checksByImage_.try_emplace(key, Check{now}).first->second;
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
    try {
      co_await parts_.apply(each, lookup.digest);
    } catch (const std::exception& error) {
      updateFault = error.what();
      parts_.log.warn("failed to update to a new image",
                      {{"image", key.first}, {"id", each.id}, {"reason", updateFault}});
    }
  }
  checksByImage_[key].updateFault = std::move(updateFault);
  checksByImage_[key].isRunning = false;
  controller_.wake();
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
    if (!state.updateFault.empty())
      all.push_back("the new image " + key.first + " is not installed: " + state.updateFault);
  }
  return all;
}

}  // namespace services
