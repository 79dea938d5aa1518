#pragma once

// Asks registries at intervals which digest a tag has. Watchers with the same image and credentials
// share one check. After a failed check the interval doubles, and after a 429 all checks at that
// registry pause. An update that has filled a disk is repeated at doubling intervals too.

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/backoff.h"
#include "cluster/catalog/controller.h"
#include "workloads/services/store/image_update.h"

namespace services {

class ImagePoller {
 public:
  struct Watcher {
    std::string id;  // of a service or a container
    docker::ImageReference image;
    std::string auth;
    base::milliseconds interval{0};
    bool isBusy = false;  // it is being updated, and needs no check now
  };
  struct Parts : catalog::Runtime {
    ImageUpdate& images;
    const char* name;  // of the controller
    catalog::RunsOn runsOn;
    std::function<std::vector<Watcher>()> watchers;
    // Gets the result of each check, for one watcher after the other.
    std::function<base::Task<>(Watcher watcher, std::string digest)> apply;
    // Gets a sentence when an update first fills a disk.
    std::function<void(std::string text)> reportFullDisk;
  };
  // All must outlive it.
  explicit ImagePoller(Parts parts);

  // The watchers may have changed.
  void wake() { controller_.wake(); }
  // Returns a sentence for each image whose last check or update has failed on this node.
  std::vector<std::string> warnings() const;

 private:
  using Key = std::pair<std::string, std::string>;  // image name and credentials
  struct Group {
    docker::ImageReference image;
    base::milliseconds interval{0};  // the shortest of its watchers
    std::vector<Watcher> idle = {};
  };
  // An update that has filled a disk.
  struct Postponed {
    std::string digest, fault;
    base::Backoff backoff;
  };
  struct Check {
    base::Time last;  // when it ended, or when the image was first watched
    bool isRunning = false;
    int failures = 0;                                 // in a row
    std::string fault = {};                           // the last one that was logged
    std::string updateFault = {};                     // why the last result could not be applied
    std::map<std::string, Postponed> postponed = {};  // by watcher
  };
  std::map<Key, Group> groups() const;
  void reconcile();
  void reset();
  base::Task<> check(Key key, Group group);
  // Returns why the watcher does not have the image, or an empty string.
  base::Task<std::string> update(Key key, Watcher watcher, std::string digest);
  void record(const Key& key, const Group& group, const TagLookup& lookup);

  Parts parts_;
  std::map<Key, Check> checksByImage_;
  std::map<std::string, base::Time> pausedUntil_;  // by registry
  catalog::Controller controller_;
};

}  // namespace services
