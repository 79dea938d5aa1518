#include "workloads/rollouts/watch_history.h"

#include <set>
#include <utility>

namespace rollouts {

void WatchHistory::retain(const std::vector<WatchedContainer>& watched) {
  const auto retainBy = [&watched](auto& entries, std::string WatchedContainer::*key) {
    std::set<std::string> keys;
    for (const WatchedContainer& each : watched) keys.insert(each.*key);
    std::erase_if(entries, [&keys](const auto& each) { return !keys.contains(each.first); });
  };
  retainBy(handledByContainer_, &WatchedContainer::id);
  retainBy(services_, &WatchedContainer::service);
  retainBy(failedByImage_, &WatchedContainer::image);
}

bool WatchHistory::observe(const WatchedContainer& container, const std::string& digest) {
  const auto handled = handledByContainer_.find(container.id);
  if (handled == handledByContainer_.end()) return true;
  if (handled->second == digest) return false;
  handledByContainer_.erase(handled);
  return true;
}

void WatchHistory::markHandled(const WatchedContainer& container, const std::string& digest) {
  handledByContainer_[container.id] = digest;
}

void WatchHistory::markPublished(const WatchedContainer& container, const std::string& imageId) {
  Service& service = services_[container.service];
  service.publishedImageId = imageId;
  service.declinedDigest.clear();
}

std::string WatchHistory::publishedImage(const WatchedContainer& container) const {
  const auto service = services_.find(container.service);
  return service == services_.end() ? std::string() : service->second.publishedImageId;
}

void WatchHistory::decline(const WatchedContainer& container, const std::string& digest) {
  services_[container.service].declinedDigest = digest;
}

void WatchHistory::markFailed(const WatchedContainer& container, const std::string& digest) {
  failedByImage_[container.image] = digest;
}

bool WatchHistory::isExcluded(const WatchedContainer& container, const std::string& digest) const {
  const auto service = services_.find(container.service);
  const auto failed = failedByImage_.find(container.image);
  return (service != services_.end() && service->second.declinedDigest == digest) ||
         (failed != failedByImage_.end() && failed->second == digest);
}

bool WatchHistory::report(const WatchedContainer& container, const std::string& digest) {
  return std::exchange(services_[container.service].reportedDigest, digest) != digest;
}

}  // namespace rollouts
