#pragma once

// What the image watch has already done with the digests that registries reported. The leader keeps
// it in memory. Pure.

#include <map>
#include <string>
#include <vector>

namespace rollouts {

struct WatchedContainer {
  std::string id;
  std::string service;  // Compose's project and service, which outlive the container
  std::string image;    // the name with the tag, which several services can share
};

class WatchHistory {
 public:
  // Forgets the containers, services and images that are not among these.
  void retain(const std::vector<WatchedContainer>& watched);

  // Records the registry's current digest. Returns false if the container has been compared with it
  // since the tag last moved.
  bool observe(const WatchedContainer& container, const std::string& digest);
  void markHandled(const WatchedContainer& container, const std::string& digest);

  // The container runs the registry's image, so a digest that was declined may be installed again.
  void markPublished(const WatchedContainer& container, const std::string& imageId);
  // The service's last image that the registry had, or an empty string.
  std::string publishedImage(const WatchedContainer& container) const;

  // The service cannot get this digest. Other services with the same image still can.
  void decline(const WatchedContainer& container, const std::string& digest);
  // A container with this digest did not become ready. No service with the same image gets it,
  // because a pull for one of them would move the tag that they share.
  void markFailed(const WatchedContainer& container, const std::string& digest);
  bool isExcluded(const WatchedContainer& container, const std::string& digest) const;

  // Returns false if this digest was the last one reported for the service. A report does not
  // exclude a later update.
  bool report(const WatchedContainer& container, const std::string& digest);

 private:
  struct Service {
    std::string declinedDigest, reportedDigest, publishedImageId;
  };
  std::map<std::string, std::string> handledByContainer_, failedByImage_;
  std::map<std::string, Service> services_;
};

}  // namespace rollouts
