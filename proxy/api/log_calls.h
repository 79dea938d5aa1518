#pragma once

// GET /drover/logs: the merged logs of the containers that the filters select.

#include <set>

#include "cluster/records.h"
#include "docker/local_engine.h"
#include "proxy/api/merged_logs.h"
#include "proxy/http/route.h"
#include "proxy/merge/log_selection.h"

namespace proxy {

class LogCalls {
 public:
  // All must outlive it.
  LogCalls(MergedLogs::Parts parts, docker::LocalEngine& local, const cluster::Nodes& nodes,
           const cluster::Records& records, const catalog::ContainerIndex& index)
      : parts_(parts), local_(local), nodes_(nodes), records_(records), index_(index) {}

  base::Task<> logs(Exchange& exchange, RouteMatch match);

 private:
  // Adds the names of nodes that are down and have selected containers to `down`.
  std::vector<LogSource> select(const LogSelection& selection, std::set<std::string>& down) const;

  MergedLogs::Parts parts_;
  docker::LocalEngine& local_;
  const cluster::Nodes& nodes_;
  const cluster::Records& records_;
  const catalog::ContainerIndex& index_;
};

}  // namespace proxy
