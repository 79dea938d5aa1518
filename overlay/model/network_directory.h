#pragma once

// The networks of the cluster, as this node knows them.

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "cluster/catalog/object_store.h"
#include "cluster/catalog/record_feed.h"
#include "overlay/model/network.h"

namespace overlay {

class NetworkDirectory {
 public:
  // `store` must outlive it.
  explicit NetworkDirectory(catalog::ObjectStore& store) : store_(store) {}
  NetworkDirectory(const NetworkDirectory&) = delete;
  NetworkDirectory& operator=(const NetworkDirectory&) = delete;

  // Follows the networks from now on. Must outlive the feed, or the feed be closed before.
  void follow(catalog::RecordFeed& feed);
  // Called with each that came, changed or went; of one that went with what it was.
  using Listener = std::function<void(const Network& network, bool isGone)>;
  void onChange(Listener listener) { listeners_.push_back(std::move(listener)); }

  // As engines look them up: by id, by name, then by the beginning of an id that only one has. Of
  // several with this name the one that was made first, on all nodes. nullptr if there is none.
  // Valid until the next change.
  const Network* find(std::string_view reference) const;
  // How many have this name: more than one if they were made on both sides of a split.
  size_t countOf(std::string_view name) const;
  // The same by name alone, also of one that was removed a moment ago: events of it come later.
  // A network that was removed before `since`, a time of day, does not count.
  const Network* findLately(std::string_view name, std::chrono::nanoseconds since = {}) const;
  // Returns whether a network has this ID, or had it a moment ago.
  bool knowsId(std::string_view id) const;
  using All = std::map<std::string, Network, std::less<>>;  // by id
  const All& all() const { return all_; }

  // Stores what `change` makes of the network, unless it returns false. `change` may be called
  // several times. Fails if the network does not exist, or without a quorum.
  base::Task<base::Status> edit(std::string id, std::function<bool(Network&)> change);

 private:
  void changed(const std::string& id, std::optional<Network> network);
  void clear();

  catalog::ObjectStore& store_;
  All all_;
  using Named = std::set<std::pair<std::string, std::string>>;  // when each was made, and its id
  std::map<std::string, Named, std::less<>> byName_;
  std::deque<std::pair<Network, std::chrono::nanoseconds>> gone_;  // the last few, and when
  std::vector<Listener> listeners_;
};

}  // namespace overlay
