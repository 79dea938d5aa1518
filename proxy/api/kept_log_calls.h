#pragma once

// Finds and reads the logs that the nodes have kept of removed containers (operations/logs).

#include <set>
#include <string>
#include <vector>

#include "cluster/catalog/context.h"
#include "operations/logs/store.h"

namespace proxy {

struct KeptSource {
  logs::KeptLog log;
  cluster::Node node;
  std::string details = {};  // as in LogSource
};

// Leaves the last five tasks of each slot, as many as swarm mode keeps. `sources` has the oldest
// first.
void keepLatestTasks(std::vector<KeptSource>& sources);

class KeptLogCalls {
 public:
  // Both must outlive it.
  KeptLogCalls(catalog::Context& context, logs::Store& store);

  struct Found {
    std::vector<KeptSource> sources;  // the oldest first
    std::set<std::string> silent;     // names of the nodes that did not respond
  };
  // `filters` is the parameter of GET /drover/logs. A non-admin gets no logs of containers that
  // were protected, or whose service or project is.
  base::Task<Found> find(std::string filters, bool isAdmin);
  // Returns the lines that the parameters of a request for logs select (logs::LogLine).
  base::Task<std::string> read(KeptSource source, docker::Query query);

 private:
  base::Task<std::string> listHere(std::string filters);
  base::Task<std::string> readHere(docker::Query query);
  base::Task<> listOn(cluster::Node node, std::string filters, Found& found);
  base::Task<bool> isForMembers(logs::KeptLog log, std::map<std::string, bool>& byGroup);

  catalog::Context& context_;
  logs::Store& store_;
};

}  // namespace proxy
