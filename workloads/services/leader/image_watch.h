#pragma once

// Updates services when their registry has another image by the name that they ask for: the label
// io.drover.image.watch says how often to look. Only the node that drives services does this. An
// image whose update has failed is not tried again.
//
// Services with the same image and credentials share one check. After a failed check the interval
// doubles, and after a 429 all checks at that registry pause.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/catalog/controller.h"
#include "workloads/services/store/image_update.h"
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

 private:
  using Key = std::pair<std::string, std::string>;  // image name and credentials
  struct Watchers {
    docker::ImageReference image;
    base::milliseconds interval{0};  // the shortest of these services
    std::vector<std::string> services = {};
  };
  struct Check {
    base::Time last;  // when it ended, or when the image was first watched
    bool isRunning = false;
    int failures = 0;        // in a row
    std::string fault = {};  // the last one that was logged
  };
  std::map<Key, Watchers> watchers() const;
  void reconcile();
  void reset();
  base::Task<> check(Key key, Watchers watchers);
  void record(const Key& key, const Watchers& watchers, const TagLookup& lookup);
  base::Task<> apply(std::string service, docker::ImageReference image, std::string digest);

  Parts parts_;
  std::map<Key, Check> checksByImage_;
  std::map<std::string, base::Time> pausedUntil_;  // by registry
  std::map<std::string, std::string> applied_;     // by service, the digest of its last update
  catalog::Controller controller_;
};

}  // namespace services
