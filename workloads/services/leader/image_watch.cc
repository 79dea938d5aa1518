#include "workloads/services/leader/image_watch.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"

namespace services {
namespace {

constexpr base::milliseconds imageWatchDelay(250);
constexpr base::milliseconds longestCheckBackoff(3'600'000);

base::milliseconds checkInterval(base::milliseconds interval, int failures) {
  return base::Backoff(interval, longestCheckBackoff).delayAfter(failures);
}

}  // namespace

ImageWatch::ImageWatch(Parts parts)
    : parts_(parts),
      controller_(
          parts_,
          {.name = "image-watch",
           .runsOn = catalog::RunsOn::serviceLeader,
           .delay = imageWatchDelay},
          [this] { reconcile(); }, [this] { reset(); }) {
  parts_.directory.onChange([this](const ServiceDirectory::Change&) { controller_.wake(); });
}

void ImageWatch::reset() {
  controller_.cancelTasks();
  checksByImage_.clear();
  applied_.clear();
}

std::map<ImageWatch::Key, ImageWatch::Watchers> ImageWatch::watchers() const {
  std::map<Key, Watchers> all;
  for (const auto& [id, service] : parts_.directory.services()) {
    const base::milliseconds interval = service.asked.watch;
    std::optional<docker::ImageReference> image =
        interval.count() > 0 ? imageAskedFor(service) : std::nullopt;
    if (!image) continue;
    Key key(image->familiar(), service.auth);
    Watchers& watchers = all.try_emplace(std::move(key), Watchers{*image, interval}).first->second;
    watchers.interval = std::min(watchers.interval, interval);
    if (!service.status.isUnderWay()) watchers.services.push_back(id);
  }
  return all;
}

void ImageWatch::reconcile() {
  const base::Time now = parts_.loop.now();
  std::map<Key, Watchers> all = watchers();
  std::erase_if(checksByImage_, [&](const auto& each) { return !all.contains(each.first); });
  std::erase_if(pausedUntil_, [&](const auto& each) { return now >= each.second; });
  std::erase_if(applied_, [&](const auto& each) {
    return !parts_.directory.services().contains(each.first);
  });
  for (auto& [key, watchers] : all) {
    Check& state = checksByImage_.try_emplace(key, Check{now}).first->second;
    if (state.isRunning || watchers.services.empty()) continue;
    base::Time due = state.last + checkInterval(watchers.interval, state.failures);
    if (auto paused = pausedUntil_.find(watchers.image.domain); paused != pausedUntil_.end())
      due = std::max(due, paused->second);
    state.isRunning = now >= due;
    if (state.isRunning) {
      controller_.spawn(check(key, std::move(watchers)));
    } else {
      controller_.wakeAt(due);
    }
  }
}

base::Task<> ImageWatch::check(Key key, Watchers watchers) {
  const TagLookup lookup = co_await parts_.images.lookUp(watchers.image, key.second);
  record(key, watchers, lookup);
  controller_.wake();
  if (lookup.digest.empty()) co_return;
  for (const std::string& each : watchers.services)
    co_await apply(each, watchers.image, lookup.digest);
}

void ImageWatch::record(const Key& key, const Watchers& watchers, const TagLookup& lookup) {
  auto found = checksByImage_.find(key);
  if (found == checksByImage_.end()) return;
  Check& state = found->second;
  if (!lookup.fault.empty() && lookup.fault != state.fault)
    parts_.log.warn("cannot watch the image of a service",
                    {{"image", key.first}, {"reason", lookup.fault}});
  state = {parts_.loop.now(), false, lookup.digest.empty() ? state.failures + 1 : 0, lookup.fault};
  if (!lookup.isRateLimited && !lookup.retryAfter) return;
  base::milliseconds pause = checkInterval(watchers.interval, state.failures);
  if (lookup.retryAfter) pause = *lookup.retryAfter;
  pausedUntil_[watchers.image.domain] = state.last + pause;
}

base::Task<> ImageWatch::apply(std::string service, docker::ImageReference image,
                               std::string digest) {
  const Service* known = parts_.directory.service(service).object;
  if (!known || known->status.isUnderWay() || applied_[service] == digest) co_return;
  base::Result<ImageUpdate::Found> found =
      co_await parts_.images.apply(service, std::move(image), digest);
  if (found.ok() && found.value().isUpdated) applied_[service] = std::move(digest);
  if (!found.ok())
    parts_.log.warn("failed to update a service to a new image",
                    {{"service", service}, {"reason", found.why()}});
}

}  // namespace services
