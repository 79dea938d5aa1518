#pragma once

// A host that has lost its state and joined again publishes the same containers and networks as a
// new node. The feed's listeners know those by their IDs alone, so they forget them when the former
// node is removed. This class then passes the new node's records to them again.

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "cluster/catalog/controller.h"
#include "cluster/records.h"

namespace catalog {

class RejoinedHosts {
 public:
  // Both must outlive it.
  RejoinedHosts(const Runtime& runtime, const cluster::Records& records);

 private:
  void erased(std::string_view prefix, const cluster::NodeId& owner, const std::string& id);
  void repeatRecords();

  const cluster::Nodes& nodes_;
  RecordFeed& feed_;
  const cluster::Records& records_;
  std::map<cluster::NodeId, std::set<std::string, std::less<>>> forgotten_;  // IDs, by their node
  Controller controller_;
};

}  // namespace catalog
