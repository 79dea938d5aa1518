#pragma once

// Updates services when their registry has another image by the name that they ask for: the label
// io.drover.image.watch says how often to look. Only the leader of services does this. An image
// whose update has failed is not tried again.

#include <functional>
#include <map>
#include <string>

#include "workloads/services/store/image_poller.h"
#include "workloads/services/store/service_directory.h"

namespace services {

class ImageWatch {
 public:
  struct Parts : catalog::Runtime {
    ServiceDirectory& directory;
    ImageUpdate& images;
  };
  // All must outlive it.
  explicit ImageWatch(Parts parts);

  // `listener` gets an event and a sentence about each new image that is not deployed.
  using Notify = std::function<void(std::string event, std::string text)>;
  void onEvent(Notify listener) { notify_ = std::move(listener); }
  // `deploy` stores a revision in which the service has the image, and returns false if the service
  // belongs to no stack with revisions.
  using DeployInStack = std::function<base::Task<bool>(std::string service, std::string image)>;
  void setStacks(DeployInStack deploy) { deployInStack_ = std::move(deploy); }
  std::vector<std::string> warnings() const { return poller_.warnings(); }

 private:
  void notify(std::string event, std::string text) const;
  std::vector<ImagePoller::Watcher> watchers();
  base::Task<> apply(ImagePoller::Watcher watcher, std::string digest);

  Parts parts_;
  Notify notify_;
  DeployInStack deployInStack_;
  // By service, the last digest that was deployed, and the last one that was only reported.
  std::map<std::string, std::string> handled_, reported_;
  std::map<std::string, Instant> checkedUpdates_;  // by service, the start of its last update
  ImagePoller poller_;
};

}  // namespace services
